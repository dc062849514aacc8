"""Tests the built-in descriptions against what the operators create. docs/workload-kinds.md has the comparison."""

from __future__ import annotations

import asyncio
import hashlib
from typing import TYPE_CHECKING, Any

import pytest

from scheduler.api.objects import PersistentVolumeClaim, Pod
from scheduler.client.kinds import PODS
from tests.simulate.kinds.samples import groups, names, parsed, sample, stored, world_of
from tests.simulate.simulating import simulation

if TYPE_CHECKING:
    from scheduler.api.objects import Container

JOBSET = "jobset.sigs.k8s.io/"
LWS = "leaderworkerset.sigs.k8s.io/"
EXCLUSIVE = "alpha.jobset.sigs.k8s.io/exclusive-topology"


def nodes(count: int) -> list[dict[str, Any]]:
    """Return large nodes, each in its own rack."""
    status = {"allocatable": {"cpu": "64", "memory": "256Gi", "pods": "99", "nvidia.com/gpu": "8"}}
    return [
        {
            "apiVersion": "v1",
            "kind": "Node",
            "metadata": {"name": f"n{n}", "labels": {"rack": f"r{n}"}},
            "status": status,
        }
        for n in range(count)
    ]


def end_state(*documents: dict[str, Any], node_count: int = 3) -> dict[str, Pod]:
    """Simulate the documents and return all pods by name."""
    world = world_of([*nodes(node_count), *documents])
    made = simulation(*world.objects(), world=world)
    asyncio.run(made.run())
    return {pod.metadata.name: pod for pod in made.cluster.list(PODS)}


def with_metadata(document: dict[str, Any], **fields: Any) -> dict[str, Any]:
    return document | {"metadata": document["metadata"] | fields}


def requests(containers: tuple[Container, ...]) -> dict[str, dict[str, str]]:
    return {each.name: {name: str(value) for name, value in each.resources.requests.items()} for each in containers}


def sha1(text: str) -> str:
    return hashlib.sha1(text.encode(), usedforsecurity=False).hexdigest()


def test_jobset_pods_that_mount_a_claim_template_share_one_claim() -> None:
    spec = parsed("""
        volumeClaimPolicies:
        - templates:
          - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
        replicatedJobs:
        - {name: a, replicas: 2, template: {spec: {template: POD}}}
        - {name: b, template: {spec: {template: POD}}}""")
    container = spec["replicatedJobs"][0]["template"]["spec"]["template"]["spec"]["containers"][0]
    container["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]
    world = world_of([sample("JobSet", **spec)])
    claims = {
        pod.metadata.labels["job-name"]: [each.persistent_volume_claim.claim_name for each in pod.spec.volumes]  # type: ignore[union-attr]
        for pod in world.pods.values()
    }
    assert claims == {"x-a-0": ["data-x"], "x-a-1": ["data-x"], "x-b-0": []}
    assert list(world.of(PersistentVolumeClaim)) == [("default", "data-x")]


@pytest.mark.parametrize(("priority", "is_placed"), [("0", False), ("5", True)])
def test_a_running_exclusive_job_keeps_out_jobsets_of_its_priority(priority: str, is_placed: bool) -> None:
    selector = parsed(f"""
        - {{key: {JOBSET}job-key, operator: Exists}}
        - {{key: {JOBSET}job-key, operator: NotIn, values: [own]}}
        - {{key: {JOBSET}priority, operator: In, values: ['{priority}']}}""")
    term = {"topologyKey": "rack", "namespaceSelector": {}, "labelSelector": {"matchExpressions": selector}}
    leader = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "leader"}} | parsed("POD")
    leader["spec"]["nodeName"] = "n0"
    leader["spec"]["affinity"] = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    pods = end_state(leader, sample("JobSet"), node_count=1)
    assert [bool(pod.spec.node_name) for name, pod in pods.items() if name != "leader"] == [is_placed] * 5


def test_the_node_selector_strategy_sends_each_job_to_its_labelled_nodes() -> None:
    annotations = {EXCLUSIVE: "rack", "alpha.jobset.sigs.k8s.io/node-selector": "true"}
    pod = end_state(with_metadata(sample("JobSet"), annotations=annotations))["x-driver-0-new-1"]
    assert pod.metadata.labels[f"{JOBSET}job-key"] == sha1("default/x-driver-0")
    assert pod.spec.node_selector == {"alpha.jobset.sigs.k8s.io/namespaced-job": "default_x-driver-0"}
    assert "alpha.jobset.sigs.k8s.io/no-schedule" in [each.key for each in pod.spec.tolerations]
    assert pod.spec.affinity is None


