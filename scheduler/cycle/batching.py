"""Reports kube-scheduler's opportunistic batching metrics. Berth does not batch, so every pod counts as unbatchable.

With batching on, kube-scheduler asks for a hint from the previous pod in every attempt, and stores every result for the
next pod. Pods with spread constraints, including the default ones, can use neither
(pkg/scheduler/framework/runtime/batch.go; SignPod of the plugins).
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from scheduler.metrics.scheduler_metrics import SchedulerMetrics

NO_HINT: Final = "no_hint"
EMPTY_LIST: Final = "empty_list"
NOT_BATCHABLE: Final = "pod_not_batchable"


class UnbatchedPods:
    """The batching series of one profile, created on first use."""

    __slots__ = ("_metrics", "_profile")

    def __init__(self, metrics: SchedulerMetrics, profile_name: str) -> None:
        self._metrics = metrics
        self._profile = profile_name

    def filtering(self) -> None:
        """Count a pod that passed PreFilter and has no node hint."""
        self._metrics.batch_attempts.labels(self._profile, NO_HINT).inc()
        self._metrics.get_node_hint_duration.labels(NO_HINT, self._profile).observe(0.0)

    def decided(self, feasible: int) -> None:
        """Count a successful decision among `feasible` nodes, whose results are not stored for the next pod."""
        reason = NOT_BATCHABLE if feasible > 1 else EMPTY_LIST
        self._metrics.batch_cache_flushed.labels(self._profile, reason).inc()
        self._metrics.store_schedule_results_duration.labels(self._profile).observe(0.0)
