"""Indexes assigned pods by namespace and priority, so that preemption visits only nodes that may have victims."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.cache.pods import PodInfo, PodTable


class Residents:
    """Follows a pod table."""

    def __init__(self, pods: PodTable) -> None:
        self._groups: dict[tuple[str, int], dict[str, int]] = {}
        """Pod counts by node name, for each namespace and priority."""
        pods.subscribe(self._count)

    def nodes_with(self, wanted: Callable[[str, int], bool]) -> set[str]:
        """Return the names of the nodes that have a pod for which `wanted(namespace, priority)` is true."""
        return set().union(*(nodes for group, nodes in self._groups.items() if wanted(*group)))

    def _count(self, pod: PodInfo, sign: int) -> None:
        group = pod.namespace, pod.priority
        nodes = self._groups.setdefault(group, {})
        count = nodes[pod.node_name] = nodes.get(pod.node_name, 0) + sign
        if not count:
            del nodes[pod.node_name]
            if not nodes:
                del self._groups[group]
