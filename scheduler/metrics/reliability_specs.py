"""Berth's metrics for faults that the scheduler survived, and for the freshness of its cache."""

from __future__ import annotations

from scheduler.metrics.instruments import Spec

OBJECT_ERRORS = Spec(
    "berth_object_errors_total",
    "ALPHA",
    "Number of times an API object could not be read or applied to the cache, by kind.",
    labels=("kind",),
)
PLUGIN_ERRORS = Spec(
    "berth_plugin_errors_total",
    "ALPHA",
    "Number of exceptions that plugins raised outside filtering and scoring, by plugin and extension point.",
    labels=("plugin", "extension_point"),
)
FAST_PATH_ERRORS = Spec(
    "berth_fast_path_errors_total",
    "ALPHA",
    "Number of attempts that fell back to the full path because the fast path raised an exception.",
)
FAST_PATH_FALLBACKS = Spec(
    "berth_fast_path_fallbacks_total",
    "ALPHA",
    "Number of attempts that took the full path instead of the fast path, by reason.",
    labels=("reason",),
)
CACHE_STALENESS = Spec(
    "berth_cache_staleness_seconds",
    "ALPHA",
    "Seconds since the watch of a resource was last known to be working.",
    labels=("resource",),
)
CACHE_REPAIRS = Spec(
    "berth_cache_repairs_total",
    "ALPHA",
    "Number of differences from the API server that reconciliation found in the cache, by resource and difference.",
    labels=("resource", "difference"),
)
WRITES_FENCED = Spec(
    "berth_writes_fenced_total",
    "ALPHA",
    "Number of writes that were dropped because this process did not hold the lease.",
)
DEVICE_CONFLICTS = Spec(
    "berth_device_conflicts_total",
    "ALPHA",
    "Number of allocations seen that use a device, capacity or counter that other claims had used up, by driver.",
    labels=("driver",),
)
PREEMPTION_BACKOFFS = Spec(
    "berth_preemption_backoffs_total",
    "ALPHA",
    "Number of times preemption was postponed because the pod's earlier preemptions did not get it a node.",
)
BINDS_ABORTED = Spec(
    "berth_binds_aborted_total",
    "ALPHA",
    "Number of binds that were not sent because the pod or a member of its gang had lost its node or devices.",
)
YIELDS = Spec(
    "berth_yields_total",
    "ALPHA",
    "Number of times a bind waited for another scheduler's pods, by result: kept or lost the room, or timeout.",
    labels=("result",),
)
RESERVED_NODES = Spec(
    "berth_reserved_nodes",
    "ALPHA",
    "Number of nodes that have the reservation taint of one of this scheduler's profiles.",
)
RESERVATIONS = Spec(
    "berth_reservations_total",
    "ALPHA",
    "Number of node reservations that have ended, by cause and by result: bound, released or expired.",
    labels=("cause", "result"),
)
RESERVATIONS_WAITING = Spec(
    "berth_reservations_waiting",
    "ALPHA",
    "Number of pods and gangs that wait for a reservation because of the limit on reserved nodes.",
)
RESERVATIONS_DENIED = Spec(
    "berth_reservations_denied",
    "ALPHA",
    "1 if the API server refused the last attempt to reserve a node, otherwise 0.",
)
NODE_OVERCOMMITS = Spec(
    "berth_node_overcommits_total",
    "ALPHA",
    "Number of binds seen, by any scheduler, that exceeded the resources or ports of a node with one of Berth's pods.",
)
EXPENSIVE_SECONDS = Spec(
    "berth_expensive_attempt_seconds_total",
    "ALPHA",
    "Seconds spent in scheduling attempts that were slow enough to count against their namespace.",
)
THROTTLED_PODS = Spec(
    "berth_throttled_pods",
    "ALPHA",
    "Number of active pods that wait for their turn because attempts in their namespace were slow.",
)
