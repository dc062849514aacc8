"""Merging of repeated findings."""

from __future__ import annotations

from scheduler.simulate.finding_log import never_created
from tests.simulate.admission.objects import applied, new_pod


def test_rejections_are_summed_by_owner():
    world = applied()
    for owner in "aba":
        never_created(world, new_pod(), owner, "no quota")
    assert [(str(each), each.pods) for each in world.findings] == [
        ("a: 2 pods would not be created: no quota", 2),
        ("b: 1 pod would not be created: no quota", 1),
    ]
