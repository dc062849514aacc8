"""NodePorts: reject nodes where a requested host port is in use."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import numpy as np

from scheduler.cache.changes import Change
from scheduler.cache.ports import ANY_ADDRESS
from scheduler.framework import names
from scheduler.framework.events import ActionType, EventHint, EventResource, QueueingHint
from scheduler.framework.interface import EnqueueExtensions, FilterPlugin, PreFilterPlugin
from scheduler.framework.status import SKIP, Status, error, unschedulable

if TYPE_CHECKING:
    from collections.abc import Hashable, Sequence

    from scheduler.cache.nodes import NodeView
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.ports import HostPort
    from scheduler.cache.state import ClusterState
    from scheduler.cache.what_if import WhatIf
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.handle import Handle
    from scheduler.framework.interface import Codes

NAME: Final = names.NODE_PORTS
REASON: Final = "node(s) didn't have free ports for the requested pod ports"

_TAKEN: Final = 1
_NOT_PREPARED: Final = 2


def conflict(wanted: HostPort, used: HostPort) -> bool:
    """Return whether two host ports conflict on one node. The address 0.0.0.0 matches every address."""
    same_port = (wanted.protocol, wanted.port) == (used.protocol, used.port)
    return same_port and (wanted.address == used.address or ANY_ADDRESS in (wanted.address, used.address))


def ports_in_trial(state: ClusterState, trial: WhatIf, row: int) -> set[HostPort]:
    """Return the host ports in use on a node during a dry run of evictions or nominations.

    kube-scheduler stores them as a set, so removing a pod frees its ports even if other pods use them too
    (HostPortInfo.Remove in k8s.io/kube-scheduler/framework/types.go).
    """
    node = state.nodes.name(row)
    steps = [(sign, pod) for sign, pod in trial.steps if pod.node_name == node]
    before = {pod.uid: pod for pod in state.pods.on_node(node)}
    for sign, pod in reversed(steps):
        if sign > 0:
            del before[pod.uid]
        else:
            before[pod.uid] = pod
    used = {port for pod in before.values() for port in pod.usage.ports}
    for sign, pod in steps:
        if sign > 0:
            used.update(pod.usage.ports)
        else:
            used.difference_update(pod.usage.ports)
    return used


class NodePorts(PreFilterPlugin, FilterPlugin, EnqueueExtensions):
    """Source: pkg/scheduler/framework/plugins/nodeports/node_ports.go."""

    name = NAME
    explainer_path = "scheduler.plugins.node_ports.explain:NodePortsExplainer"
    sees_labels = False
    hints_see_labels = False
    depends = Change.PORTS

    def pre_filter(self, cycle: Cycle) -> Status | None:
        """Skip pods without host ports. Filter fails unless this has run."""
        ports = cycle.shape.usage.ports
        if not ports:
            return SKIP
        cycle.data[NAME] = ports
        return None

    def pre_filter_is_constant(self, cycle: Cycle) -> bool:
        """Return True: the result depends only on the shape."""
        del cycle
        return True

    def filter(self, cycle: Cycle, nodes: NodeView) -> Codes | None:
        """Return 1 for nodes where a requested port is in use."""
        ports: tuple[HostPort, ...] | None = cycle.data.get(NAME)
        if ports is None:
            return np.full(len(nodes), _NOT_PREPARED, np.uint8)
        if cycle.trial is not None:
            used = [ports_in_trial(cycle.state, cycle.trial, row) for row in nodes.indices.tolist()]
            return np.array([any(conflict(a, b) for a in ports for b in taken) for taken in used], np.uint8)
        taken = nodes.table.ports.conflicts(ports, nodes.table.size)[nodes.rows]
        return taken.view(np.uint8) if taken.any() else None

    def filter_key(self, cycle: Cycle) -> Hashable:
        """Key the cache by the ports and whether PreFilter ran."""
        return cycle.shape.usage.ports, NAME in cycle.data

    def status(self, cycle: Cycle, code: int) -> Status:
        """Return the rejection, or the error that PreFilter did not run."""
        del cycle
        if code == _TAKEN:
            return unschedulable(REASON)
        return error(f'reading "PreFilter{NAME}" from cycleState: not found')

    def can_fail(self, cycle: Cycle) -> bool:
        """Return True only if PreFilter did not run."""
        return NAME not in cycle.data

    def events_to_register(self) -> Sequence[EventHint]:
        """Register for pod deletions and node additions."""
        return [
            EventHint(EventResource.ASSIGNED_POD, ActionType.DELETE, self.after_pod_deletion),
            EventHint(EventResource.NODE, ActionType.ADD),
        ]

    def after_pod_deletion(self, pod: PodInfo, old: PodInfo, new: PodInfo | None) -> QueueingHint:
        """Requeue if the deleted pod used a port that this pod requests."""
        del new
        if not old.node_name and not old.nominated_node_name:
            return QueueingHint.SKIP
        wanted = pod.shape.usage.ports
        freed = any(conflict(port, used) for port in wanted for used in old.usage.ports)
        return QueueingHint.QUEUE if freed else QueueingHint.SKIP


def make(args: Any, handle: Handle) -> NodePorts:
    """Create the plugin. It takes no arguments."""
    del args, handle
    return NodePorts()
