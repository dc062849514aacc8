"""A group whose search through HyperNodes keeps failing at great cost does not slow down every session."""

import pytest

from scheduler.api.hypernodes import HYPER_NODES
from scheduler.volcano import costly_searches
from scheduler.volcano.session import session
from tests.cycle.group.rig import CONF, GroupRig, member
from tests.volcano.topology.harness import Racks, exactly, hard, members, parts


def hopeless_rig(*groups):
    """Return four racks of one node, and groups whose two different members need the same host port."""
    rig = GroupRig(*[9] * 4, conf=CONF.replace("{name: nodeorder}", "{name: network-topology-aware}"))
    for index in range(4):
        spec = {"tier": 1, "members": exactly("Node", f"n{index}")}
        rig.state.set_object(HYPER_NODES.key, HYPER_NODES.stored({"metadata": {"name": f"r{index}"}, "spec": spec}))
    for name in groups:
        rig.add_gang(name, 0, minMember=2, networkTopology=hard(1))
        rig.put(*(member(name, index, cpu=1 + index).host_port(80) for index in range(2)))
    return rig


async def searched(rig, seconds):
    rig.runner.invalidate()
    await rig.turn(seconds)
    return sorted(key.removeprefix("default/") for key in rig.sessions[-1].trials)


async def test_costly_groups_of_a_namespace_are_searched_in_turns_while_others_are_served(monkeypatch):
    monkeypatch.setattr(costly_searches, "FREE_TRIALS", 2)
    trials = (await hopeless_rig("g").runner.step()).trials["default/g"]
    monkeypatch.setattr(costly_searches, "PAUSE_PER_TRIAL", 30 / trials)
    rig = hopeless_rig("g", "h")
    assert await searched(rig, 1) == ["g", "h"]
    rig.add_gang("plain", 1)
    assert (await searched(rig, 11), rig.bound()) == ([], {"plain0"})
    reason = rig.sessions[-1].jobs["default/g"].holds[0].message
    assert "the closest is r0" in reason
    assert reason.endswith(f"it took {trials} trials")
    await rig.turn(20)
    assert list(rig.sessions[-1].trials) == ["default/g"]
    assert await searched(rig, 30) == ["h"]


async def test_a_cheap_search_is_repeated_in_every_session():
    rig = hopeless_rig("g")
    assert [await searched(rig, 11) for _ in range(2)] == [["g"], ["g"]]


async def test_single_steps_as_in_a_simulation_do_not_pause(monkeypatch):
    monkeypatch.setattr(costly_searches, "FREE_TRIALS", 2)
    rig = hopeless_rig("g")
    assert [list((await rig.runner.step()).trials) for _ in range(2)] == [["default/g"]] * 2


@pytest.mark.parametrize("spec", [{}, {"networkTopology": hard(1)}])
def test_searches_that_place_nothing_count_and_stop_at_a_limit(monkeypatch, spec):
    racks = Racks(**dict.fromkeys("abcdefghij", (20,)))
    term = {"labelSelector": {"matchLabels": {"app": "absent"}}, "topologyKey": "rack"}
    pods = [pod.requires_pods(term) for pod in members("g", 20, per_part=1)]
    racks.group("g", 1, *pods, subGroupPolicy=parts(1, 1, hard(1)), **spec)
    assert racks.decide().trials["default/g"] > 200
    assert "stopped" not in racks.held()
    monkeypatch.setattr(session, "MAX_TRIALS", 50)
    monkeypatch.setattr(session, "TRIALS_PER_TASK", 0)
    result = racks.decide()
    assert result.trials["default/g"] < 60
    assert "the search stopped after 50 trials" in result.jobs["default/g"].condition.message
