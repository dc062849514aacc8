"""Preemption respects the quota of a plugin that guards it."""

import pytest

from scheduler.config.load import load_config
from scheduler.sdk import simulate
from tests.contrib.capacity_scheduling.quotas import quota
from tests.contrib.coscheduling.rig import node, pod
from tests.contrib.preempting import Cluster, configuration, member
from tests.gangs import rig as gangs

ENABLED = {"enabled": [{"name": "CapacityScheduling"}]}
LAYOUTS = {"multiPoint": {"multiPoint": ENABLED}, "preFilter only": {"preFilter": ENABLED}}
each_layout = pytest.mark.parametrize("plugins", LAYOUTS.values(), ids=LAYOUTS)


def cluster(plugins, *cpus):
    return Cluster(configuration("elastic-quotas", plugins=plugins), *cpus)


@each_layout
@pytest.mark.parametrize("cpus", [2, 8], ids=["full node", "node with room"])
async def test_a_pod_above_its_max_evicts_no_pod_of_another_quota(plugins, cpus, caplog):
    rig = cluster(plugins, cpus)
    running = [member("a/x", 1, 9, on="n1"), member("b/x", on="n1")]
    assert await rig.run(quota("a", 1, 1), quota("b", 1), *running, member("a/p", 1, 9)) == {"a/x", "b/x"}
    assert "preemption: ElasticQuota a/q would exceed its max even after the evictions." in rig.messages["a/p"]
    assert not rig.preview("a/p").helps
    assert not caplog.records


@each_layout
async def test_a_pod_above_the_sum_of_mins_evicts_no_pod_without_a_quota(plugins):
    rig = cluster(plugins, 2)
    running = [member("a/x", 1, 9, on="n1"), member("free/x", on="n1")]
    assert await rig.run(quota("a", 1), *running, member("a/p", 1, 9)) == {"a/x", "free/x"}
    assert "would exceed the sum of their mins even after the evictions" in rig.messages["a/p"]


@each_layout
async def test_a_pod_above_its_max_evicts_on_the_node_where_that_helps(plugins):
    rig = cluster(plugins, 1, 1)
    rig.put(quota("a", 1, 1), quota("b", 1), member("a/x", 1, 5, on="n1"), member("b/x", on="n2"), member("a/p", 1, 9))
    assert rig.preview("a/p").node == "n1"
    assert await rig.run() == {"a/p", "b/x"}


async def test_capacity_scheduling_gets_its_turn_on_a_node_with_room():
    rig = cluster(LAYOUTS["multiPoint"], 8)
    assert await rig.run(quota("a", 1, 1), member("a/x", on="n1"), member("a/p", 1, 9)) == {"a/p"}


@each_layout
async def test_a_pod_within_its_quota_preempts_as_usual(plugins):
    rig = cluster(plugins, 1)
    assert await rig.run(quota("a", 1, 1), member("free/x", on="n1"), member("a/p", 1, 9)) == {"a/p"}


async def test_a_pod_group_evicts_the_pods_that_use_its_quota(monkeypatch):
    document = configuration("elastic-quotas", schedulerName="default-scheduler", plugins=LAYOUTS["preFilter only"])
    monkeypatch.setattr(gangs, "load_config", lambda _default, **options: load_config(document, **options))
    rig = gangs.GangRig()
    rig.cluster.put(quota("default", 1, 1))
    rig.group("g", 1, priority=9)
    rig.put(gangs.machine("a").label({"for": "g"}), gangs.plain("other").namespace("b").on("a"))
    rig.put(gangs.machine("b"), gangs.plain("own").on("b"))
    rig.put(gangs.member("g-0", 9).set("spec.nodeSelector", {"for": "g"}))
    await rig.step()
    assert len(rig.notes("Preempted")) == 2
    await rig.retry()
    assert rig.bound() == {"g-0": "a"}


@pytest.mark.parametrize(("maximum", "victims"), [(1, 0), (2, 1)])
def test_a_simulation_decides_the_same(maximum, victims):
    limits = {
        "metadata": {"name": "q", "namespace": "default"},
        "spec": {"min": {"cpu": maximum}, "max": {"cpu": maximum}},
    }
    manifests = [
        {"apiVersion": "scheduling.x-k8s.io/v1alpha1", "kind": "ElasticQuota", **limits},
        *(node("n", 2), pod("own", nodeName="n", priority=9), pod("other", namespace="b", nodeName="n")),
        pod("p", priority=9),
    ]
    decisions = simulate(manifests, config={"profiles": [{"plugins": LAYOUTS["multiPoint"]}]})
    assert len(decisions["default/p"].victims) == victims
