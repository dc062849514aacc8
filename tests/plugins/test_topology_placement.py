"""The TopologyPlacementGenerator plugin."""

from __future__ import annotations

import pytest

from scheduler.framework.status import PluginError
from scheduler.plugins.topology_placement import make
from tests.gangs.rig import IN_ONE_RACK, GangRig, machine, member


def placements(*occupied):
    rig = GangRig(topology=True)
    rig.put(machine("a", 1, "r1"), machine("b", 1, "r2"), machine("c", 1, "r1"), machine("d"))
    rig.put(*(member(f"train-{node}").on(node) for node in occupied))
    found = make(None, rig.scheduler.handle).generate_placements(rig.group("train", 2, **IN_ONE_RACK))
    return {name: [rig.state.nodes.name(row) for row in nodes.nonzero()[0]] for name, nodes in found}


def test_each_label_value_is_a_placement():
    assert placements() == {"r1": ["a", "c"], "r2": ["b"]}


def test_scheduled_members_fix_the_domain():
    assert placements("c") == {"r1": ["a", "c"]}


@pytest.mark.parametrize(
    ("occupied", "problem"),
    [("ab", "more than 1 domain found for pod group: r1, r2"), ("d", "no topology domain"), ("x", "getting node")],
)
def test_members_without_a_common_domain_are_an_error(occupied, problem):
    with pytest.raises(PluginError, match=problem):
        placements(*occupied)


def test_it_is_refused_without_its_gate():
    with pytest.raises(ValueError, match="TopologyAwareWorkloadScheduling=true"):
        make(None, GangRig().scheduler.handle)
