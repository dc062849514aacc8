"""Tests the PodGroups of described objects."""

from __future__ import annotations

from typing import Any

import pytest

from tests.simulate.kinds.samples import (
    description,
    dump_of,
    groups,
    names,
    read,
    sample,
    stored,
    trainer,
    world_of,
)

GROUP = "scheduling.k8s.io/group-name"


def torch(workers: int = 2, **policy: Any) -> dict[str, Any]:
    document = sample("PyTorchJob", runPolicy={"schedulingPolicy": policy})
    document["spec"]["pytorchReplicaSpecs"]["Worker"]["replicas"] = workers
    return document


def test_a_volcano_gang_has_all_pods_and_their_requests() -> None:
    world = world_of([torch(queue="ml")])
    assert groups(world)["x"]["spec"] == {"minMember": 3, "minResources": {"cpu": "3"}, "queue": "ml"}
    assert {(pod.metadata.annotations[GROUP], pod.spec.scheduler_name) for pod in world.pods.values()} == {
        ("x", "volcano")
    }


def test_a_coscheduling_gang_counts_the_requests_of_its_minimum() -> None:
    world = world_of([torch(minAvailable=2)])
    assert groups(world)["x"]["apiVersion"] == "scheduling.x-k8s.io/v1alpha1"
    assert groups(world)["x"]["spec"] == {"minMember": 2, "minResources": {"cpu": "2"}}
    assert {pod.metadata.labels["scheduling.x-k8s.io/pod-group"] for pod in world.pods.values()} == {"x"}


def test_a_kubernetes_gang_leaves_out_a_role() -> None:
    kind = description("""
        gangs: [{api: Kubernetes}]
        roles:
        - {name: a, template: spec.template, replicas: 2, labels: {role: a}}
        - {name: b, template: spec.template, labels: {role: b}, inGang: false}""")
    world = world_of([kind, trainer("template: POD")])
    assert groups(world)["x"]["spec"]["schedulingPolicy"] == {"gang": {"minCount": 2}}
    members = [name for (_, name), pod in world.pods.items() if pod.spec.scheduling_group]
    assert members == ["x-a-new-1", "x-a-new-2"]


def test_each_group_of_a_leader_worker_set_is_a_gang() -> None:
    document = sample("LeaderWorkerSet")
    document["spec"]["leaderWorkerTemplate"]["workerTemplate"]["spec"]["schedulerName"] = "volcano"
    world = world_of([document])
    assert {name: each["spec"]["minMember"] for name, each in groups(world).items()} == {"x-0": 3, "x-1": 3}
    assert world.pods["default", "x-1-2"].metadata.annotations[GROUP] == "x-1"
    assert list(
        groups(world_of([*dump_of(document), *groups(world).values()], [document | {"spec": {"replicas": 1}}]))
    ) == ["x-0"]


def test_a_template_that_names_a_group_keeps_it() -> None:
    document = torch(queue="ml")
    for role in document["spec"]["pytorchReplicaSpecs"].values():
        role["template"]["metadata"] = {"annotations": {GROUP: "mine"}}
    assert groups(world_of([document])) == {}


@pytest.mark.parametrize("name", ["other", ""])
def test_existing_pods_decide_the_name_and_whether_there_is_a_gang(name: str) -> None:
    dump = dump_of(torch(queue="ml"))[:2]
    dump[1]["metadata"]["annotations"] = {GROUP: name}
    world = world_of(dump)
    assert list(groups(world)) == ([name] if name else [])
    assert {pod.metadata.annotations.get(GROUP, "") for pod in world.pods.values()} == {name}


def test_a_dumped_group_changes_only_with_its_owner() -> None:
    group = stored(groups(world_of([torch(queue="ml")]))["x"], phase="Running")
    group["spec"]["minMember"] = 1
    dump = [*dump_of(torch(queue="ml")), group]
    assert groups(world_of(dump))["x"]["spec"]["minMember"] == 1
    world = world_of(dump, [torch(4, queue="ml")])
    assert (groups(world)["x"]["spec"]["minMember"], groups(world)["x"]["status"]) == (5, {"phase": "Running"})
    assert names(world, new=True) == ["x-worker-2", "x-worker-3"]


def test_a_gang_that_no_profile_reads_is_reported() -> None:
    assert [str(each) for each in read([torch(queue="ml")], kinds=[]).findings] == [
        "PyTorchJob default/x: its PodGroup (scheduling.volcano.sh/v1beta1) is not simulated; add --volcano-conf"
    ]


MODE, TIER = "volcano.sh/network-topology-mode", "volcano.sh/network-topology-highest-tier-allowed"


@pytest.mark.parametrize("kind", ["RayCluster", "RayJob"])
@pytest.mark.parametrize(
    ("labels", "topology"),
    [
        ({MODE: "hard", TIER: "2"}, {"mode": "hard", "highestTierAllowed": 2}),
        ({MODE: "soft"}, {"mode": "soft"}),
        ({"volcano.sh/queue-name": "ml", TIER: "2"}, None),
    ],
)
def test_ray_labels_set_the_network_topology(kind: str, labels: dict[str, str], topology: object) -> None:
    document = sample(kind)
    document["metadata"]["labels"] = labels
    world = world_of([document])
    assert groups(world)["ray-x-pg"]["spec"].get("networkTopology") == topology
    assert {pod.metadata.annotations[GROUP] for pod in world.pods.values()} == {"ray-x-pg"}
    assert any("ignores its highest allowed tier" in each.message for each in world.findings) == (topology is None)


@pytest.mark.parametrize(
    ("kind", "role"), [("RayCluster", "headgroup"), ("RayJob", "headgroup"), ("PyTorchJob", "master")]
)
def test_a_group_inherits_the_annotations_that_name_its_roles(kind: str, role: str) -> None:
    document = torch(queue="ml") if kind == "PyTorchJob" else sample(kind)
    inherited = {"volcano.sh/task-topology-affinity": role}
    document["metadata"] |= {"labels": {"volcano.sh/queue-name": "ml"}, "annotations": inherited | {"other": "x"}}
    world = world_of([document])
    assert [group["metadata"]["annotations"] for group in groups(world).values()] == [inherited]
    assert [pod.metadata.annotations["volcano.sh/task-spec"] for pod in world.pods.values()].count(role) == 1


@pytest.mark.parametrize("limit", [{"highestTierAllowed": 1}, {"highestTierName": "rack"}])
def test_a_train_job_needs_a_numeric_tier(limit: dict[str, Any]) -> None:
    runtime = sample("ClusterTrainingRuntime", podGroupPolicy={"volcano": {"networkTopology": limit}})
    world = world_of([runtime, sample("TrainJob")])
    assert groups(world)["x"]["spec"]["networkTopology"] == limit
    assert any(each.hides_pods for each in world.findings) == ("highestTierName" in limit)
