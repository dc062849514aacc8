"""The work of evicting for a gang grows about linearly with its size, and shortcuts do not change the result."""

import asyncio
from unittest.mock import patch

import pytest

from scheduler.api.topology_labels import HOSTNAME_LABEL
from scheduler.cycle.group import transaction
from scheduler.volcano import costly_searches
from scheduler.volcano.actions import eviction, stride
from scheduler.volcano.actions.search import NodeSearch
from scheduler.volcano.kinds import POD_GROUPS
from scheduler.volcano.nodes.pool import SessionNodes
from scheduler.volcano.session import session
from tests.builders import node, pod_term
from tests.builders import pod as plain
from tests.cycle.group.rig import CONF, GroupRig, member

SIZE = 24
CONSTRAINTS = {
    "none": lambda pod: pod,
    "anti": lambda pod: pod.requires_pods(pod_term(HOSTNAME_LABEL, {"app": "g"}), anti=True),
    "spread": lambda pod: pod.spreads(HOSTNAME_LABEL, labelSelector={"matchLabels": {"app": "g"}}),
}


def full_cluster(action, cpu=4, constraint="none"):
    """Return SIZE nodes with four groups of one pod each, and the gang g with a member for each node."""
    rig = GroupRig(conf=CONF.replace("backfill", action))
    rig.put(*(node(f"n{index}").capacity(cpu="4").label({HOSTNAME_LABEL: f"n{index}"}) for index in range(SIZE)))
    for index in range(4 * SIZE):
        rig.add_custom(POD_GROUPS, f"v{index:03}-", spec={"minMember": 1}, status={"phase": "Running"})
        rig.put(member(f"v{index:03}-", 0).on(f"n{index // 4}").set("status.phase", "Running"))
    rig.add_gang("g", 0, minMember=SIZE, priorityClassName="high")
    rig.put(*(CONSTRAINTS[constraint](member("g", index, cpu).label(app="g")) for index in range(SIZE)))
    return rig


async def counted(rig, owner, method):
    """Return the victims of a session, and how often it called a method."""
    with patch.object(owner, method, autospec=True, side_effect=getattr(owner, method)) as calls:
        result = await rig.runner.step()
    await rig.scheduler.settle()
    assert len(result.pipelined) == SIZE
    return sorted(result.evictions), calls.call_count


async def test_a_gang_that_has_evicted_is_not_paused_for_its_many_victims(monkeypatch):
    monkeypatch.setattr(costly_searches, "FREE_TRIALS", 0)
    monkeypatch.setattr(costly_searches, "PAUSE_PER_TRIAL", 1.0)
    rig = full_cluster("gangpreempt")
    await rig.turn()
    assert len(rig.writer.deleted) == 4 * SIZE
    for name in rig.writer.deleted:
        rig.delete(member(name[:-1], 0))
    await rig.turn()
    assert rig.bound() == {f"g{index}" for index in range(SIZE)}


async def test_members_that_exclude_each_other_are_tried_only_when_enough_nodes_have_room():
    _, searches = await counted(full_cluster("gangpreempt", 1, "anti"), NodeSearch, "__init__")
    assert searches <= 3 * SIZE


async def test_bisecting_the_bundles_finds_the_same_victims_with_fewer_searches(monkeypatch):
    monkeypatch.setattr(stride, "PATIENCE", 10**9)
    victims, one_by_one = await counted(full_cluster("gangpreempt", 1, "spread"), NodeSearch, "__init__")
    monkeypatch.setattr(stride, "PATIENCE", 0)
    same, searches = await counted(full_cluster("gangpreempt", 1, "spread"), NodeSearch, "__init__")
    assert same == victims
    assert searches < one_by_one / 3


@pytest.mark.parametrize("limit", [0, SIZE])
async def test_preempt_stops_looking_at_the_nodes_that_it_has_filled(monkeypatch, limit):
    victims, unlimited = await counted(full_cluster("preempt"), SessionNodes, "fits_future_idle")
    monkeypatch.setattr(eviction, "MAX_FORGOTTEN", limit)
    same, looks = await counted(full_cluster("preempt"), SessionNodes, "fits_future_idle")
    assert same == victims
    assert looks <= 8 * SIZE + limit < unlimited


@pytest.mark.parametrize("cause", ["size", "port"])
async def test_preempt_gives_up_and_pauses_for_distinct_members_that_no_eviction_helps(monkeypatch, cause):
    monkeypatch.setattr(session, "MAX_TRIALS", 10)
    monkeypatch.setattr(session, "TRIALS_PER_TASK", 0)
    monkeypatch.setattr(costly_searches, "FREE_TRIALS", -2 * SIZE)
    monkeypatch.setattr(costly_searches, "PAUSE_PER_TRIAL", 10.0)
    rig, renewals = full_cluster("preempt"), []
    rig.put(*(plain(f"agent{index}").host_port(80).on(f"n{index}") for index in range(SIZE)))
    for index in range(SIZE):
        rig.put(
            member("g", index, 5 + index) if cause == "size" else member("g", index).label(i=str(index)).host_port(80)
        )
    rig.scheduler.lock.renew = lambda: renewals.append(None)
    await rig.turn()
    assert (rig.sessions[-1].trials, rig.writer.deleted) == ({"default/g": 10}, [])
    assert len(renewals) > 10
    rig.runner.invalidate()
    await rig.turn()
    assert not rig.sessions[-1].trials
    assert rig.sessions[-1].jobs["default/g"].holds[0].message.startswith("the search stopped after 10 trials")


async def test_a_session_that_is_cancelled_while_it_undoes_its_evictions_restores_every_pod(monkeypatch):
    rig = full_cluster("gangpreempt")
    before = {pod.uid: pod.node_name for pod in rig.state.pods}
    monkeypatch.setattr(transaction, "_UNINTERRUPTED", SIZE)
    with patch.object(transaction, "checkpoint", side_effect=[None, asyncio.CancelledError]) as checkpoint:
        with pytest.raises(asyncio.CancelledError):
            rig.runner.engine.run_session()
        assert checkpoint.call_count == 2
    assert {pod.uid: pod.node_name for pod in rig.state.pods} == before
