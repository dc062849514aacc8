"""Tests `--scale` on objects of described kinds."""

from __future__ import annotations

import pytest

from scheduler.simulate.whatif.parse import parse_scale
from scheduler.simulate.world import ChangeError
from tests.simulate.kinds.samples import dump_of, failures, groups, names, sample, with_runtime, world_of


@pytest.mark.parametrize("is_dumped", [False, True])
@pytest.mark.parametrize(
    ("kind", "flag", "pods"),
    [
        ("JobSet", "jobset/x:workers=3", 7),
        ("JobSet", "jobset/x:workers=1", 3),
        ("LeaderWorkerSet", "lws/x=3", 9),
        ("LeaderWorkerSet", "lws/x=0", 0),
        ("LeaderWorkerSet", "lws/x:size=2", 4),
        ("RayCluster", "raycluster/default/x:hosts=3", 9),
        ("RayCluster", "raycluster/x:small=99", 9),
        ("RayJob", "rayjob/x=4", 6),
        ("PyTorchJob", "pytorchjob/x=1", 2),
        ("MPIJob", "mpijobs.kubeflow.org/x:Worker=5", 6),
        ("TrainJob", "trainjob/x=5", 5),
        ("SparkApplication", "sparkapp/x=5", 6),
        ("Rollout", "ro/x=1", 1),
    ],
)
def test_scales_each_kind(kind: str, flag: str, pods: int, is_dumped: bool) -> None:
    world = world_of(dump_of(sample(kind)) if is_dumped else with_runtime(sample(kind)))
    parse_scale(flag).apply(world)
    assert (len(world.pods), failures(world)) == (pods, [])


def test_scaling_back_restores_the_pods_and_the_gang() -> None:
    world = world_of(dump_of(sample("PyTorchJob", runPolicy={"schedulingPolicy": {"queue": "ml"}})))
    assert (
        parse_scale("pytorchjob/x=4").apply(world) == "scaled PyTorchJob default/x:worker to 4, from 3 to 5 pods in all"
    )
    assert groups(world)["x"]["spec"]["minMember"] == 5
    parse_scale("pytorchjob/x=2").apply(world)
    assert (names(world), groups(world)["x"]["spec"]["minMember"]) == (["x-master-0", "x-worker-0", "x-worker-1"], 3)


def test_roles_that_share_a_yaml_anchor_scale_separately() -> None:
    document = sample("PyTorchJob")
    specs = document["spec"]["pytorchReplicaSpecs"]
    specs["Worker"] = specs["Master"]
    world = world_of([document])
    parse_scale("pytorchjob/x=2").apply(world)
    assert names(world) == ["x-master-0", "x-worker-0", "x-worker-1"]


@pytest.mark.parametrize(
    ("kind", "flag", "message"),
    [
        ("CronJob", "cronjob.batch.volcano.sh/x=1", "has no replica count to scale"),
        ("CronJob", "cronjob/x=1", "'cronjob' cannot be scaled"),
        ("RayCluster", "raycluster/x=1", "has the roles small, hosts; name one, as in x:small=N"),
        ("RayCluster", "raycluster/x:smal=1", "has no role smal to scale; did you mean small"),
        ("RayCluster", "raycluster/y=1", "there is no RayCluster y"),
        ("RayCluster", "rayclustr/x=1", "did you mean raycluster"),
        ("TrainJob", "trainjob/x=1", "the input lacks its ClusterTrainingRuntime x"),
        ("Rollout", "rollout/x=999999", "999,999 replicas exceed the limit"),
        ("LeaderWorkerSet", "lws/x=999999", "999,999 roles exceed the limit"),
    ],
)
def test_a_refused_change_says_why_and_changes_nothing(kind: str, flag: str, message: str) -> None:
    world = world_of([sample(kind)])
    before = names(world), list(world.workloads)
    with pytest.raises(ChangeError, match=message):
        parse_scale(flag).apply(world)
    assert (names(world), world.workloads) == before
