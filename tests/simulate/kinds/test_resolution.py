"""Tests described objects in dumps, and manifests that are applied over them."""

from __future__ import annotations

import json
from typing import Any

import pytest

from scheduler.simulate.controllers.ownership import Ownership
from scheduler.simulate.controllers.reconcile import controller_for
from scheduler.simulate.outcomes import workload_outcomes
from tests.simulate.kinds.samples import (
    CREATED,
    POD_COUNTS,
    dump_of,
    failures,
    names,
    parsed,
    read,
    running_pods,
    sample,
    stored,
    with_runtime,
    world_of,
)

CHANGED = "its pod template changes, and the replacement of its existing pods is not simulated"


def replaced(world: Any) -> list[str]:
    """Return the pods that would get a replacement."""
    owners = {name: world.index(Ownership).workload_of(pod) for (_, name), pod in world.pods.items()}
    return sorted(name for name, owner in owners.items() if owner and controller_for(world, owner).replaces_pods)


def child(api_version: str, kind: str, name: str, owner: dict[str, Any], spec: Any, **status: Any) -> dict[str, Any]:
    return stored({"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, "spec": spec}, owner, **status)


@pytest.mark.parametrize(("kind", "count"), POD_COUNTS.items())
@pytest.mark.parametrize("with_manifest", [False, True])
def test_a_running_object_gets_no_pods_but_replaces_its_own(kind: str, count: int, with_manifest: bool) -> None:
    world = world_of(dump_of(sample(kind)), [sample(kind)] if with_manifest else [])
    assert (names(world, new=True), world.findings) == ([], [])
    assert len(replaced(world)) == count
    assert sum(each.available for each in workload_outcomes(world)) == count


@pytest.mark.parametrize("kind", POD_COUNTS)
def test_a_missing_pod_is_created(kind: str) -> None:
    assert len(names(world_of(dump_of(sample(kind))[:-1]), new=True)) == 1


@pytest.mark.parametrize(
    ("kind", "status"),
    [
        ("JobSet", "conditions: [{type: Completed, status: 'True'}]"),
        ("PyTorchJob", "conditions: [{type: Failed, status: 'True'}]"),
        ("MPIJob", "conditions: [{type: Succeeded, status: 'True'}]"),
        ("TrainJob", "conditions: [{type: Complete, status: 'True'}]"),
        ("RayJob", "jobDeploymentStatus: Complete"),
        ("SparkApplication", "applicationState: {state: COMPLETED}"),
    ],
)
def test_a_finished_object_creates_and_replaces_nothing(kind: str, status: str) -> None:
    world = world_of(dump_of(sample(kind), **parsed(status))[:-1])
    assert (names(world, new=True), replaced(world), workload_outcomes(world)) == ([], [], [])


@pytest.mark.parametrize("kind", POD_COUNTS)
def test_a_deleting_object_creates_and_replaces_nothing(kind: str) -> None:
    dump = dump_of(sample(kind))[:-1]
    dump[0]["metadata"]["deletionTimestamp"] = CREATED
    world = world_of(dump)
    assert (names(world, new=True), replaced(world)) == ([], [])


@pytest.mark.parametrize("kind", ["PyTorchJob", "JobSet"])
def test_a_pod_that_succeeded_is_not_run_again(kind: str) -> None:
    dump = dump_of(sample(kind))
    dump[-1]["status"]["phase"] = "Succeeded"
    assert names(world_of(dump), new=True) == []


def test_a_spark_driver_is_replaced_only_with_a_restart_policy() -> None:
    world = world_of(dump_of(sample("SparkApplication", restartPolicy={"type": "Never"})))
    assert replaced(world) == ["x-exec-new-1", "x-exec-new-2"]


def test_a_dumped_job_keeps_its_own_progress() -> None:
    job_set = sample("JobSet")
    spec = job_set["spec"]["replicatedJobs"][0]["template"]["spec"]
    finished = child("batch/v1", "Job", "x-driver-0", job_set, spec, completionTime=CREATED)
    assert [name for name in names(world_of([stored(job_set), finished])) if "driver" in name] == []


def test_the_stateful_sets_of_a_leader_worker_set_do_not_count_twice() -> None:
    document = sample("LeaderWorkerSet")
    template = document["spec"]["leaderWorkerTemplate"]["workerTemplate"]
    leader = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "x-1"}}
    sets = [
        child("apps/v1", "StatefulSet", "x", document, {"replicas": 2, "template": template}),
        child("apps/v1", "StatefulSet", "x-1", leader, {"replicas": 2, "ordinals": {"start": 1}, "template": template}),
    ]
    world = world_of([*dump_of(document), *sets], [sample("LeaderWorkerSet", replicas=1)])
    assert names(world) == ["x-0", "x-0-1", "x-0-2"]
    assert sum(each.desired for each in workload_outcomes(world)) == 3


