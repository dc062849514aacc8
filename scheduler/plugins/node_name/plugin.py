"""NodeName: a pod whose spec.nodeName is set goes to that node only."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import numpy as np

from scheduler.framework import names
from scheduler.framework.events import ActionType, EventHint, EventResource
from scheduler.framework.interface import EnqueueExtensions, FilterPlugin, NodeNames, PreFilterPlugin
from scheduler.framework.status import Status, unresolvable

if TYPE_CHECKING:
    from collections.abc import Hashable, Sequence

    from scheduler.cache.nodes import NodeView
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.handle import Handle
    from scheduler.framework.interface import Codes

REASON: Final = "node(s) didn't match the requested node name"


class NodeName(PreFilterPlugin, FilterPlugin, EnqueueExtensions):
    """Source: pkg/scheduler/framework/plugins/nodename/node_name.go."""

    name = names.NODE_NAME
    explainer_path = "scheduler.plugins.node_name.explain:NodeNameExplainer"
    sees_labels = False
    hints_see_labels = False

    def pre_filter(self, cycle: Cycle) -> Status | NodeNames | None:
        """Restrict the search to the named node."""
        wanted = cycle.pod.node_name
        return NodeNames(frozenset((wanted,))) if wanted else None

    def filter(self, cycle: Cycle, nodes: NodeView) -> Codes | None:
        """Return 1 for every node except the named one."""
        wanted = cycle.pod.node_name
        if not wanted:
            return None
        codes: Codes = (nodes.indices != nodes.table.rows.get(wanted, -1)).view(np.uint8)
        return codes

    def code_at(self, cycle: Cycle, row: int) -> int:
        """Return the filter code of one node."""
        wanted = cycle.pod.node_name
        return int(bool(wanted) and cycle.state.nodes.rows.get(wanted) != row)

    def filter_key(self, cycle: Cycle) -> Hashable:
        """Return a constant key: `epoch` covers the only input."""
        del cycle
        return ()

    def epoch(self, cycle: Cycle) -> Hashable:
        """Return spec.nodeName, which is not part of the shape."""
        return cycle.pod.node_name

    def status(self, cycle: Cycle, code: int) -> Status:
        """Return the plugin's only rejection status."""
        del cycle, code
        return unresolvable(REASON)

    def events_to_register(self) -> Sequence[EventHint]:
        """Register for node additions."""
        return [EventHint(EventResource.NODE, ActionType.ADD)]


def make(args: Any, handle: Handle) -> NodeName:
    """Create the plugin. It takes no arguments."""
    del args, handle
    return NodeName()
