"""Checks a pod that bypassed the scheduler as its kubelet would (pkg/kubelet/lifecycle/predicate.go)."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING

from scheduler.api.nodeaffinity import required_node_affinity
from scheduler.api.requests import existing_requests
from scheduler.api.tolerations import NO_EXECUTE, find_untolerated
from scheduler.cache.nodes import allocatable_amounts
from scheduler.cache.ports import PortTable
from scheduler.cache.shapes import host_ports

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.api.objects import Node, Pod


def node_rejection(pod: Pod, node: Node | None, running: Iterable[Pod]) -> str:
    """Return why the pod cannot run on its node beside the `running` pods, or ""."""
    name, spec = pod.spec.node_name, pod.spec
    if node is None:
        return f"its nodeName is {name}, and there is no such node"
    free, ports = Counter(allocatable_amounts(node)), PortTable()
    for other in running:
        free.subtract({"pods": 1, **existing_requests(other).requests})
        ports.add(0, host_ports(other), 1)
    wanted = {"pods": 1, **existing_requests(pod).requests}
    if lacking := [resource for resource, amount in wanted.items() if amount and amount > free[resource]]:
        reason = f"OutOf{lacking[0]}"
    elif not required_node_affinity(spec.node_selector, spec.affinity).matches(node.metadata.labels, name):
        reason = "NodeAffinity"
    elif ports.conflicts(host_ports(pod), 1)[0]:
        reason = "NodePorts"
    elif find_untolerated(node.spec.taints, spec.tolerations, (NO_EXECUTE,)) is not None:
        reason = "TaintToleration"
    else:
        return ""
    return f"its nodeName bypasses the scheduler, and the kubelet of {name} rejects it: {reason}"
