"""Only a share of the nodes is reserved, and no tenant has all of it."""

import pytest

from scheduler.cycle.reservations.limits import Limits
from tests.builders import node
from tests.cycle.reservations.rig import BACKLOG, full_nodes, patient, running, urgent
from tests.gangs.rig import GangRig, members


@pytest.mark.parametrize(("percent", "nodes", "most"), [(50, 1, 1), (50, 7, 3), (10, 5000, 500), (100, 3, 3)])
def test_the_limit(percent, nodes, most):
    assert Limits(percent).most(nodes) == most


async def test_a_tenant_leaves_room_for_another_and_its_other_victims_stay(reserving):
    rig = reserving(*full_nodes(8), BACKLOG, *(urgent(f"p{i}", f"n{i}") for i in range(6)))
    await rig.steps()
    assert (rig.tainted, len(rig.evicted), rig.reservations.waiting) == (["n0", "n1", "n2"], 3, 3)
    assert not rig.reservations.on_node("n5")[0].in_place
    rig.put(urgent("q6", "n6", "other"), urgent("q7", "n7", "other"))
    await rig.steps()
    assert rig.tainted == ["n0", "n1", "n2", "n6"]


async def test_all_preemptors_get_their_turn(reserving):
    rig = reserving(*full_nodes(8), BACKLOG, *(urgent(f"p{i}", f"n{i}") for i in range(8)))
    most = 0
    for _ in range(40):
        await rig.step()
        rig.end(*(one.name for one in list(rig.scheduler.state.pods) if one.terminating))
        most = max(most, len(rig.tainted))
    assert (most, rig.tainted, list(rig.evicted.values())) == (3, [], [True] * 8)
    assert [rig.node_of(f"p{i}") for i in range(8)] == [f"n{i}" for i in range(8)]


async def starve(rig, name):
    rig.put(BACKLOG.uid("taker").set("metadata.name", "taker"))
    await rig.step()
    rig.end(f"old{name[1:]}")
    rig.put(running("taker", name).uid("taker"))
    await rig.steps(2)


async def test_starved_tenants_take_turns_and_give_way_to_a_preemptor(reserving):
    greedy = [patient(f"a{i}").priority(200) for i in range(6)]
    rig = reserving(*full_nodes(8), BACKLOG, *greedy, patient("b").namespace("other").node_selector(pool="b"))
    for index in (6, 7):
        rig.put(full_nodes(8)[index].label(pool="b"))
    await starve(rig, "n7")
    assert rig.tainted == ["n0", "n1", "n2", "n6"]
    rig.put(urgent("p", "n5", "third"))
    await rig.steps()
    assert (rig.tainted, rig.evicted) == (["n0", "n1", "n5", "n6"], {"old5": True})


async def test_one_gang_at_a_time_exceeds_the_limit_and_the_next_waits_as_long(reserving):
    gangs = GangRig()
    rig = reserving(*full_nodes(8), BACKLOG, rig=gangs)
    for name in ("a", "b"):
        gangs.group(name, 4, priority=100)
        rig.put(*members(name, 4, 100))
        await rig.steps()
    first = sorted(rig.evicted)
    assert (len(rig.tainted), list(rig.evicted.values())) == (4, [True] * 4)
    await rig.step(10)
    rig.end(*first)
    await rig.steps(8)
    assert (rig.tainted, len(rig.evicted)) == ([], 4)
    await rig.step(14)
    await rig.steps()
    assert (len(rig.tainted), list(rig.evicted.values())) == (4, [True] * 8)


async def test_a_gang_of_small_pods_cannot_close_nodes_that_have_room(reserving):
    gangs = GangRig()
    gangs.group("g", 8, priority=100)
    nodes = [node(f"n{i}").capacity(cpu="64") for i in range(8)]
    victims = [running(f"old{i}", f"n{i}").host_port(80).owned_by("StatefulSet", "old") for i in range(8)]
    rig = reserving(*nodes, *victims, *(one.host_port(80) for one in members("g", 8, 100)), rig=gangs)
    await rig.steps()
    assert (len(rig.tainted), sorted(rig.evicted.values())) == (4, [False] * 4 + [True] * 4)
