"""Tests the pods of new objects of the built-in kinds, and the reports on objects that cannot be expanded."""

from __future__ import annotations

import pytest

from scheduler.assembly.errors import ManifestError
from scheduler.simulate.outcomes import workload_outcomes
from scheduler.simulate.world import ChangeError
from tests.simulate.kinds.samples import (
    POD_COUNTS,
    failures,
    names,
    parsed,
    read,
    sample,
    stored,
    with_runtime,
    world_of,
)


@pytest.mark.parametrize(("kind", "count"), POD_COUNTS.items())
def test_each_kind_gets_its_pods_without_findings(kind: str, count: int) -> None:
    manifests = read(with_runtime(sample(kind)))
    assert (manifests.findings, +manifests.skipped) == ([], {})
    world = world_of(with_runtime(sample(kind)))
    assert (len(world.pods), world.findings) == (count, [])
    assert sum(each.desired for each in workload_outcomes(world)) == count


@pytest.mark.parametrize(
    ("kind", "expected"),
    [
        ("LeaderWorkerSet", ["x-0", "x-0-1", "x-0-2", "x-1", "x-1-1", "x-1-2"]),
        ("PyTorchJob", ["x-master-0", "x-worker-0", "x-worker-1"]),
        ("MPIJob", ["x-launcher-new-1", "x-worker-0", "x-worker-1"]),
        ("SparkApplication", ["x-driver", "x-exec-new-1", "x-exec-new-2"]),
    ],
)
def test_pods_have_the_operators_names(kind: str, expected: list[str]) -> None:
    assert names(world_of([sample(kind)])) == expected


def test_numbered_pods_get_their_index_label_and_claims() -> None:
    document = sample("LeaderWorkerSet")
    document["spec"]["leaderWorkerTemplate"]["volumeClaimTemplates"] = parsed(
        "[{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]"
    )
    world = world_of([document])
    pod = world.pods["default", "x-1-2"]
    assert pod.metadata.labels["leaderworkerset.sigs.k8s.io/worker-index"] == "2"
    assert [each.persistent_volume_claim.claim_name for each in pod.spec.volumes if each.persistent_volume_claim] == [
        "data-x-1-2"
    ]
    assert sum(type(item).__name__ == "PersistentVolumeClaim" for item in world.objects()) == 6


@pytest.mark.parametrize(
    ("language", "executor", "memory"),
    [
        ("Scala", {"memory": "512m"}, "896Mi"),
        ("Scala", {"memory": "8g"}, "9011Mi"),
        ("Python", {"memory": "1g"}, "1433Mi"),
        ("Python", {"memory": "1g", "memoryOverhead": "100"}, "1124Mi"),
    ],
)
def test_spark_adds_the_memory_overhead(language: str, executor: dict[str, str], memory: str) -> None:
    world = world_of([sample("SparkApplication", type=language, executor=executor | {"cores": 3})])
    assert world.pods["default", "x-exec"].spec.containers[0].resources.requests == {"cpu": "3", "memory": memory}


def test_a_train_job_overrides_its_runtime_which_may_come_first_or_last() -> None:
    job = sample("TrainJob", trainer={"numNodes": 2, "resourcesPerNode": {"requests": {"cpu": "5"}}})
    for inputs in ([[job], [sample("ClusterTrainingRuntime")]], [[sample("ClusterTrainingRuntime")], [job]]):
        pods = world_of(*inputs).pods.values()
        assert [pod.spec.containers[0].resources.requests for pod in pods] == [{"cpu": "5"}] * 2


def test_a_namespaced_runtime_serves_only_its_namespace() -> None:
    job = sample("TrainJob", runtimeRef={"name": "x", "kind": "TrainingRuntime"})
    runtime = sample("ClusterTrainingRuntime") | {"kind": "TrainingRuntime"}
    assert len(world_of([job, runtime]).pods) == 3
    world = world_of([job, runtime | {"metadata": {"name": "x", "namespace": "other"}}])
    assert failures(world) == [
        "TrainJob default/x: its pods are not simulated, because the input lacks its TrainingRuntime x"
    ]


