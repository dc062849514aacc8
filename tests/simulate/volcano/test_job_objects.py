"""The group, pods and claims of a Volcano Job."""

from __future__ import annotations

import pytest

from scheduler.api.volcano import GROUP_NAME, PREEMPTABLE, TASK_SPEC
from scheduler.simulate.volcano.job_objects import job_claims, job_group, task_pods
from scheduler.simulate.volcano.job_spec import read_job
from scheduler.volcano.kinds import JOBS
from tests.simulate.volcano.gangs import (
    job,
    pod_spec,
    task,
    with_meta,
)


@pytest.mark.parametrize(("size", "cpu"), [(2, "20"), (3, "12"), (4, "22"), (6, "33")])
def test_min_resources_follow_task_minima_and_priority(size: int, cpu: str) -> None:
    high = task("high", 3, minAvailable=1, template={"spec": pod_spec(10, priorityClassName="p")})
    read = read_job(JOBS.stored(job(task("low", 3, minAvailable=2), high, minAvailable=size)))
    spec = job_group(read, "g", {"p": 5}).spec
    assert spec.min_resources is not None
    assert (spec.min_member, spec.min_resources["cpu"], spec.min_task_member) == (size, cpu, {"low": 2, "high": 1})


def test_pods_inherit_from_the_job_and_get_defaults() -> None:
    template = {"metadata": {"labels": {"a": "b"}}, "spec": {"containers": [{"resources": {"limits": {"cpu": 2}}}]}}
    given = job(task("t", 2, template=template), priorityClassName="p")
    read = read_job(JOBS.stored(with_meta(given, annotations={PREEMPTABLE: "false"})))
    _, last = task_pods(read, read.spec.tasks[0], "g")
    assert (last.metadata.name, last.spec.scheduler_name, last.spec.priority_class_name) == ("j-t-1", "volcano", "p")
    assert last.metadata.annotations.items() >= {GROUP_NAME: "g", TASK_SPEC: "t", PREEMPTABLE: "false"}.items()
    assert last.metadata.labels.items() >= {"a": "b", "volcano.sh/job-name": "j"}.items()
    assert last.spec.containers[0].resources.requests == {"cpu": "2"}


def test_pods_mount_the_jobs_claims() -> None:
    read = read_job(JOBS.stored(job(task(), volumes=[{"volumeClaimName": "old"}, {"volumeClaim": {}}])))
    [only] = task_pods(read, read.spec.tasks[0], "g")
    assert [v.persistent_volume_claim.claim_name for v in only.spec.volumes if v.persistent_volume_claim] == [
        "old",
        "j-pvc-1",
    ]
    assert [claim.metadata.name for claim in job_claims(read)] == ["j-pvc-1"]


def test_partitions_become_sub_groups() -> None:
    policy = {
        "totalPartitions": 3,
        "partitionSize": 2,
        "minPartitions": 2,
        "networkTopology": {"highestTierName": "rack"},
    }
    given = job(task("w", 6, partitionPolicy=policy), task("lead"), networkTopology={"highestTierAllowed": 0})
    read = read_job(JOBS.stored(given))
    spec = job_group(read, "g", {}).spec
    assert (spec.min_member, spec.min_task_member) == (5, {"w": 4, "lead": 1})
    assert spec.network_topology == {"mode": "hard", "highestTierAllowed": 0}
    assert spec.sub_group_policy == (
        {
            "name": "w",
            "subGroupSize": 2,
            "minSubGroups": 2,
            "labelSelector": {"matchLabels": {TASK_SPEC: "w"}},
            "matchLabelKeys": ["volcano.sh/partition-id"],
            "networkTopology": {"mode": "hard", "highestTierName": "rack"},
        },
    )
    pods = [pod for each in read.spec.tasks for pod in task_pods(read, each, "g")]
    assert [pod.metadata.labels.get("volcano.sh/partition-id") for pod in pods] == [*"001122", None]


def test_pods_inherit_the_cooldown_time() -> None:
    cooldown = {"volcano.sh/cooldown-time": "10m"}
    read = read_job(JOBS.stored(with_meta(job(task()), labels=cooldown)))
    assert next(task_pods(read, read.spec.tasks[0], "g")).metadata.labels.items() >= cooldown.items()
