"""The over-reserve cache (scheduler-plugins pkg/noderesourcetopology/cache/overreserve.go, foreign_pods.go).

The kubelet chooses a pod's cell, so a reserved pod is subtracted from every cell. The cache takes a newer object only
if that object's fingerprint shows that it counts exactly the pods that run on the node.
"""

from __future__ import annotations

import asyncio
import weakref
from typing import TYPE_CHECKING, Final

import numpy as np
import numpy.typing as npt

from scheduler.contrib.node_resource_topology.demand import Requests, demand_of
from scheduler.contrib.node_resource_topology.fingerprint import fingerprint
from scheduler.contrib.node_resource_topology.ledger import Ledger

if TYPE_CHECKING:
    from scheduler import sdk
    from scheduler.contrib.node_resource_topology.args import NodeResourceTopologyMatchArgs
    from scheduler.contrib.node_resource_topology.topology import Topology

_BATCH: Final = 100
"""The most nodes that a resync checks before it lets the event loop run."""
_MAX_WAITING: Final = 10_000
"""The most pods to retry after a resync. Older ones wait for a cluster event."""
_MAX_PERIOD: Final = 1 << 31

Pods = frozenset[tuple[str, str]]


class OverReserve(Ledger):
    """Holds each node's last trusted topology and the pods reserved since.

    Until its first reservation it takes every new object, so that a standby replica does not start from old ones.
    """

    def __init__(self, handle: sdk.Handle, args: NodeResourceTopologyMatchArgs) -> None:
        self.args = args
        self._trusted: dict[str, Topology] = {}
        self._reserved: dict[str, dict[str, Requests]] = {}
        self._has_reserved = False
        self._known_foreign: dict[str, Pods] = {}
        """By node, the (uid, phase) of the foreign pods at the last resync."""
        self._with_new_foreign: set[str] = set()
        self._rejected = np.zeros(0, np.bool_)
        self._unchecked: set[str] = set()
        """The nodes whose object or pods changed since their fingerprints were last compared."""
        self._unseen: set[str] = set()
        """The nodes to search for foreign pods."""
        self._matched: dict[str, tuple[Topology, Pods, Pods]] = {}
        self._waiting: dict[str, None] = {}
        self._touched: set[str] = set()
        self._cycle: sdk.Cycle | None = None
        super().__init__(handle)

    def topology(self, node: str) -> Topology | None:
        """Return the trusted topology, less the reserved pods in every cell."""
        trusted = self._trusted.get(node)
        if trusted is None or trusted.problem:
            return trusted
        if node in self._with_new_foreign:
            return trusted._replace(problem=self._foreign_problem(node))
        if not self._reserved.get(node):
            return trusted
        requests = [request for pod in self._reserved[node].values() for request in pod]
        return trusted.less((position, *request) for position in range(len(trusted.cells)) for request in requests)

    def catch_up(self, cycle: sdk.Cycle) -> None:
        """Look for foreign pods. At the start of an attempt, also apply the results of `resync`."""
        if cycle.trial is not None:
            return
        previous, self._cycle = self._cycle, cycle
        if previous is None:
            self._touched = self._handle.state.pods.follow()
            self._handle.spawn(_start_resyncs(weakref.ref(self)))
        self._collect_touched()
        while self._unseen:
            self._check_foreign(self._unseen.pop())
        if cycle is not previous:
            self._waiting[cycle.pod.key] = None
            if len(self._waiting) > _MAX_WAITING:
                del self._waiting[next(iter(self._waiting))]
            while self._matched:
                node, (topology, pods, foreign) = self._matched.popitem()
                if pods == self._counted(node, topology) and foreign == self._foreign(node):
                    self._trust(node, topology)

    def note_rejected(self, rows: npt.NDArray[np.intp]) -> None:
        """Make the nodes candidates for a resync."""
        missing = self._handle.state.nodes.size - len(self._rejected)
        if missing > 0:
            self._rejected = np.pad(self._rejected, (0, missing))
        self._rejected[rows] = True

    def reserve(self, pod: sdk.PodInfo, node: str) -> None:
        """Subtract the pod from the node's cells until a resync."""
        self._has_reserved = True
        self._waiting.pop(pod.key, None)
        if node in self._trusted:
            self._reserved.setdefault(node, {})[pod.uid] = demand_of(pod.shape).whole.requests
            self._unchecked.add(node)
            self.changed.add(node)

    def unreserve(self, pod: sdk.PodInfo, node: str) -> None:
        """Give the pod's requests back."""
        if self._reserved.get(node, {}).pop(pod.uid, None) is not None:
            self.changed.add(node)

    def resync(self) -> float:
        """Find the objects that can be trusted, and retry waiting pods. Return the seconds until the next call.

        The next attempt applies the result if the node still has the same pods. This call may interrupt an attempt or
        an explanation, whose view of the cluster must not change.
        """
        self._collect_touched()
        due, found = [node for node in self._unchecked if self._needs_resync(node)], False
        for node in due[:_BATCH]:
            self._unchecked.remove(node)
            latest = self._latest[node]
            pods = self._counted(node, latest)
            if self._is_reconfigured(node) or latest.fingerprint == fingerprint(pods):
                self._matched[node], found = (latest, pods, self._foreign(node)), True
        if found and self._waiting:
            waiting, self._waiting = list(self._waiting), {}
            self._handle.activate(waiting)
        return 0 if len(due) > _BATCH else min(self.args.cache_resync_period_seconds, _MAX_PERIOD)

    def _collect_touched(self) -> None:
        while self._touched:
            if (node := self._touched.pop()) in self._trusted:
                self._unchecked.add(node)
                self._unseen.add(node)

    def _topology_changed(self, node: str) -> None:
        latest, trusted = self._latest.get(node), self._trusted.get(node)
        if latest is None:
            for by_node in (self._trusted, self._reserved, self._known_foreign, self._matched):
                by_node.pop(node, None)
            self._with_new_foreign.discard(node)
            self._unchecked.discard(node)
            self._unseen.discard(node)
            self.changed.add(node)
            return
        self._unchecked.add(node)
        if trusted is None or trusted.problem or latest.problem or not self._has_reserved:
            self._trusted[node] = latest
            self._matched.pop(node, None)
            self._unseen.add(node)
            self.changed.add(node)

    def _needs_resync(self, node: str) -> bool:
        if node in self._with_new_foreign or self._is_reconfigured(node):
            return True
        row = self._handle.state.nodes.rows.get(node, len(self._rejected))
        if row >= len(self._rejected) or not self._rejected[row]:
            return False
        return self._latest[node] != self._trusted[node] or self._starting(node) != self._reserved.get(node, {})

    def _starting(self, node: str) -> dict[str, Requests]:
        """Return the reservations that survive a resync: no fingerprint includes a pod that has not started."""
        starting = {pod.uid for pod in self._handle.state.pods.on_node(node) if not self._has_started(pod)}
        return {uid: requests for uid, requests in self._reserved.get(node, {}).items() if uid in starting}

    def _is_reconfigured(self, node: str) -> bool:
        return self.args.cache.resync_scope == "All" and self._latest[node].manager != self._trusted[node].manager

    def _trust(self, node: str, topology: Topology) -> None:
        self._reserved[node] = self._starting(node)
        self._trusted[node] = topology
        self._known_foreign[node] = self._foreign(node)
        self._with_new_foreign.discard(node)
        if (row := self._handle.state.nodes.rows.get(node, len(self._rejected))) < len(self._rejected):
            self._rejected[row] = False
        self.changed.add(node)

    def _has_started(self, pod: sdk.PodInfo) -> bool:
        return pod.phase == "Running" if self.args.cache.informer_mode == "Shared" else pod.phase not in ("", "Pending")

    def _counted(self, node: str, topology: Topology) -> Pods:
        """Return the (namespace, name) of the pods that the topology's fingerprint should cover."""
        method = self.args.cache.resync_method
        only_exclusive = topology.method is not None and (
            topology.method == "with-exclusive-resources" if method == "Autodetect" else method != "All"
        )
        return frozenset(
            (pod.namespace, pod.name)
            for pod in self._handle.state.pods.on_node(node)
            if self._has_started(pod) and (not only_exclusive or demand_of(pod.shape).has_exclusive(topology.resources))
        )

    def _foreign(self, node: str) -> Pods:
        mode, resources = self.args.cache.foreign_pods_detect, self._trusted[node].resources
        if mode == "None" or self._cycle is None:
            return frozenset()
        return frozenset(
            (pod.uid, pod.phase)
            for pod in self._handle.state.pods.on_node(node)
            if pod.scheduler_name != self._cycle.profile_name
            and (mode == "All" or demand_of(pod.shape).has_exclusive(resources))
        )

    def _check_foreign(self, node: str) -> None:
        # Derived from the pods, not from events, so that the hypothetical pods of explanations leave no trace.
        has_new = not self._foreign(node) <= self._known_foreign.get(node, frozenset())
        if has_new != (node in self._with_new_foreign):
            self._with_new_foreign ^= {node}
            self.changed.add(node)

    def _foreign_problem(self, node: str) -> str:
        if self._latest[node].fingerprint:
            return "it has pods of another scheduler, and its NodeResourceTopology's pod fingerprint does not match yet"
        return (
            "it has pods of another scheduler, and its NodeResourceTopology has no pod fingerprint:"
            " enable the fingerprint in the exporter, or remove cacheResyncPeriodSeconds"
        )


async def _start_resyncs(cache: weakref.ref[OverReserve]) -> None:
    """Start the resync loop, which ends with the cache. Unlike a sleeping task, a timer delays no shutdown."""
    loop = asyncio.get_running_loop()

    def run() -> None:
        if (alive := cache()) is not None:
            loop.call_later(alive.resync(), run)

    loop.call_soon(run)
