"""The metrics of pod groups."""

from __future__ import annotations

from scheduler.metrics.pod_groups import group_metrics
from scheduler.metrics.scheduler_metrics import SchedulerMetrics


def test_all_users_share_the_families_and_placements_need_their_gate():
    metrics = SchedulerMetrics(gates=lambda _gate: False)
    for _ in range(2):
        group_metrics(metrics).preemption_attempts.labels("Success").inc()
    group_metrics(metrics).generated_placements.labels("p").inc()
    value = metrics.registry.get_sample_value
    assert value("scheduler_workload_preemption_attempts_total", {"result": "Success"}) == 2
    assert value("scheduler_generated_placements_total", {"profile": "p"}) is None