@pytest.mark.parametrize(
    ("size", "policy", "subgroups"),
    [
        (4, {"subGroupSize": 2}, ["0", "0", "1", "1"]),
        (5, {"subGroupSize": 2}, ["0", "0", "0", "1", "1"]),
        (5, {"subGroupSize": 2, "subGroupPolicyType": "LeaderExcluded"}, [None, "0", "0", "1", "1"]),
        (3, {"subGroupSize": 1}, ["0", "1", "2"]),
    ],
)
def test_each_subgroup_gets_its_own_domain(size: int, policy: dict[str, Any], subgroups: list[str | None]) -> None:
    document = sample("LeaderWorkerSet", replicas=1)
    document["spec"]["leaderWorkerTemplate"] |= {"size": size, "subGroupPolicy": policy}
    found = end_state(with_metadata(document, annotations={f"{LWS}subgroup-exclusive-topology": "rack"}))
    pods = [found.pop(name) for name in ["x-0", *(f"x-0-{index}" for index in range(1, size))]]
    assert not found
    assert [pod.metadata.labels.get(f"{LWS}subgroup-index") for pod in pods] == subgroups
    assert pods[-1].metadata.labels[f"{LWS}subgroup-key"] == sha1(f"x-0/{subgroups[-1]}")
    domains = {(index, pod.spec.node_name) for index, pod in zip(subgroups, pods, strict=True) if index}
    assert len(domains) == len({node for _, node in domains if node}) == len(set(subgroups) - {None})


def test_a_leader_that_starts_alone_reserves_resources_for_its_whole_group() -> None:
    document = sample("LeaderWorkerSet", replicas=1, startupPolicy="LeaderReady")
    document["spec"]["leaderWorkerTemplate"]["workerTemplate"]["spec"]["schedulerName"] = "volcano"
    assert groups(world_of([document]))["x-0"]["spec"] == {"minMember": 1, "minResources": {"cpu": "3"}}


@pytest.mark.parametrize(
    ("group", "pods"),
    [
        ({}, 0),
        ({"replicas": 1, "minReplicas": 2}, 2),
        ({"replicas": 5, "maxReplicas": 1}, 1),
        ({"replicas": 2, "numOfHosts": 2}, 4),
        ({"replicas": 2, "suspend": True}, 0),
    ],
)
def test_the_size_of_a_ray_worker_group(group: dict[str, Any], pods: int) -> None:
    document = sample("RayCluster", workerGroupSpecs=[{"groupName": "w", "template": parsed("POD")} | group])
    assert len(end_state(document)) == 1 + pods


def test_ray_adds_an_autoscaler_to_the_head_and_an_init_container_to_workers() -> None:
    pods = end_state(sample("RayCluster", enableInTreeAutoscaling=True))
    assert requests(pods["x-head"].spec.containers)["autoscaler"] == {"cpu": "500m", "memory": "512Mi"}
    worker = pods["x-small-worker-new-1"]
    assert requests(worker.spec.init_containers) == {"wait-gcs-ready": {"cpu": "200m", "memory": "256Mi"}}


@pytest.mark.parametrize("kind", ["RayCluster", "PyTorchJob"])
def test_the_operators_port_allows_one_pod_on_each_hosts_network(kind: str) -> None:
    template = {"spec": {"hostNetwork": True, "containers": [{"name": "pytorch", "image": "app"}]}}
    role = {"replicas": 2, "template": template}
    ray = {"headGroupSpec": {"template": template}, "workerGroupSpecs": [role | {"groupName": "w"}]}
    torch = {"pytorchReplicaSpecs": {"Master": {"template": template}, "Worker": role}}
    pods = end_state(sample(kind, **(ray if kind == "RayCluster" else torch)), node_count=2)
    assert sorted(pod.spec.node_name for pod in pods.values()) == ["", "n0", "n1"]


def test_a_ray_cluster_for_yunikorn_gets_no_coscheduling_gang() -> None:
    labels = {"ray.io/gang-scheduling-enabled": "true", "yunikorn.apache.org/queue": "root.ml"}
    world = world_of([with_metadata(sample("RayCluster"), labels=labels)])
    assert not groups(world)
    assert "the gang that YuniKorn forms is not simulated" in [each.message for each in world.findings]


def test_a_ray_job_in_sidecar_mode_submits_from_its_head() -> None:
    pods = end_state(sample("RayJob", submissionMode="SidecarMode"))
    assert len(pods) == 3
    assert requests(pods["x-head"].spec.containers)["ray-job-submitter"] == {"cpu": "500m", "memory": "200Mi"}


def test_a_ray_jobs_submitter_joins_the_gang_but_not_its_minimum() -> None:
    world = world_of([with_metadata(sample("RayJob"), labels={"volcano.sh/queue-name": "ml"})])
    assert [pod.metadata.annotations["scheduling.k8s.io/group-name"] for pod in world.pods.values()] == ["ray-x-pg"] * 4
    assert groups(world)["ray-x-pg"]["spec"]["minMember"] == 3


@pytest.mark.parametrize(("minimum", "is_reported"), [({}, True), ({"minAvailable": 2}, False)])
def test_a_launcher_that_waits_for_its_own_gang_is_reported(minimum: dict[str, int], is_reported: bool) -> None:
    policy = {"schedulingPolicy": {"queue": "ml"} | minimum}
    world = world_of([sample("MPIJob", launcherCreationPolicy="WaitForWorkersReady", runPolicy=policy)])
    assert any(each.hides_pods and "waits for the launcher" in each.message for each in world.findings) == is_reported


