"""TaintToleration: keep pods off nodes with taints that they do not tolerate, and prefer nodes with fewer soft ones."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Any, Final

import numpy as np

from scheduler.api.tolerations import (
    COMPARISONS,
    active_tolerations,
    count_intolerable,
    find_untolerated,
    prefer_no_schedule_tolerations,
)
from scheduler.cache.changes import Change
from scheduler.framework import names
from scheduler.framework.arithmetic import normalize
from scheduler.framework.events import ActionType, EventHint, EventResource, QueueingHint
from scheduler.framework.interface import (
    EnqueueExtensions,
    FilterPlugin,
    PreFilterPlugin,
    PreScorePlugin,
    ScorePlugin,
)
from scheduler.framework.status import PluginError, Status, unresolvable
from scheduler.framework.vector.by_value import ByValue

if TYPE_CHECKING:
    from collections.abc import Callable, Hashable, Sequence

    from scheduler.api.objects import Node, Taint, Toleration
    from scheduler.cache.nodes import NodeView
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.shapes import PodShape
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.handle import Handle
    from scheduler.framework.interface import Codes, Scores

NAME: Final = names.TAINT_TOLERATION
REASON: Final = "node(s) had untolerated taint(s)"

_FEWEST_FIRST: Final = partial(normalize, reverse=True)


class Tolerance:
    """A shape's tolerations, evaluated once per distinct taint list.

    `forbids` is 1 if a NoSchedule or NoExecute taint is untolerated (uint8). `dislikes` is the number of untolerated
    PreferNoSchedule taints (int64).
    """

    __slots__ = ("dislikes", "forbids", "tolerations")

    def __init__(self, tolerations: tuple[Toleration, ...]) -> None:
        self.tolerations = tolerations
        soft = prefer_no_schedule_tolerations(tolerations)
        self.forbids = ByValue(self.is_forbidden, np.uint8)
        self.dislikes = ByValue(lambda taints: count_intolerable(taints, soft), np.int64)

    def is_forbidden(self, taints: Sequence[Taint]) -> bool:
        """Return whether a node with these taints is rejected."""
        return find_untolerated(taints, self.tolerations) is not None


class TaintToleration(PreFilterPlugin, FilterPlugin, PreScorePlugin, ScorePlugin, EnqueueExtensions):
    """Source: pkg/scheduler/framework/plugins/tainttoleration/taint_toleration.go.

    `comparing` is the TaintTolerationComparisonOperators feature gate.
    """

    name = NAME
    explainer_path = "scheduler.plugins.taint_toleration.explain:TaintTolerationExplainer"
    sees_labels = False
    hints_see_labels = False
    depends = Change.TAINTS
    normalizes = True
    by_highest = True
    bounded = True

    def __init__(self, *, comparing: bool = False) -> None:
        self._comparing = comparing

    def tolerance(self, shape: PodShape) -> Tolerance:
        """Return the tolerance of a shape."""
        known: Tolerance | None = shape.common.get(NAME)
        if known is None:
            known = shape.common[NAME] = Tolerance(
                active_tolerations(shape.pod.spec.tolerations, comparing=self._comparing)
            )
        return known

    def pre_filter(self, cycle: Cycle) -> None:
        """Do nothing: there is no state to prepare, and no pod is skipped."""
        del cycle

    def pre_filter_is_constant(self, cycle: Cycle) -> bool:
        """Return True: the result depends only on the shape."""
        del cycle
        return True

    def filter(self, cycle: Cycle, nodes: NodeView) -> Codes | None:
        """Return 1 for nodes with an untolerated NoSchedule or NoExecute taint."""
        forbids, column = self.tolerance(cycle.shape).forbids, nodes.table.taints
        return forbids.gather(column, nodes.rows) if forbids.results(column).any() else None

    def code_at(self, cycle: Cycle, row: int) -> int:
        """Return the filter code of one node."""
        forbids, column = self.tolerance(cycle.shape).forbids, cycle.state.nodes.taints
        return int(forbids.results(column).item(column.ids.item(row)))

    def filter_key(self, cycle: Cycle) -> Hashable:
        """Key the cache by the tolerations."""
        return self.tolerance(cycle.shape).tolerations

    def status(self, cycle: Cycle, code: int) -> Status:
        """Return the plugin's only rejection status."""
        del cycle, code
        return unresolvable(REASON)

    def pre_score(self, cycle: Cycle, feasible: NodeView) -> None:
        """Store the tolerations for scoring. Score fails unless this has run."""
        del feasible
        cycle.data[NAME] = self.tolerance(cycle.shape)

    def pre_score_is_constant(self, cycle: Cycle) -> bool:
        """Return True: the result depends only on the shape."""
        del cycle
        return True

    def score(self, cycle: Cycle, nodes: NodeView) -> Scores:
        """Return the number of PreferNoSchedule taints that the pod does not tolerate."""
        known: Tolerance | None = cycle.data.get(NAME)
        if known is None:
            raise PluginError(
                f'running Score plugins: plugin "{NAME}" failed with: '
                f'failed to read "PreScore{NAME}" from cycleState: not found'
            )
        return known.dislikes.gather(nodes.table.taints, nodes.rows)

    def score_key(self, cycle: Cycle) -> Hashable:
        """Key the cache by the tolerations."""
        return self.tolerance(cycle.shape).tolerations

    def normalize(self, cycle: Cycle, scores: Scores) -> Scores:
        """Scale scores so that fewer untolerated taints score higher."""
        del cycle
        return _FEWEST_FIRST(scores)

    def normalizer(self, cycle: Cycle) -> Callable[[Scores], Scores]:
        """Return the normalization function, which is the same in every cycle."""
        del cycle
        return _FEWEST_FIRST

    def events_to_register(self) -> Sequence[EventHint]:
        """Register for node additions, taint changes, and changes to the pod's tolerations."""
        return [
            EventHint(EventResource.NODE, ActionType.ADD | ActionType.UPDATE_NODE_TAINT, self.after_node_change),
            EventHint(EventResource.TARGET_POD, ActionType.UPDATE_POD_TOLERATION, self.after_toleration_change),
        ]

    def after_node_change(self, pod: PodInfo, old: Node | None, new: Node) -> QueueingHint:
        """Requeue if the pod tolerates the node's taints, and the node is new or was rejected before."""
        rule = self.tolerance(pod.shape)
        was_forbidden = old is None or rule.is_forbidden(old.spec.taints)
        if was_forbidden and not rule.is_forbidden(new.spec.taints):
            return QueueingHint.QUEUE
        return QueueingHint.SKIP

    def after_toleration_change(self, pod: PodInfo, old: PodInfo | None, new: PodInfo) -> QueueingHint:
        """Always requeue, because tolerations can only be added."""
        del pod, old, new
        return QueueingHint.QUEUE


def make(args: Any, handle: Handle) -> TaintToleration:
    """Create the plugin. It takes no arguments."""
    del args
    return TaintToleration(comparing=handle.feature_enabled(COMPARISONS))