def test_a_rollout_takes_the_template_of_its_workload_ref() -> None:
    spec = sample("Rollout")["spec"]
    deployment = {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "d"},
        "spec": spec | {"replicas": 1},
    }
    rollout = sample("Rollout") | {"spec": {"replicas": 2, "workloadRef": {"kind": "Deployment", "name": "d"}}}
    world = world_of([rollout, deployment])
    assert {each.workload: each.desired for each in workload_outcomes(world)} == {
        "Deployment default/d": 1,
        "Rollout default/x": 2,
    }
    assert (len(world.pods), world.findings) == (3, [])


@pytest.mark.parametrize("kind", ["JobSet", "RayCluster", "RayJob", "TrainJob", "SparkApplication", "CronJob"])
def test_a_suspended_object_has_no_pods_and_a_note(kind: str) -> None:
    world = world_of(with_runtime(sample(kind, suspend=True)))
    assert not world.pods
    assert [each.message for each in world.findings] == ["it is suspended, so it starts no pods"]


def test_an_unknown_version_hides_pods_unless_it_is_dumped() -> None:
    document = sample("RayCluster") | {"apiVersion": "ray.io/v9"}
    [finding] = read([document]).findings
    assert finding.hides_pods
    assert "ray.io/v9 is not described" in finding.message
    assert [each.hides_pods for each in read([stored(document)]).findings] == [False]


@pytest.mark.parametrize(
    ("spec", "message"),
    [
        ("{headGroupSpec: {}}", "spec.headGroupSpec.template: expected the pod template of head, got nothing"),
        ("{headGroupSpec: 3}", "spec.headGroupSpec: expected a map, got 3"),
        ("{headGroupSpec: {template: {spec: {}}}}", "role head: template.spec.containers: a pod needs at least one"),
        ("{headGroupSpec: {template: {spec: {containers: 1}}}}", "role head: template.spec.containers: Expected"),
        ("{workerGroupSpecs: x}", "spec.workerGroupSpecs: expected a list or a map, got 'x'"),
        ("{workerGroupSpecs: [{template: POD}]}", "item.groupName: expected a string or a number, got nothing"),
        ("{workerGroupSpecs: [&a {groupName: a, template: POD}, *a]}", "two of its roles are named x:a"),
    ],
)
def test_an_invalid_manifest_is_an_error_and_an_invalid_dump_a_finding(spec: str, message: str) -> None:
    document = sample("RayCluster", **parsed(spec))
    with pytest.raises(ManifestError, match=f"^input-0: RayCluster default/x: {message}"):
        read([document])
    assert message in read([stored(document)]).findings[0].message


@pytest.mark.parametrize("replicas", [-1, "3", 1.5, True, 2**31])
def test_a_count_must_be_a_whole_number(replicas: object) -> None:
    with pytest.raises(ManifestError, match=r"spec\.replicas: expected a whole number"):
        read([sample("Rollout", replicas=replicas)])


def test_limits_apply_before_anything_is_built() -> None:
    with pytest.raises(ManifestError, match="2,000,000,000 roles exceed the limit"):
        read([sample("LeaderWorkerSet", replicas=2_000_000_000)])
    document = sample("PyTorchJob")
    document["spec"]["pytorchReplicaSpecs"]["Worker"]["replicas"] = 2_000_000_000
    with pytest.raises(ChangeError, match="2,000,000,000 replicas exceed the limit"):
        world_of([document])


def test_the_templates_of_all_roles_have_a_size_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("scheduler.simulate.kinds.resolution.MAX_TEMPLATE_BYTES", 10_000)
    assert read([sample("LeaderWorkerSet")]).workloads
    with pytest.raises(ManifestError, match="bytes of pod templates in total exceed the limit of 10,000"):
        read([sample("LeaderWorkerSet", replicas=100)])


def test_a_misspelt_template_field_is_reported() -> None:
    document = sample("PyTorchJob")
    document["spec"]["pytorchReplicaSpecs"]["Worker"]["template"]["spec"]["nodeSelecter"] = {"a": "b"}
    [finding] = read([document]).findings
    assert "unknown field spec.nodeSelecter is ignored" in finding.message


def test_fields_that_are_not_modelled_are_reported() -> None:
    [finding] = read([sample("RayCluster", enableInTreeAutoscaling=True)]).findings
    assert finding.message.startswith("autoscaling is not simulated")


def test_kueue_sees_described_objects() -> None:
    document = sample("JobSet", suspend=True)
    document["metadata"]["labels"] = {"kueue.x-k8s.io/queue-name": "team"}
    assert ["Kueue holds it" in each for each in failures(world_of([document]))] == [True]
