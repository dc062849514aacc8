"""The volcano_ metrics."""

from msgspec.structs import replace

from scheduler.metrics.exposition import render
from scheduler.metrics.scheduler_metrics import SchedulerMetrics
from scheduler.volcano.kinds import QUEUES
from scheduler.volcano.metrics import VolcanoMetrics
from scheduler.volcano.model.resource import Resource
from scheduler.volcano.model.result import (
    Placement,
    QueueResult,
    SessionResult,
)
from scheduler.volcano.model.task import TaskStatus
from tests.fakes.volcano_status import StatusCluster


def test_series_have_volcanos_names_and_end_with_their_objects():
    cluster, exported = StatusCluster(), SchedulerMetrics(disabled=["volcano_queue_share"])
    metrics = VolcanoMetrics(replace(cluster.handle, metrics=exported))
    queue = QUEUES.read(cluster.put(QUEUES, "default", spec={"weight": 3, "capability": {"cpu": "8"}}))
    result = SessionResult(
        jobs=cluster.job(counts={TaskStatus.PENDING: 3}, unready=2),
        queues={"default": QueueResult(queue, Resource.parse({"cpu": "2", "a.io/gpu": "1"}))},
        binds={"default/p": Placement(None, "default/g", "n")},
        job_shares={"default/g": 0.5},
        action_seconds={"allocate": 0.25},
    )
    metrics.observe(result)
    metrics.observe(result)
    text = render(exported.registry).decode()
    assert set(text.splitlines()) >= {
        'volcano_queue_allocated_milli_cpu{queue_name="default"} 2000',
        'volcano_queue_allocated_scalar_resources{queue_name="default",resource="a.io/gpu"} 1000',
        'volcano_queue_capacity_milli_cpu{queue_name="default"} 8000',
        'volcano_queue_weight{queue_name="default"} 3',
        'volcano_queue_pod_group_inqueue_count{queue_name="default"} 1',
        'volcano_job_share{job_id="g",job_ns="default"} 0.5',
        'volcano_job_retry_counts{job_id="g"} 2',
        'volcano_unschedule_task_count{job_id="g"} 2',
        "volcano_unschedule_job_count 1",
        'volcano_action_scheduling_latency_milliseconds_sum{action="allocate"} 500',
    }
    assert 'volcano_e2e_job_scheduling_duration{job_name="g",job_namespace="default",queue="default"}' in text
    assert "volcano_queue_share" not in text

    metrics.observe(SessionResult())
    text = render(exported.registry).decode()
    assert '"g"' not in text
    assert "queue_name" not in text
    assert "volcano_unschedule_job_count 0" in text
