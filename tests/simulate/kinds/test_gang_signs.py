"""Each sign in the gang table of docs/workload-kinds.md gives the PodGroup that the table names."""

import pytest

from tests.simulate.kinds.samples import POD_COUNTS, groups, sample, with_runtime, world_of

VOLCANO, COSCHEDULING = "scheduling.volcano.sh/v1beta1", "scheduling.x-k8s.io/v1alpha1"


def with_scheduler(value, name):
    if isinstance(value, list):
        return [with_scheduler(item, name) for item in value]
    if not isinstance(value, dict):
        return value
    added = {"schedulerName": name} if "containers" in value else {}
    return {key: with_scheduler(item, name) for key, item in value.items()} | added


def scheduled_by(kind, name):
    return [with_scheduler(sample(kind), name)]


def labelled(kind, key, value):
    return [sample(kind) | {"metadata": {"name": "x", "labels": {key: value}}}]


def train_job(**policy):
    return [sample("TrainJob"), sample("ClusterTrainingRuntime", podGroupPolicy=policy)]


RAY, KUBEFLOW = ("RayCluster", "RayJob"), ("PyTorchJob", "MPIJob")
SIGNS = [
    *((scheduled_by(kind, "volcano"), VOLCANO) for kind in ("LeaderWorkerSet", *RAY, *KUBEFLOW)),
    *((labelled(kind, "ray.io/scheduler-name", "volcano"), VOLCANO) for kind in RAY),
    *((labelled(kind, "volcano.sh/queue-name", "ml"), VOLCANO) for kind in RAY),
    *((labelled(kind, "ray.io/gang-scheduling-enabled", "true"), COSCHEDULING) for kind in RAY),
    *(([sample(kind, runPolicy={"schedulingPolicy": {"queue": "ml"}})], VOLCANO) for kind in KUBEFLOW),
    *(([sample(kind, runPolicy={"schedulingPolicy": {"minAvailable": 2}})], COSCHEDULING) for kind in KUBEFLOW),
    *((scheduled_by(kind, "scheduler-plugins-scheduler"), COSCHEDULING) for kind in KUBEFLOW),
    (train_job(volcano={}), VOLCANO),
    (train_job(coscheduling={}), COSCHEDULING),
    ([sample("SparkApplication", batchScheduler="volcano")], VOLCANO),
    ([sample("SparkApplication", batchScheduler="kube-scheduler")], COSCHEDULING),
    ([sample("SparkApplication", batchScheduler="scheduler-plugins-scheduler")], COSCHEDULING),
]


@pytest.mark.parametrize(("documents", "api"), SIGNS, ids=lambda v: v if isinstance(v, str) else v[0]["kind"])
def test_a_sign_gives_its_pod_group(documents, api):
    assert {group["apiVersion"] for group in groups(world_of(documents)).values()} == {api}


@pytest.mark.parametrize("kind", POD_COUNTS)
def test_an_object_without_a_sign_has_no_pod_group(kind):
    assert groups(world_of(with_runtime(sample(kind)))) == {}
