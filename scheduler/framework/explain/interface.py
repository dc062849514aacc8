"""The optional interfaces through which a plugin explains its results.

A plugin either subclasses them, or sets `explainer_path = "module:Class"` to a class that does. That class is imported
on first use and instantiated without arguments. No method may change the cluster state.
"""

from __future__ import annotations

import abc
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, ClassVar, Final, NamedTuple

if TYPE_CHECKING:
    import numpy as np
    import numpy.typing as npt

    from scheduler.api.objects import Node
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.explain.filter_views import AffinityArithmetic, Lack, SpreadArithmetic
    from scheduler.framework.explain.preemption_views import Preemption
    from scheduler.framework.explain.suggestion import Option, Suggestion
    from scheduler.framework.explain.survey import Rows, Survey
    from scheduler.framework.explain.wording import Words
    from scheduler.framework.runtime.profile import Profile
    from scheduler.framework.status import Status

Why = Callable[[list[int]], str]
"""Returns the most common reason why the nodes in some rows are rejected ("lack CPU"), or "" if there is none."""

ANOTHER_ZONE: Final = "another-zone"
"""The `NodeVariant.zone` that stands for any zone without nodes."""


class NodeVariant(NamedTuple):
    """How a suggested new node differs from an existing one. Variants with a lower `order` are tried first."""

    zone: str = ""
    labels: Mapping[str, str] = {}
    allocatable: Mapping[str, str] = {}
    order: int = 1


class FilterExplainer:
    """Explains a PreFilter or Filter plugin's rejections and suggests changes. Every method is optional."""

    explain_order: ClassVar[int] = 1000
    """Orders the plugins' facts, and their suggestions of equal cost. Lower is first."""

    ignores_other_pods: ClassVar[bool] = False
    """Whether evictions never change the verdict, so that they are worth pairing with this plugin's suggestions."""

    secondary_reason: ClassVar[bool] = False
    """Whether `Why` skips this plugin, because its rejections often follow from those of other plugins."""

    def describe_rejection(self, survey: Survey, status: Status, rows: Rows) -> Iterable[tuple[Words, Rows]]:
        """Split the rows rejected with `status` into described groups. Rows left out get the status message."""
        del survey, status, rows
        return ()

    def unmatched(self, survey: Survey) -> Iterable[str]:
        """Return a sentence for each selector that matches nothing, with the values that exist."""
        del survey
        return ()

    def facts(self, survey: Survey, why: Why) -> Iterable[str]:
        """Return further observations, one sentence each. Also called if the plugin rejects no node."""
        del survey, why
        return ()

    def suggest(self, survey: Survey) -> Iterable[Suggestion | Option]:
        """Return changes to try. Only those that let the pod pass all filters are reported."""
        del survey
        return ()

    def node_variants(self, survey: Survey, like: Sequence[Node], most_common: bool) -> Iterable[NodeVariant]:
        """Return variants to try of a new node like `like[0]`. `like` has a node of that type from each zone."""
        del survey, like, most_common
        return ()

    def node_objects(self, survey: Survey, like: Node, new: Node) -> Iterable[tuple[str, Any]]:
        """Return the (kind, object) pairs that would come with a `new` node of the same type as `like`."""
        del survey, like, new
        return ()

    def released_objects(self, survey: Survey, pods: Sequence[PodInfo]) -> Iterable[tuple[str, Any]]:
        """Return the (kind, object) pairs that change once these pods are gone, such as their claims."""
        del survey, pods
        return ()


class ConstraintExplainer(abc.ABC):
    """Supplies the per-domain tables of a `WhyNot`."""

    @abc.abstractmethod
    def constraints(self, survey: Survey, why: Why) -> Iterable[SpreadArithmetic | AffinityArithmetic]:
        """Return the evaluation of each constraint that rejects a node."""


class ShortageExplainer(abc.ABC):
    """Quantifies rejections, so that the nearest miss can be found."""

    @abc.abstractmethod
    def shortages(self, survey: Survey) -> tuple[npt.NDArray[np.int64], npt.NDArray[np.float64]]:
        """Return for each row the number of insufficient resources, and the summed missing shares of the requests."""

    @abc.abstractmethod
    def lacks(self, survey: Survey, row: int) -> Iterable[Lack]:
        """Return the amounts that one node lacks."""


class ScorePair(NamedTuple):
    """Two nodes' rows and a plugin's raw scores for them. The pod is pending or on one of the nodes."""

    state: ClusterState
    profile: Profile
    pod: PodInfo
    rows: tuple[int, int]
    raw: tuple[int, int]


class ScoreExplainer(abc.ABC):
    """Explains a Score plugin's results."""

    @abc.abstractmethod
    def describe_scores(self, pair: ScorePair) -> str:
        """Return why the two nodes score differently, or "" if that is unknown."""

    def score_note(self, pair: ScorePair) -> str:
        """Return what impairs the two scores, such as missing data, or "". It is shown even if they are equal."""
        del pair
        return ""


class PreemptionExplainer(abc.ABC):
    """Explains what a PostFilter plugin would do."""

    @abc.abstractmethod
    def dry_run(self, profile: Profile, cycle: Cycle) -> Preemption | None:
        """Return the outcome for a cycle without a feasible node, with no side effects."""

    def priority_needed(self, profile: Profile, cycle: Cycle, victims: Sequence[PodInfo]) -> int | None:
        """Return a priority with which the pod may evict these pods: the lowest, if its own is too low. Else None."""
        del profile, cycle
        return max(victim.priority for victim in victims) + 1


class VolumePlanner(abc.ABC):
    """A Reserve plugin whose choice of volumes is recorded with the decision."""

    @abc.abstractmethod
    def planned(self, cycle: Cycle, node_name: str, /) -> Mapping[str, str]:
        """Return the volume chosen for each claim."""
