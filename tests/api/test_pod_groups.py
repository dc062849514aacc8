"""Decoding a PodGroup."""

from __future__ import annotations

from scheduler.api.pod_groups import POD_GROUPS
from tests.gangs.rig import IN_ONE_RACK, RACK, TOGETHER, pod_group


def test_a_gang_with_every_field():
    group = POD_GROUPS.read(pod_group("train", 3, priority=7, **IN_ONE_RACK, **TOGETHER))
    assert (group.key, group.is_gang, group.min_count, group.priority) == (("default", "train"), True, 3, 7)
    assert (group.topology_key, group.disrupted_together) == (RACK, True)


def test_a_basic_group_needs_one_member():
    group = POD_GROUPS.read(pod_group("web", None, disruptionMode={"single": {}}))
    assert (group.is_gang, group.min_count, group.priority) == (False, 1, 0)
    assert (group.topology_key, group.disrupted_together) == ("", False)
