"""Defaults and validation of Volcano Jobs."""

from __future__ import annotations

import pytest

from scheduler.api.decode import DecodeError
from scheduler.simulate.volcano.job_spec import read_job
from scheduler.volcano.kinds import JOBS
from tests.simulate.volcano.gangs import (
    Json,
    job,
    task,
)

PAIRS: Json = {"totalPartitions": 2, "partitionSize": 2}
BOTH = {"highestTierAllowed": 1, "highestTierName": "rack"}


def test_a_task_without_min_partitions_needs_all_replicas() -> None:
    assert read_job(JOBS.stored(job(task("t", 4, partitionPolicy=PAIRS)))).spec.min_available == 4


def test_defaults() -> None:
    spec = read_job(JOBS.stored(job(task("a", 3, minAvailable=0), task("", 2)))).spec
    assert (spec.scheduler_name, spec.queue, spec.min_available) == ("volcano", "default", 2)
    assert [each.name for each in spec.tasks] == ["a", "default1"]


@pytest.mark.parametrize(
    ("invalid", "message"),
    [
        (job(), "at least one task"),
        (job(task(), task()), "duplicate task name t"),
        (job(task(minAvailable=2)), "greater than replicas"),
        (job(task(), minAvailable=2), "greater than the total"),
        (job(task(replicas=-1)), "replicas"),
        (job(task(replicas=10**9)), "replicas"),
        (job(task(template={})), "at least one container"),
        (job(task(dependsOn={"name": ["x"]})), "no task x"),
        (job(task(dependsOn={"name": ["t"]})), "cycle"),
        (job(task(partitionPolicy={"partitionSize": 1})), "totalPartitions: must be at least 1"),
        (job(task(partitionPolicy={"totalPartitions": 1})), "partitionSize: must be at least 1"),
        (job(task("t", 3, partitionPolicy=PAIRS)), "replicas: must be .* 4"),
        (job(task("t", 4, partitionPolicy=PAIRS | {"minPartitions": 3})), "greater than totalPartitions"),
        (job(task("t", 4, minAvailable=3, partitionPolicy=PAIRS | {"minPartitions": 1})), "minAvailable: must be .* 2"),
        (
            job(task("t", 4, partitionPolicy=PAIRS | {"networkTopology": BOTH})),
            "partitionPolicy.networkTopology: set either",
        ),
        (job(task(), networkTopology=BOTH), "spec.networkTopology: set either"),
        (job(task(), networkTopology={"highestTierAllowed": -1}), "must not be negative"),
        (job(task(), networkTopology={"mode": "Hard"}), "mode"),
        (job(task(), volumes=[{}]), "needs volumeClaimName"),
    ],
)
def test_invalid_jobs_are_rejected(invalid: Json, message: str) -> None:
    with pytest.raises(DecodeError, match=message):
        read_job(JOBS.stored(invalid))