def test_a_rollout_owns_the_pods_of_all_its_replica_sets_and_keeps_a_canary() -> None:
    rollout = sample("Rollout")
    pods = running_pods([sample("Rollout", replicas=4)])
    pods[0]["metadata"]["ownerReferences"][0]["name"] = "x-canary"
    sets = [child("apps/v1", "ReplicaSet", name, rollout, rollout["spec"]) for name in ("x-new", "x-canary")]
    world = world_of([stored(rollout), *sets, *pods])
    assert (len(replaced(world)), names(world, new=True)) == (4, [])
    assert [each.workload for each in workload_outcomes(world)] == ["Rollout default/x"]


def test_a_ray_job_finds_its_cluster_and_passes_changes_on() -> None:
    job = sample("RayJob", submissionMode="HTTPMode")
    cluster = child("ray.io/v1", "RayCluster", "x-abcde", job, job["spec"]["rayClusterSpec"])
    pods = running_pods([cluster | {"metadata": {"name": "x-abcde"}}])
    dump = [cluster, stored(job), *pods]
    assert names(world_of(dump), new=True) == []
    job["spec"]["rayClusterSpec"]["workerGroupSpecs"][0]["replicas"] = 3
    assert names(world_of(dump, [job]), new=True) == ["x-abcde-small-worker-new-3"]
    assert names(world_of(dump, [sample("RayJob", submissionMode="HTTPMode", suspend=True)])) == []


def test_a_train_job_and_its_job_set_share_their_jobs() -> None:
    job = sample("TrainJob")
    spec = sample("ClusterTrainingRuntime")["spec"]["template"]["spec"]
    spec["replicatedJobs"][0]["template"]["spec"] |= {"parallelism": 3, "completions": 3}
    dump = [child("jobset.x-k8s.io/v1alpha2", "JobSet", "x", job, spec), *dump_of(job)]
    assert names(world_of(dump), new=True) == []
    assert len(names(world_of(dump, [sample("TrainJob", trainer={"numNodes": 5})]), new=True)) == 2


@pytest.mark.parametrize("kind", POD_COUNTS)
def test_a_changed_template_hides_pods(kind: str) -> None:
    manifest = json.loads(json.dumps(sample(kind)).replace('"app"}', '"new"}').replace('"image": "', '"image": "v2-'))
    if kind == "TrainJob":
        manifest["spec"]["trainer"]["image"] = "v2"
    world = world_of(dump_of(sample(kind)), [manifest])
    assert {each.partition(": ")[2] for each in failures(world)} == {CHANGED}
    assert names(world, new=True) == []


def test_pods_alone_show_whether_the_template_changes() -> None:
    pods, manifest = running_pods([sample("Rollout")]), sample("Rollout")
    assert failures(world_of(pods, [manifest])) == []
    manifest["spec"]["template"]["spec"]["nodeSelector"] = {"a": "b"}
    assert failures(world_of(pods, [manifest])) == [f"Rollout default/x: {CHANGED}"]


def test_an_operators_defaults_are_no_change_but_a_removed_toleration_is() -> None:
    dump = dump_of(sample("Rollout"))
    spec = dump[0]["spec"]["template"]["spec"]
    spec["containers"][0]["ports"] = [{"containerPort": 80}]
    assert failures(world_of(dump, [sample("Rollout")])) == []
    spec["tolerations"] = [{"operator": "Exists"}]
    assert failures(world_of(dump, [sample("Rollout")])) == [f"Rollout default/x: {CHANGED}"]


