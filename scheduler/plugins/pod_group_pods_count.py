"""The PodGroupPodsCount plugin: prefers the placement that takes the most members of a group."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from scheduler.framework import names
from scheduler.framework.arithmetic import MAX_NODE_SCORE
from scheduler.framework.group_points import PlacementScorePlugin
from scheduler.framework.pod_groups import PodGroups

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.api.pod_groups import PodGroup
    from scheduler.framework.group_points import Proposal
    from scheduler.framework.handle import Handle


class PodGroupPodsCount(PlacementScorePlugin):
    """Source: pkg/scheduler/framework/plugins/podgrouppodscount/podgroup_pods_count.go."""

    name = names.POD_GROUP_PODS_COUNT

    def __init__(self, handle: Handle) -> None:
        self._groups = PodGroups(handle.state)

    def score_placements(self, group: PodGroup, proposals: Sequence[Proposal]) -> Sequence[int]:
        """Score the number of scheduled and proposed members, relative to the highest."""
        scheduled = len(self._groups.scheduled(group.key))
        counts = [scheduled + len(proposal.assignments) for proposal in proposals]
        highest = max(1, *counts)
        return [count * MAX_NODE_SCORE // highest for count in counts]


def make(args: Any, handle: Handle) -> PodGroupPodsCount:
    """Create the plugin. It takes no arguments. Raises ValueError if its feature gate is off."""
    del args
    if not handle.feature_enabled("TopologyAwareWorkloadScheduling"):
        raise ValueError("it needs --feature-gates GenericWorkload=true,TopologyAwareWorkloadScheduling=true")
    return PodGroupPodsCount(handle)
