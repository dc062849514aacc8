"""Suggested changes to pods and nodes are sized for the whole gang."""

import pytest

from tests.builders import node
from tests.cycle.group.rig import member
from tests.volcano.explain.rig import ExplainRig


async def test_the_fewest_new_nodes():
    rig = ExplainRig(3)
    rig.add_gang("g", 4, cpu=2)
    assert rig.helps()["addNode"] == {"like": "n0", "count": "3"}
    for number in (1, 2, 3):
        rig.put(node(f"n{number}").capacity(cpu="3"))
        assert await rig.starts() == (number == 3)


async def test_nodes_for_a_group_without_pods():
    rig = ExplainRig(4)
    rig.add_gang("g", 0, minMember=5, minResources={"cpu": "10"})
    assert rig.helps() == {"addNode": {"like": "n0", "count": "2"}}


async def test_lower_requests_apply_to_all_like_members():
    rig = ExplainRig(3, 3)
    rig.add_gang("g", 3, cpu=2)
    assert "requesting 1500m CPU instead of 2 (3 pods like g0)" in [one.sentence for one in rig.explain().helps]


async def test_as_many_nodes_are_uncordoned_as_the_gang_needs():
    rig = ExplainRig(1)
    rig.put(*(node(name).capacity(cpu="1").unschedulable() for name in "abc"))
    rig.add_gang("g", 3)
    assert rig.helps()["uncordon"] == {"nodes": "a,b"}


@pytest.mark.parametrize(("size", "helps"), [(3, True), (4, False)])
async def test_a_toleration_is_suggested_only_if_the_whole_gang_then_fits(size, helps):
    rig = ExplainRig(1)
    rig.put(node("gpu").capacity(cpu="2").taint("gpu"))
    rig.add_gang("g", size)
    assert ("tolerate" in rig.helps()) == helps


async def test_scheduling_gates():
    rig = ExplainRig(4)
    rig.add_gang("g", 0, minMember=2)
    rig.put(member("g", 0).gate("a"), member("g", 1).gate("b"))
    assert list(rig.helps()) == ["removeGates"]


async def test_a_pod_with_too_many_constraints_is_not_searched():
    rig = ExplainRig(4)
    rig.add_gang("g", 0, minMember=1)
    rig.put(member("g", 0).node_selector({f"key{number}": "x" for number in range(201)}))
    assert "more than 200 constraints" in rig.explain().not_tried[0]
