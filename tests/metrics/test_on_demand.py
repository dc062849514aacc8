import pytest

from scheduler.metrics.exposition import render
from scheduler.metrics.on_demand import counter, gauge
from scheduler.metrics.scheduler_metrics import SchedulerMetrics


def test_instances_of_a_plugin_share_a_metric_within_one_scheduler():
    metrics, other = SchedulerMetrics(), SchedulerMetrics()
    for owner in (metrics, metrics, other):
        counter(owner, "rack_moves_total", "Moves.", "rack").labels("a").inc()
    assert b'rack_moves_total{rack="a"} 2\n' in render(metrics.registry)


def test_a_disabled_metric_is_not_exposed():
    metrics = SchedulerMetrics(disabled=["racks"])
    gauge(metrics, "racks", "Racks.").labels().set(3)
    assert b"racks" not in render(metrics.registry)


@pytest.mark.parametrize(
    ("make", "name", "message"),
    [(gauge, "racks", "other labels"), (counter, "moves", "_total"), (gauge, "scheduler_pending_pods", "Duplicated")],
)
def test_conflicts_are_errors(make, name, message):
    metrics = SchedulerMetrics()
    gauge(metrics, "racks", "Racks.", "zone")
    with pytest.raises(ValueError, match=message):
        make(metrics, name, "Text.")
