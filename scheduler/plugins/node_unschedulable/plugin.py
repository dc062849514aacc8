"""NodeUnschedulable: reject cordoned nodes unless the pod tolerates the unschedulable taint."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import numpy as np

from scheduler.api.tolerations import tolerated_by_any
from scheduler.cache.changes import Change
from scheduler.framework import names
from scheduler.framework.events import ActionType, EventHint, EventResource, QueueingHint
from scheduler.framework.explain.node_health import CORDON
from scheduler.framework.interface import EnqueueExtensions, FilterPlugin, PreFilterPlugin
from scheduler.framework.status import Status, unresolvable

if TYPE_CHECKING:
    from collections.abc import Hashable, Sequence

    from scheduler.api.objects import Node
    from scheduler.cache.nodes import NodeView
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.shapes import PodShape
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.handle import Handle
    from scheduler.framework.interface import Codes

REASON: Final = "node(s) were unschedulable"


def tolerates_cordon(shape: PodShape) -> bool:
    """Return whether pods of the shape may go to cordoned nodes."""
    known: bool | None = shape.common.get(names.NODE_UNSCHEDULABLE)
    if known is None:
        known = shape.common[names.NODE_UNSCHEDULABLE] = tolerated_by_any(CORDON, shape.pod.spec.tolerations)
    return known


class NodeUnschedulable(PreFilterPlugin, FilterPlugin, EnqueueExtensions):
    """Source: pkg/scheduler/framework/plugins/nodeunschedulable/node_unschedulable.go."""

    name = names.NODE_UNSCHEDULABLE
    explainer_path = "scheduler.plugins.node_unschedulable.explain:NodeUnschedulableExplainer"
    sees_labels = False
    hints_see_labels = False
    depends = Change.TAINTS

    def pre_filter(self, cycle: Cycle) -> None:
        """Do nothing: there is no state to prepare, and no pod is skipped."""
        del cycle

    def pre_filter_is_constant(self, cycle: Cycle) -> bool:
        """Return True: the result depends only on the shape."""
        del cycle
        return True

    def filter_key(self, cycle: Cycle) -> Hashable:
        """Key the cache by whether the pod tolerates the cordon."""
        return tolerates_cordon(cycle.shape)

    def filter(self, cycle: Cycle, nodes: NodeView) -> Codes | None:
        """Return 1 for cordoned nodes, unless the pod tolerates the cordon."""
        if tolerates_cordon(cycle.shape):
            return None
        cordoned = nodes.unschedulable
        return cordoned.astype(np.uint8) if cordoned.any() else None

    def code_at(self, cycle: Cycle, row: int) -> int:
        """Return the filter code of one node."""
        return int(cycle.state.nodes.unschedulable.item(row) and not tolerates_cordon(cycle.shape))

    def status(self, cycle: Cycle, code: int) -> Status:
        """Return the plugin's only rejection status."""
        del cycle, code
        return unresolvable(REASON)

    def events_to_register(self) -> Sequence[EventHint]:
        """Register for node additions, taint changes, and changes to the pod's tolerations."""
        return [
            EventHint(EventResource.NODE, ActionType.ADD | ActionType.UPDATE_NODE_TAINT, self.after_node_change),
            EventHint(EventResource.TARGET_POD, ActionType.UPDATE_POD_TOLERATION, self.after_toleration_change),
        ]

    def after_node_change(self, pod: PodInfo, old: Node | None, new: Node) -> QueueingHint:
        """Requeue if a schedulable node was added or a node was uncordoned."""
        del pod
        was_closed = old is None or old.spec.unschedulable
        return QueueingHint.QUEUE if was_closed and not new.spec.unschedulable else QueueingHint.SKIP

    def after_toleration_change(self, pod: PodInfo, old: PodInfo | None, new: PodInfo) -> QueueingHint:
        """Requeue if the pod now tolerates the cordon. It did not before, or it would not have been rejected."""
        del pod, old
        return QueueingHint.QUEUE if tolerates_cordon(new.shape) else QueueingHint.SKIP


def make(args: Any, handle: Handle) -> NodeUnschedulable:
    """Create the plugin. It takes no arguments."""
    del args, handle
    return NodeUnschedulable()