def runtime_patch(pod_spec: dict[str, Any] | None = None, **metadata: Any) -> dict[str, Any]:
    job = {"name": "node", "template": {"spec": {"template": {"spec": pod_spec or {}}}}}
    template = {"metadata": metadata, "spec": {"replicatedJobs": [job]}}
    return {"manager": "example.com/patcher", "trainingRuntimeSpec": {"template": template}}


def test_a_runtime_patch_merges_the_node_selector_and_replaces_the_tolerations() -> None:
    runtime = sample("ClusterTrainingRuntime")
    template = runtime["spec"]["template"]["spec"]["replicatedJobs"][0]["template"]["spec"]["template"]
    template["spec"] |= {"nodeSelector": {"a": "1"}, "tolerations": [{"key": "old", "operator": "Exists"}]}
    patch = runtime_patch({"nodeSelector": {"b": "2"}, "tolerations": [{"key": "new", "operator": "Exists"}]})
    pod = end_state(runtime, sample("TrainJob", runtimePatches=[patch]))["x-node-0-new-1"]
    assert pod.spec.node_selector == {"a": "1", "b": "2"}
    assert {each.key for each in pod.spec.tolerations} & {"old", "new"} == {"new"}


def test_the_last_runtime_patch_sets_the_queue_and_the_exclusive_topology() -> None:
    patches = [
        runtime_patch(annotations={"scheduling.volcano.sh/queue-name": queue, EXCLUSIVE: "rack"}) for queue in "ab"
    ]
    job = sample("TrainJob", runtimePatches=patches)
    pods = end_state(sample("ClusterTrainingRuntime"), job)
    assert len({pod.spec.node_name for pod in pods.values()} - {""}) == 1
    gang = sample("ClusterTrainingRuntime", podGroupPolicy={"volcano": {}})
    assert groups(world_of([gang, job]))["x"]["spec"]["queue"] == "b"


@pytest.mark.parametrize(("as_node", "cpus"), [(False, ["4", "1", "1", "1"]), (True, ["4", "4", "4"])])
def test_an_mpi_launcher_can_count_as_a_node(as_node: bool, cpus: list[str]) -> None:
    runtime = sample("ClusterTrainingRuntime", mlPolicy={"mpi": {"runLauncherAsNode": as_node}})
    jobs = runtime["spec"]["template"]["spec"]["replicatedJobs"]
    jobs[0]["name"] = "launcher"
    jobs.append(parsed("{name: node, template: {spec: {template: POD}}}"))
    job = sample("TrainJob", trainer={"numNodes": 3, "resourcesPerNode": {"requests": {"cpu": "4"}}})
    pods = end_state(runtime, job)
    assert [requests(pods[name].spec.containers)["node"]["cpu"] for name in sorted(pods)] == cpus


def spark(**fields: Any) -> tuple[Pod, list[Pod]]:
    """Return the driver and the executors of an application."""
    pods = end_state(sample("SparkApplication", **{"driver": {}, "executor": {}} | fields))
    return pods.pop("x-driver"), list(pods.values())


def test_spark_reads_its_pods_from_spark_conf() -> None:
    driver, executors = spark(
        sparkConf={
            "spark.driver.memory": "6g",
            "spark.driver.memoryOverheadFactor": "0.25",
            "spark.kubernetes.driver.request.cores": "250m",
            "spark.executor.instances": "3",
            "spark.executor.cores": "3",
            "spark.executor.memory": "8g",
            "spark.executor.memoryOverhead": "2g",
            "spark.executor.resource.gpu.amount": "2",
            "spark.executor.resource.gpu.vendor": "nvidia.com",
            "spark.kubernetes.executor.node.selector.rack": "r2",
        }
    )
    assert requests(driver.spec.containers) == {"spark-kubernetes-driver": {"cpu": "250m", "memory": "7680Mi"}}
    assert driver.metadata.labels["spark-app-name"] == "x"
    assert [pod.spec.node_name for pod in executors] == ["n2"] * 3
    assert requests(executors[0].spec.containers) == {
        "spark-kubernetes-executor": {"cpu": "3", "memory": "10Gi", "nvidia.com/gpu": "2"}
    }


@pytest.mark.parametrize(
    ("fields", "count"),
    [
        ({}, 1),
        ({"dynamicAllocation": {"enabled": True, "initialExecutors": 3, "minExecutors": 2}}, 3),
        ({"sparkConf": {"spark.dynamicAllocation.enabled": "true", "spark.dynamicAllocation.minExecutors": "2"}}, 2),
    ],
)
def test_the_number_of_executors_that_spark_starts_with(fields: dict[str, Any], count: int) -> None:
    assert len(spark(**fields)[1]) == count


@pytest.mark.parametrize(("condition", "pods"), [("Paused", 0), ("InvalidSpec", 0), ("Progressing", 3)])
def test_a_rollout_that_is_held_from_the_start_has_no_pods(condition: str, pods: int) -> None:
    dump = [stored(sample("Rollout"), conditions=[{"type": condition, "status": "True"}])]
    assert len(names(world_of(dump))) == pods
