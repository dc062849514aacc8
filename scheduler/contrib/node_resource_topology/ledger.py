"""Keeps the topology that decisions use for each node (scheduler-plugins pkg/noderesourcetopology/cache)."""

from __future__ import annotations

import logging
from typing import TYPE_CHECKING, Any

from scheduler.contrib.node_resource_topology.topology import TOPOLOGIES, Topology, read_topology

if TYPE_CHECKING:
    import numpy as np
    import numpy.typing as npt

    from scheduler import sdk

log = logging.getLogger(__name__)


class Ledger:
    """Uses each object as the exporter last wrote it. Subclasses account for the pods placed since then.

    `changed` collects the nodes whose `topology` may have changed. Its reader clears it.
    """

    def __init__(self, handle: sdk.Handle) -> None:
        self.changed: set[str] = set()
        self._handle = handle
        self._latest: dict[str, Topology] = {}
        handle.watched(TOPOLOGIES).subscribe(self._object_changed)

    def topology(self, node: str) -> Topology | None:
        """Return what is free on a node, or None if it has no object."""
        return self._latest.get(node)

    def catch_up(self, cycle: sdk.Cycle) -> None:
        """Account for changes to pods. Called before each read."""

    def note_rejected(self, rows: npt.NDArray[np.intp]) -> None:
        """Note that a pod could not be aligned on the nodes in these rows."""

    def reserve(self, pod: sdk.PodInfo, node: str) -> None:
        """Note that a pod is about to be bound."""

    def unreserve(self, pod: sdk.PodInfo, node: str) -> None:
        """Undo `reserve`, if it was called."""

    def bound(self, pod: sdk.PodInfo, node: str) -> None:
        """Note that a reserved pod was bound."""

    def _object_changed(self, old: dict[str, Any] | None, new: dict[str, Any] | None) -> None:
        node = (new or old or {})["metadata"]["name"]
        before = self._latest.pop(node, None)
        if new is not None:
            topology = self._latest[node] = read_topology(new)
            if topology.problem and topology != before:
                log.warning("Node %s accepts only BestEffort pods, because %s", node, topology.problem)
        if self._latest.get(node) != before:
            self._topology_changed(node)

    def _topology_changed(self, node: str) -> None:
        self.changed.add(node)


class DiscardReserved(Ledger):
    """Closes a node from Reserve until the pod is bound."""

    def __init__(self, handle: sdk.Handle) -> None:
        self._binding: dict[str, set[str]] = {}
        super().__init__(handle)

    def topology(self, node: str) -> Topology | None:
        """Return the latest topology, or one with a problem while a pod is being bound."""
        if node in self._binding:
            return Topology(problem="another pod is being bound to it, and discardReservedNodes is set")
        return super().topology(node)

    def reserve(self, pod: sdk.PodInfo, node: str) -> None:
        """Close the node."""
        self._binding.setdefault(node, set()).add(pod.uid)
        self.changed.add(node)

    def unreserve(self, pod: sdk.PodInfo, node: str) -> None:
        """Open the node, unless other pods are being bound to it."""
        self._binding.get(node, set()).discard(pod.uid)
        if not self._binding.get(node, True):
            del self._binding[node]
            self.changed.add(node)

    def bound(self, pod: sdk.PodInfo, node: str) -> None:
        """Open the node, as `unreserve` does."""
        self.unreserve(pod, node)


class Mirror(Ledger):
    """Reads another ledger without changing it, so that `--self-check` can rebuild the columns."""

    def __init__(self, original: Ledger) -> None:
        self.changed = set()
        self._original = original

    def topology(self, node: str) -> Topology | None:
        """Return the original's topology."""
        return self._original.topology(node)
