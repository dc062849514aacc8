"""Builds the views of nodes, their pods and the scheduler overview."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import numpy as np

from scheduler.api.times import format_time
from scheduler.cache.order import zone_key
from scheduler.explain.decision_view import ERROR, SCHEDULED, UNSCHEDULABLE
from scheduler.explain.places import queue_counts
from scheduler.explain.views import NodePods, NodesView, Overview
from scheduler.version import BASE_RELEASE, SCHEDULER_VERSIONS, __version__

if TYPE_CHECKING:
    from collections.abc import Hashable

    from scheduler.cache.state import ClusterState
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.explain.recording.interface import Records

_RESULTS: Final = {"scheduled": SCHEDULED, "unschedulable": UNSCHEDULABLE, "error": ERROR}


def nodes_view(state: ClusterState, now: float) -> NodesView:
    """Return the view of all nodes, sorted by name. `taints` has one string per node."""
    table = state.nodes
    names = sorted(table.rows)
    rows = np.array([table.rows[name] for name in names], np.intp)
    taints = {ident: _format_taints(table.taints.values[ident]) for ident in np.unique(table.taints.ids[rows]).tolist()}
    return NodesView(
        time=format_time(now),
        names=tuple(names),
        zones=tuple(zone_key(table.node(row))[1] for row in rows.tolist()),
        unschedulable=tuple(table.unschedulable[rows].tolist()),
        pods=tuple(table.pod_count[rows].tolist()),
        allowed_pods=tuple(table.allowed_pods[rows].tolist()),
        resources=tuple(table.resources),
        allocatable={name: tuple(table.allocatable[index][rows].tolist()) for name, index in table.resources.items()},
        requested={name: tuple(table.requested[index][rows].tolist()) for name, index in table.resources.items()},
        taints=tuple(taints[ident] for ident in table.taints.ids[rows].tolist()),
    )


def node_pods(state: ClusterState, name: str) -> NodePods | None:
    """Return a node's pods sorted by name, including assumed pods, or None if the node does not exist."""
    if name not in state.nodes:
        return None
    return NodePods(name=name, pods=tuple(sorted(pod.key for pod in state.pods.on_node(name))))


def overview(scheduler: Scheduler, records: Records | None, *, leader: bool, started: float, now: float) -> Overview:
    """Return the scheduler overview. `records` is None if recording is disabled; times are seconds since the epoch."""
    counts = dict.fromkeys(_RESULTS.values(), 0)
    for (result, _), value in scheduler.metrics.attempt_counts().items():
        counts[_RESULTS[result]] += value
    return Overview(
        time=format_time(now),
        version=__version__,
        kubernetes_version=SCHEDULER_VERSIONS[scheduler.handle.release if scheduler.handle else BASE_RELEASE],
        leader=leader,
        started=format_time(started),
        profiles=tuple(scheduler.profiles),
        nodes=len(scheduler.state.nodes),
        pods=len(scheduler.state.pods),
        queues=queue_counts(scheduler),
        counts=counts,
        records=0 if records is None else len(records),
        bytes=0 if records is None else records.bytes,
        recording=records is not None,
    )


def _format_taints(taints: Hashable) -> str:
    assert isinstance(taints, tuple)
    return ", ".join(f"{t.key}={t.value}:{t.effect}" if t.value else f"{t.key}:{t.effect}" for t in taints)