def test_a_changed_workload_ref_hides_pods() -> None:
    deployment = sample("Rollout", replicas=0) | {"apiVersion": "apps/v1", "kind": "Deployment"}
    rollout = sample("Rollout") | {"spec": {"workloadRef": {"kind": "Deployment", "name": "x"}}}
    dump = [stored(deployment), stored(rollout), *running_pods([deployment, rollout])]
    assert failures(world_of(dump, [deployment])) == []
    deployment["spec"]["template"]["spec"]["containers"][0]["env"] = [{"name": "A", "value": "b"}]
    assert failures(world_of(dump, [deployment])) == [f"Rollout default/x: {CHANGED}"]


def test_an_omitted_count_stays_unless_kubectl_applied_it() -> None:
    dump, manifest = dump_of(sample("Rollout")), sample("Rollout")
    del manifest["spec"]["replicas"]
    assert len(world_of(dump, [manifest]).pods) == 3
    applied = {"kubectl.kubernetes.io/last-applied-configuration": json.dumps(sample("Rollout"))}
    dump[0]["metadata"]["annotations"] = applied
    assert len(world_of(dump, [manifest]).pods) == 1


def test_a_removed_role_loses_its_pods() -> None:
    assert names(world_of(dump_of(sample("RayCluster")), [sample("RayCluster", workerGroupSpecs=[])])) == ["x-head"]


@pytest.mark.parametrize("kind", ["JobSet", "RayCluster", "SparkApplication"])
def test_a_manifest_suspends_and_resumes(kind: str) -> None:
    assert names(world_of(dump_of(sample(kind)), [sample(kind, suspend=True)])) == []
    world = world_of([stored(sample(kind, suspend=True))], [sample(kind, suspend=False)])
    assert (len(world.pods), failures(world)) == (POD_COUNTS[kind], [])


def test_a_cron_job_runs_once_if_it_is_new_or_changed() -> None:
    def jobs(*inputs: list[dict[str, Any]]) -> list[str]:
        return [item.metadata.name for item in read(*inputs).objects]  # type: ignore[attr-defined]

    dump = [stored(sample("CronJob"))]
    assert jobs([sample("CronJob")]) == jobs(dump, [sample("CronJob", schedule="@daily")]) == ["x-next"]
    assert jobs(dump) == jobs(dump, [sample("CronJob")]) == []
    assert [each.hides_pods for each in read([sample("CronJob")], kinds=[]).findings] == [False, True]


def test_the_baseline_has_the_dumped_object_and_not_the_new_one() -> None:
    node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1"}}
    change = [sample("TrainJob", trainer={"numNodes": 9}), sample("Rollout")]
    before = read([node, *map(stored, with_runtime(sample("TrainJob")))], change).baseline(has_change=False)
    assert [(each.title, each.replicas) for each in before.workloads.values()] == [("Job default/x-node-0", 3)]


def test_a_dump_after_its_manifest_is_reported_and_a_duplicate_refused() -> None:
    [finding] = read([sample("Rollout")], [stored(sample("Rollout"))]).findings
    assert "pass the dump first" in finding.message
    with pytest.raises(ValueError, match="default/x is defined twice"):
        read([sample("Rollout"), sample("Rollout")])


def test_one_more_object_expands_as_new_and_the_input_stays_as_read() -> None:
    manifests = read(dump_of(sample("TrainJob")))
    expansion = manifests.custom.expand(stored(sample("TrainJob")) | {"metadata": {"name": "y"}}, "copy")
    assert [(each.name, each.replicas, each.stored) for each in expansion.workloads] == [("y-node-0", 3, False)]
    assert manifests.as_read()[1] == []
    assert [value["kind"] for _, value in manifests.custom.documents()] == ["TrainJob", "ClusterTrainingRuntime"]


def test_a_pod_that_no_role_claims_is_reported() -> None:
    dump = dump_of(sample("PyTorchJob"))
    dump[-1]["metadata"]["labels"] = {}
    assert [each.message for each in read(dump).findings] == [
        "no role matches the labels of its pods x-worker-1, so they do not count as replicas"
    ]
