"""When the pods of a Volcano Job are created."""

from __future__ import annotations

import pytest

from scheduler.assembly.errors import ManifestError
from tests.simulate.volcano.gangs import (
    Json,
    group,
    groups,
    job,
    manifest,
    pod,
    queue,
    simulated,
    statuses,
    task,
    with_meta,
)


@pytest.mark.parametrize(("cpu", "status", "phase"), [(2, "Scheduled", "Running"), (1, "NotCreated", "Pending")])
def test_pods_exist_only_once_the_group_is_inqueue(cpu: int, status: str, phase: str) -> None:
    result = simulated(queue("q", capability={"cpu": cpu}), job(task("t", 2), queue="q"))
    assert statuses(result) == {"j-t-0": status, "j-t-1": status}
    assert groups(result)["j"].phase == phase


@pytest.mark.parametrize(
    ("queues", "message"),
    [
        ([], "does not exist"),
        ([queue("q") | {"status": {"state": "Closed"}}], "is Closed"),
        ([queue("q"), queue("c", parent="q")], "is not a leaf"),
    ],
)
def test_a_rejected_job_affects_nothing_else(queues: list[Json], message: str) -> None:
    result = simulated(*queues, job(task(), queue="q"), pod("other"))
    assert statuses(result) == {"other": "Scheduled", "j-t-0": "NotCreated"}
    assert f"queue q {message}" in result["default/j-t-0"].message


@pytest.mark.parametrize(("iteration", "status"), [("any", "Scheduled"), ("all", "NotCreated")])
def test_depends_on(iteration: str, status: str) -> None:
    last = task("c", dependsOn={"name": ["a", "b"], "iteration": iteration})
    result = simulated(job(task("a"), task("b", cpu=9), last, minAvailable=1))
    assert statuses(result) == {"j-a-0": "Scheduled", "j-b-0": "Unschedulable", "j-c-0": status}


def test_an_existing_group_and_pods_are_reused() -> None:
    result = simulated(with_meta(job(task("t", 2)), uid="u"), group("j-u", 2), pod("j-t-0", "j-u", nodeName="n"))
    assert statuses(result) == {"j-t-1": "Scheduled"}
    assert {name: each.placed for name, each in groups(result).items()} == {"j-u": 2}


def test_a_missing_priority_class_names_the_job() -> None:
    with pytest.raises(ManifestError, match=r"Job default/j: .*no PriorityClass with name absent"):
        simulated(job(task(), priorityClassName="absent"))


def test_a_gang_shares_a_claim_that_is_provisioned_for_it() -> None:
    storage = manifest(
        "storage.k8s.io/v1", "StorageClass", "s", provisioner="p", volumeBindingMode="WaitForFirstConsumer"
    )
    claim = {"storageClassName": "s", "accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1Gi"}}}
    result = simulated(storage, job(task("t", 2), volumes=[{"volumeClaim": claim}]))
    assert statuses(result) == {"j-t-0": "Scheduled", "j-t-1": "Scheduled"}


def test_a_finished_job_gets_no_pods() -> None:
    assert simulated(job(task()) | {"status": {"state": {"phase": "Completed"}}}) == {}


def core(kind: str, **spec: object) -> Json:
    return {"apiVersion": "v1", "kind": kind, "metadata": {"name": "x"}, "spec": spec}


def test_a_quota_limits_the_pods_of_a_job() -> None:
    result = simulated(core("ResourceQuota", hard={"pods": 1}), job(task("t", 2), minAvailable=1))
    assert statuses(result) == {"j-t-0": "Scheduled", "j-t-1": "NotCreated"}
    assert "exceeded quota: x" in result["default/j-t-1"].message


def test_the_pods_of_a_job_get_limit_range_defaults() -> None:
    huge = core("LimitRange", limits=[{"type": "Container", "default": {"memory": "1Pi"}}])
    assert statuses(simulated(huge, job(task()))) == {"j-t-0": "Unschedulable"}


def test_assumptions_about_the_pods_of_a_job_are_reported() -> None:
    metadata = {"name": "default", "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}
    result = simulated(core("Namespace") | {"metadata": metadata}, job(task()))
    assert [finding.subject for finding in result.findings] == ["Namespace default"]
