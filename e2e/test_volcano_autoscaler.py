"""Berth beside a stand-in for Karpenter and Cluster Autoscaler, under the chart's roles."""

import itertools
from contextlib import contextmanager

import pytest
import yaml

from e2e.autoscaler import POOL, Pool, state_of
from e2e.berth import Berth, configuration, pod
from e2e.chart import CHART, ROOT
from e2e.controlplane import ControlPlane
from e2e.volcano import CRDS, DEFAULT_CONF, QUEUES, Workloads, eventually, grant_roles, install_crds, write_conf
from scheduler.api.volcano import API_VERSION, GROUP_NAME, QUEUE_GATE

ASKS, QUOTA = "Unschedulable", "QuotaExceeded"
NUMBERS = itertools.count()


@pytest.fixture(scope="module")
def cluster(helm):
    with ControlPlane() as cluster:
        grant_roles(cluster, helm, "--set=schedulerPlugins.extra={CapacityScheduling}")
        install_crds(cluster, CRDS)
        install_crds(cluster, CHART / "scheduler-plugins" / "crds.yaml")
        cluster.add_nodes(1, prefix="system", cpu="1")
        yield cluster


@contextmanager
def running(cluster, *flags):
    profiles = yaml.safe_load((ROOT / "docs/examples/elastic-quotas/config.yaml").read_text())["profiles"]
    config = configuration(profiles=profiles, podMaxBackoffSeconds=1)
    with Berth(cluster, f"--volcano-conf={write_conf(cluster, DEFAULT_CONF)}", *flags, config=config) as berth:
        yield
        assert "forbidden" not in berth.log
        assert "Traceback" not in berth.log


@pytest.fixture
def work(cluster):
    work = Workloads(cluster, cluster.create_namespace(f"scaled-{next(NUMBERS)}"))
    yield work
    work.api.delete(work.pods, grace=0)
    work.api.delete(work.groups)


@pytest.fixture
def pool(cluster, work):
    pool = Pool(cluster, work.namespace)
    yield pool
    for node in pool.nodes():
        cluster.api.delete(f"/api/v1/nodes/{node['metadata']['name']}")


def wait_for(pool, *states):
    eventually(f"the pods are {states}", lambda: pool.states() == sorted(states))


def scale_until(pool, *states):
    eventually(f"the pods are {states}", lambda: pool.scan() or pool.states() == sorted(states))


def limited_queue(work, cpu):
    queue = {"apiVersion": API_VERSION, "kind": "Queue", "metadata": {"name": work.namespace}}
    work.api.create({**queue, "spec": {"capability": {"cpu": cpu}}})
    work.wait_for_status(f"{QUEUES}/{work.namespace}", state="Open")
    return work.namespace


def half_fitting_gang(work, pool):
    for _ in range(2):
        pool.add_node()
    work.group("gang", 4)
    work.members("gang", 4, nodeSelector={POOL: pool.name})
    eventually("two members fit", lambda: str(pool.pods()).count("once minAvailable is") == 2)


class TestBerthsReasons:
    @pytest.fixture(scope="class", autouse=True)
    @staticmethod
    def _berth(cluster):
        with running(cluster):
            yield

    def test_a_gang_keeps_its_nodes_at_the_pools_limit_and_gets_the_rest_later(self, work, pool):
        half_fitting_gang(work, pool)
        wait_for(pool, *[ASKS] * 4)
        pool.most = 3
        eventually("three members fit", lambda: pool.scan() or str(pool.pods()).count("once minAvailable is") == 3)
        pool.scan()
        assert pool.created == len(pool.nodes()) == 3
        pool.most = 10
        scale_until(pool, *["bound"] * 4)
        assert pool.created == 4

    def test_a_queue_gets_only_the_nodes_that_it_may_use(self, work, pool):
        work.group("g", 1, queue=limited_queue(work, 1))
        work.members("g", 3, nodeSelector={POOL: pool.name})
        wait_for(pool, ASKS, QUOTA, QUOTA)
        scale_until(pool, "bound", QUOTA, QUOTA)
        assert pool.created == 1
        work.api.patch(f"{QUEUES}/{work.namespace}", {"spec": {"capability": {"cpu": 2}}}, kind="merge")
        scale_until(pool, "bound", "bound", QUOTA)
        assert pool.created == 2

    def test_an_elastic_quota_gets_only_the_nodes_that_it_may_use(self, work, pool):
        quota = {"apiVersion": "scheduling.x-k8s.io/v1alpha1", "kind": "ElasticQuota"}
        metadata = {"name": "quota", "namespace": work.namespace}
        work.api.create({**quota, "metadata": metadata, "spec": {"min": {"cpu": 1}, "max": {"cpu": 1}}})
        for name in "abc":
            work.api.create(pod(name, work.namespace, cpu="1", nodeSelector={POOL: pool.name}))
        wait_for(pool, ASKS, QUOTA, QUOTA)
        work.api.delete(f"{work.pods}/a")
        wait_for(pool, ASKS, QUOTA)
        scale_until(pool, "bound", QUOTA)
        assert pool.created == 1

    def test_a_pod_whose_nominated_node_is_gone_gets_another(self, work, pool):
        work.group("g", 1)
        work.members("g", 1, nodeSelector={POOL: pool.name})
        work.api.patch(f"{work.pods}/g-0/status", {"status": {"nominatedNodeName": "gone"}})
        scale_until(pool, "bound")

    def test_the_queue_gate_is_removed_when_the_queue_has_room(self, work, pool):
        work.group("g", 1, queue=limited_queue(work, 1))
        for name in "ab":
            spec = {"nodeSelector": {POOL: pool.name}, "schedulingGates": [{"name": QUEUE_GATE}]}
            manifest = pod(name, work.namespace, scheduler="volcano", cpu="1", **spec)
            manifest["metadata"]["annotations"] = {GROUP_NAME: "g", QUEUE_GATE: "true"}
            work.api.create(manifest)
        scale_until(pool, "bound", "gated")
        (first,) = [one for one in pool.pods() if state_of(one) == "bound"]
        work.api.delete(f"{work.pods}/{first['metadata']['name']}", grace=0)
        scale_until(pool, "bound")


def test_with_upstream_reasons_the_gang_gets_no_nodes(cluster, work, pool):
    """The negative control for the stand-in."""
    with running(cluster, "--upstream-pod-reasons"):
        half_fitting_gang(work, pool)
        wait_for(pool, ASKS, ASKS, "Schedulable", "Schedulable")
        pool.scan()
        assert pool.created == 2
