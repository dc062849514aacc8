"""The extension points of kube-scheduler's pod-group cycle (k8s.io/kube-scheduler/framework/interface.go)."""

from __future__ import annotations

import abc
from typing import TYPE_CHECKING, NamedTuple, Protocol

from scheduler.framework.interface import Plugin

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence

    import numpy as np
    import numpy.typing as npt

    from scheduler.api.pod_groups import PodGroup
    from scheduler.cache.pods import PodInfo
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.status import Status


class Placement(NamedTuple):
    """A set of nodes for a whole group: a mask of rows, or None for all nodes."""

    name: str
    nodes: npt.NDArray[np.bool_] | None


class Assignment(NamedTuple):
    """The node that a search chose for the cycle's pod."""

    cycle: Cycle
    node: str


class Proposal(NamedTuple):
    """A placement that the group fits in. The cluster state does not include the assignments."""

    placement: Placement
    assignments: Sequence[Assignment]


class GroupPostFilterResult(NamedTuple):
    """A PodGroupPostFilter result. On success, `nominations` has the members' nodes by UID."""

    status: Status
    nominations: Mapping[str, str] = {}
    victims: Sequence[PodInfo] = ()


class FailedGroup(Protocol):
    """A group that does not fit, as PodGroupPostFilter plugins see it."""

    @property
    def group(self) -> PodGroup:
        """The PodGroup."""

    @property
    def pods(self) -> Sequence[PodInfo]:
        """The pending members, in the order in which they are placed."""

    @property
    def nominated(self) -> Mapping[str, str]:
        """By UID, each member's nominated node before this attempt, or ""."""

    @property
    def cycles(self) -> Sequence[Cycle]:
        """The cycles of the members that were tried."""

    def search_again(self) -> tuple[Status | None, Sequence[Assignment]]:
        """Search in the current state and leave it unchanged. Return the rejection or error, or the assignments."""

    def fits(self, assignments: Sequence[Assignment]) -> bool:
        """Return whether these assignments pass the filters in the current state, and leave it unchanged."""

    def reprieve_check(self, assignments: Sequence[Assignment]) -> Callable[[Sequence[PodInfo]], bool]:
        """For assignments that fit now, return a cheaper `fits` that takes the pods that were just put back."""


class PlacementFeasiblePlugin(Plugin):
    """Ends a search as soon as the group cannot fit. It runs whenever it is enabled at any extension point."""

    @abc.abstractmethod
    def placement_feasible(self, group: PodGroup, scheduled: int, remaining: int) -> Status | None:
        """Return a rejection if the group cannot succeed with `remaining` more members, otherwise None."""


class PlacementGeneratePlugin(Plugin):
    """Proposes the sets of nodes that a group is tried in."""

    @abc.abstractmethod
    def generate_placements(self, group: PodGroup) -> Sequence[Placement]:
        """Return the placements. Raises PluginError."""


class PlacementScorePlugin(Plugin):
    """Ranks the placements that a group fits in."""

    @abc.abstractmethod
    def score_placements(self, group: PodGroup, proposals: Sequence[Proposal]) -> Sequence[int]:
        """Return a score in 0..100 for each proposal. Raises PluginError."""


class PodGroupPostFilterPlugin(Plugin):
    """Tries to make room for a group that does not fit."""

    @abc.abstractmethod
    def pod_group_post_filter(self, failed: FailedGroup) -> GroupPostFilterResult:
        """Return Success, Unschedulable to run the next plugin, or UnschedulableAndUnresolvable. Raises PluginError."""


GROUP_POINTS: dict[str, type[Plugin]] = {
    "placementGenerate": PlacementGeneratePlugin,
    "placementScore": PlacementScorePlugin,
    "podGroupPostFilter": PodGroupPostFilterPlugin,
    "placementFeasible": PlacementFeasiblePlugin,
}
"""These extension points by their names in KubeSchedulerConfiguration."""
