"""The PodGroupPodsCount plugin."""

from __future__ import annotations

from scheduler.framework.group_points import Placement, Proposal
from scheduler.plugins.pod_group_pods_count import make
from tests.gangs.rig import GangRig, machine, member


def test_scheduled_and_proposed_members_are_scored_relative_to_the_most():
    rig = GangRig(topology=True)
    rig.put(machine("a"), member("train-0").on("a"))
    proposals = [Proposal(Placement("", None), [None] * count) for count in (0, 1, 2)]
    assert make(None, rig.scheduler.handle).score_placements(rig.group("train", 1), proposals) == [33, 66, 100]
