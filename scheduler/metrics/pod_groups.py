"""kube-scheduler's metrics for pod groups (pkg/scheduler/metrics/metrics.go)."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final
from weakref import WeakKeyDictionary

from scheduler.metrics.instruments import Counter, Histogram, Spec, exponential_buckets

if TYPE_CHECKING:
    from scheduler.metrics.scheduler_metrics import SchedulerMetrics

_SECONDS: Final = exponential_buckets(0.001, 2, 15)
_LONG_SECONDS: Final = exponential_buckets(0.001, 2, 16)
_PODS: Final = exponential_buckets(1, 2, 11)
_TOPOLOGY: Final = "TopologyAwareWorkloadScheduling"


class GroupMetrics:
    """The families that exist with the feature gate GenericWorkload. Get them with `group_metrics`."""

    def __init__(self, metrics: SchedulerMetrics) -> None:
        def counter(name: str, text: str, *labels: str, gate: str = "") -> Counter:
            spec = Spec(f"scheduler_{name}", "ALPHA", text, labels=labels)
            return Counter(spec, metrics.registry_of(spec, gate))

        def histogram(name: str, text: str, buckets: tuple[float, ...], *labels: str, gate: str = "") -> Histogram:
            spec = Spec(f"scheduler_{name}", "ALPHA", text, labels=labels, buckets=buckets)
            return Histogram(spec, metrics.registry_of(spec, gate))

        by_result = "result", "profile"
        self.attempts = counter("podgroup_schedule_attempts_total", "Attempts to schedule a pod group.", *by_result)
        self.attempt_duration = histogram(
            "podgroup_scheduling_attempt_duration_seconds", "Duration of a pod group's attempt.", _SECONDS, *by_result
        )
        self.algorithm_duration = histogram(
            "podgroup_scheduling_algorithm_duration_seconds", "Duration of the search for a pod group.", _SECONDS
        )
        self.preemption_attempts = counter(
            "workload_preemption_attempts_total", "Preemption attempts of pod groups.", "result"
        )
        self.preemption_victims = histogram("workload_preemption_victims", "Pods that a pod group preempts.", _PODS)
        self.disruptions = histogram(
            "preemption_workload_disruptions", "Units of pod groups that a preemption evicts.", _PODS, "preemptor"
        )
        self.evaluation_duration = histogram(
            "preemption_evaluation_duration_seconds", "Time to select victims.", _LONG_SECONDS, "preemptor", "result"
        )
        self.budget_violations = counter(
            "preemption_pdb_violations_total", "Disruption budget violations by preemption.", "preemptor"
        )
        self.generated_placements = counter(
            "generated_placements_total", "Placements generated for pod groups.", "profile", gate=_TOPOLOGY
        )
        self.placement_evaluations = counter(
            "placement_evaluations_total", "Placements evaluated for pod groups.", *by_result, gate=_TOPOLOGY
        )
        self.placement_duration = histogram(
            "placement_evaluation_duration_seconds", "Time to try a placement.", _SECONDS, *by_result, gate=_TOPOLOGY
        )


_REGISTERED: WeakKeyDictionary[SchedulerMetrics, GroupMetrics] = WeakKeyDictionary()


def group_metrics(metrics: SchedulerMetrics) -> GroupMetrics:
    """Return a scheduler's group metrics, registering them on first use."""
    if metrics not in _REGISTERED:
        _REGISTERED[metrics] = GroupMetrics(metrics)
    return _REGISTERED[metrics]
