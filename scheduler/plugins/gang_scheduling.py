"""The GangScheduling plugin: a gang's members are scheduled only if minCount of them can be."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from scheduler.api.pod_groups import POD_GROUPS, WRITES
from scheduler.framework import names
from scheduler.framework.group_points import PlacementFeasiblePlugin
from scheduler.framework.interface import EnqueueExtensions, PermitPlugin, PreEnqueuePlugin
from scheduler.framework.pod_groups import PodGroups
from scheduler.framework.status import Status, error, unresolvable, unschedulable

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.api.pod_groups import PodGroup
    from scheduler.cache.pods import PodInfo
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.events import EventHint
    from scheduler.framework.handle import Handle

_TOO_FEW: Final = unresolvable("waiting for minCount pods from a gang to appear in scheduling queue")


class GangScheduling(PreEnqueuePlugin, PlacementFeasiblePlugin, PermitPlugin, EnqueueExtensions):
    """Source: pkg/scheduler/framework/plugins/gangscheduling/gangscheduling.go."""

    name = names.GANG_SCHEDULING
    watches = (POD_GROUPS,)
    writes = WRITES
    sees_labels = False
    hints_see_labels = False

    def __init__(self, handle: Handle) -> None:
        self._members = handle.state.members
        self._groups = PodGroups(handle.state)

    def pre_enqueue(self, pod: PodInfo) -> Status | None:
        """Gate a member until its PodGroup and enough other members exist."""
        if not pod.group:
            return None
        group = self._groups.last_known(pod.group_key)
        if group is None:
            reason = self._groups.absence(pod.group_key)
            return unresolvable(reason) if reason else None
        too_few = group.is_gang and len(self._members.of(group.key).live) < self._groups.minimum(group)
        return _TOO_FEW if too_few else None

    def placement_feasible(self, group: PodGroup, scheduled: int, remaining: int) -> Status | None:
        """Reject the group once the remaining members cannot bring it to its minimum."""
        if scheduled + remaining >= self._groups.minimum(group):
            return None
        progress = f"{scheduled} scheduled, {remaining} remaining"
        return unschedulable(f"minCount ({group.min_count}) cannot be satisfied: {progress}")

    def permit(self, cycle: Cycle, node: str) -> tuple[Status | None, float]:
        """Fail a member whose PodGroup is gone. None has to wait, because a gang is reserved in one step."""
        del node
        pod = cycle.pod
        if pod.group and self._groups.last_known(pod.group_key) is None:
            return error(f"failed to get podGroup {pod.namespace}/{pod.group}: it was deleted"), 0.0
        return None, 0.0

    def events_to_register(self) -> Sequence[EventHint]:
        """Register nothing: the queue checks a group again whenever its PodGroup or its members change."""
        return ()


def make(args: Any, handle: Handle) -> GangScheduling:
    """Create the plugin. It takes no arguments. Raises ValueError if its feature gate is off."""
    del args
    if not handle.feature_enabled("GenericWorkload"):
        raise ValueError("it needs --feature-gates GenericWorkload=true")
    return GangScheduling(handle)
