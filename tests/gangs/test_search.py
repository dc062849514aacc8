"""The search for a group's nodes, with and without placements."""

from __future__ import annotations

from tests.cycle.rig import PROFILE
from tests.gangs.rig import IN_ONE_RACK, RACK, GangRig, machine, member, members, plain


async def test_gangs_of_one_template_share_the_fast_path():
    rig = GangRig()
    rig.put(machine("a", 8), machine("b", 8))
    fallbacks = []
    for name in ("one", "two"):
        rig.group(name, 3)
        rig.put(*members(name, 3))
        await rig.run()
        fallbacks.append(rig.sample("berth_fast_path_fallbacks_total", reason="no_plan"))
    assert len(rig.bound()) == 6
    assert fallbacks[0] == fallbacks[1] < 3


async def test_a_gang_keeps_off_the_node_that_another_pod_is_nominated_to():
    rig = GangRig()
    rig.group("train", 2)
    rig.put(machine("a", 2), plain("preemptor", 5).nominated("a").gate("wait"), *members("train", 2))
    await rig.run()
    assert rig.bound() == {}


async def test_a_member_may_take_the_node_that_a_peer_is_nominated_to():
    rig = GangRig()
    rig.group("train", 2)
    rig.put(machine("a", 1, "r1"), machine("b"))
    rig.put(member("train-0").node_selector({RACK: "r1"}), member("train-1").nominated("a"))
    await rig.step()
    assert rig.bound() == {"train-0": "a", "train-1": "b"}


async def test_a_gang_goes_to_the_domain_that_has_room_for_all():
    rig = GangRig(topology=True)
    rig.group("train", 3, **IN_ONE_RACK)
    rig.put(machine("a", 2, "r1"), machine("b", 2, "r2"), machine("c", 1, "r2"), machine("unlabeled", 9))
    rig.put(member("train-0").nominated("a"), *members("train", 3)[1:])
    await rig.run()
    assert sorted(rig.bound().values()) == ["b", "b", "c"]
    assert len(rig.records.recent().items) == 3
    assert rig.sample("scheduler_generated_placements_total", profile=PROFILE) == 2
    assert rig.sample("scheduler_placement_evaluations_total", result="infeasible", profile=PROFILE) == 1


async def test_without_a_feasible_placement_the_first_one_is_reported():
    rig = GangRig(topology=True)
    rig.group("train", 2, **IN_ONE_RACK)
    rig.put(machine("a", 1, "r1"), machine("b", 1, "r2"), *members("train", 2))
    await rig.run()
    assert rig.verdict("train")[2].startswith(
        "pod group is unschedulable, 0/2 placements are available, first placement status: "
        "minCount (2) cannot be satisfied: 1 scheduled, 0 remaining, "
    )
    assert rig.message("train-1") == "0/1 nodes are available: 1 Insufficient cpu."


async def test_a_label_that_no_node_has_gives_no_placement():
    rig = GangRig(topology=True)
    rig.group("train", 1, **IN_ONE_RACK)
    rig.put(machine("a"), member("train-0"))
    await rig.run()
    assert rig.message("train-0") == "no feasible placements found"
