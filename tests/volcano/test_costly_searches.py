"""A group whose search through HyperNodes keeps failing at great cost does not slow down every session."""

from scheduler.api.hypernodes import HYPER_NODES
from scheduler.volcano import costly_searches
from tests.cycle.group.rig import CONF, GroupRig, member
from tests.volcano.topology.harness import exactly, hard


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
    return sorted(key.removeprefix("default/") for key in rig.sessions[-1].discarded)


async def test_costly_groups_of_a_namespace_are_searched_in_turns_while_others_are_served(monkeypatch):
    monkeypatch.setattr(costly_searches, "MAX_TRIALS", 2)
    monkeypatch.setattr(costly_searches, "PAUSE_PER_TRIAL", 10)
    rig = hopeless_rig("g", "h")
    assert await searched(rig, 1) == ["g", "h"]
    rig.add_gang("plain", 1)
    assert (await searched(rig, 11), rig.bound()) == ([], {"plain0"})
    reason = rig.sessions[-1].jobs["default/g"].holds[0].message
    assert "the closest is r0" in reason
    assert reason.endswith("it took 3 trial placements")
    await rig.turn(20)
    assert list(rig.sessions[-1].discarded) == ["default/g"]
    assert await searched(rig, 30) == ["h"]


async def test_a_cheap_search_is_repeated_in_every_session():
    rig = hopeless_rig("g")
    assert [await searched(rig, 11) for _ in range(2)] == [["g"], ["g"]]


async def test_single_steps_as_in_a_simulation_do_not_pause(monkeypatch):
    monkeypatch.setattr(costly_searches, "MAX_TRIALS", 2)
    rig = hopeless_rig("g")
    assert [list((await rig.runner.step()).discarded) for _ in range(2)] == [["default/g"]] * 2
