"""LeastStranded's choices, through the simulator and with the self-check."""

import json

import numpy as np
import pytest
import yaml

from e2e.perf import changing_mix, packing
from e2e.perf.packing import DRIVER, GPU
from scheduler import sdk
from scheduler.contrib.least_stranded.plugin import _points
from tests.contrib.least_stranded.gpus import (
    RECOMMENDED,
    SHARED_MIX,
    WHOLE_MIX,
    job,
    machine,
    manifests,
    placed,
    saturating,
)

GANG = packing.RECOMMENDED.parents[1] / "choosing-a-gang/kubernetes.yaml"
both = pytest.mark.parametrize("shared", [False, True], ids=["device-plugin", "dra"])


def first_node(items):
    nodes = {placed(items, seed=seed, self_check=True)[0] for seed in range(4)}
    assert len(nodes) == 1, f"a tie between {nodes}"
    return nodes.pop()


@both
def test_a_small_pod_leaves_the_largest_node_whole(shared):
    assert first_node(manifests([machine("big"), machine("small", 2)], [job(1)], shared=shared)) == "small"


@both
def test_a_pod_without_gpus_does_not_take_the_cpu_that_free_gpus_need(shared):
    nodes = [machine("gpu", 2, cores=16), machine("plain", 0, cores=64)]
    pods = [job(0, cores=12), job(1, cores=8)]
    assert first_node(manifests(nodes, pods, shared=shared, gated=[1])) == "plain"


@both
@pytest.mark.parametrize(("wanted", "other"), [("a", "b"), ("b", "a")])
def test_it_avoids_the_model_that_pending_pods_require(shared, wanted, other):
    nodes = [machine(model, 2, model=model) for model in "ab"]
    assert first_node(manifests(nodes, [job(1), job(1, models=wanted)], shared=shared, gated=[1])) == other


@pytest.mark.parametrize(("wanted", "other"), [("a", "b"), ("b", "a")])
def test_it_avoids_the_devices_that_claims_select(wanted, other):
    nodes = [machine(model, 2) for model in "ab"]
    items = manifests(nodes, [job(1), job(2)], shared=True, gated=[1])
    for item in items:
        name = item["metadata"]["name"]
        if item["kind"] == "ResourceSlice":
            item["spec"]["devices"] = [d | {"attributes": {"model": {"string": name}}} for d in item["spec"]["devices"]]
        if name == "gpu-2-1000":
            selector = {"cel": {"expression": f'device.attributes["{DRIVER}"].model == "{wanted}"'}}
            item["spec"]["spec"]["devices"]["requests"][0]["exactly"]["selectors"] = [selector]
    assert first_node(items) == other


def test_it_avoids_the_only_node_whose_taints_other_pods_tolerate():
    items = manifests([machine("open", 2), machine("tainted", 2)], [job(1), job(2)], gated=[1])
    items[1]["spec"] = {"taints": [{"key": "team", "effect": "NoSchedule"}]}
    items[2]["spec"]["tolerations"] = [{"operator": "Exists"}]
    assert first_node(items) == "tainted"


@pytest.mark.parametrize("scheduler", ["berth", "default-scheduler"])
@pytest.mark.parametrize("running", [False, True])
@pytest.mark.parametrize(("size", "expected"), [(2, "three"), (3, "two")])
def test_the_mix_is_that_of_all_running_and_pending_pods(scheduler, running, size, expected):
    nodes = [machine("two", 2), machine("three", 3), machine("full", size)]
    items = manifests(nodes, [job(1), job(size)], **{"on": {1: "full"}} if running else {"gated": [1]})
    items[2]["spec"] = {"unschedulable": True}
    items[-1]["spec"]["schedulerName"] = scheduler
    assert first_node(items) == expected


def test_a_share_fills_the_device_that_it_fits_exactly():
    nodes = [machine("a", 1, model="a"), machine("b", 1, model="b")]
    pods = [job(1, share=600, models="a"), job(1, share=300, models="b"), job(1, share=400)]
    assert placed(manifests(nodes, pods, shared=True), self_check=True) == {0: "a", 1: "b", 2: "a"}


def test_any_extended_resource_counts():
    text = json.dumps(manifests([machine("big"), machine("small", 2)], [job(1)]))
    assert first_node(json.loads(text.replace(GPU, "example.com/fpga"))) == "small"


@pytest.mark.parametrize(("on_dra", "expected"), [(8, "plugin"), (2, "dra")])
def test_an_extended_resource_may_be_backed_by_devices_on_some_nodes(on_dra, expected):
    items = manifests([machine("dra", on_dra)], [], shared=True) + manifests([machine("plugin", 4)], [job(1)])
    for item in items:
        if item["kind"] == "DeviceClass":
            item["spec"] = {"extendedResourceName": GPU}
    assert first_node(items) == expected


def test_a_preferred_node_affinity_outweighs_a_small_loss():
    items = manifests([machine("a", 4, model="a"), machine("b", 2, model="b")], [job(1)])
    assert first_node(items) == "b"
    preference = {"matchExpressions": [{"key": packing.MODEL, "operator": "In", "values": ["a"]}]}
    preferred = [{"weight": 1, "preference": preference}]
    items[-1]["spec"]["affinity"] = {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": preferred}}
    assert first_node(items) == "a"


def test_a_gang_leaves_the_largest_node_whole(tmp_path):
    items = manifests([machine("big"), machine("a", 2), machine("b", 2)], [job(1)] * 4)
    for item in items[3:]:
        item["spec"]["schedulingGroup"] = {"podGroupName": "gang"}
    group = next(each for each in yaml.safe_load_all(GANG.read_text("utf-8")) if each["kind"] == "PodGroup")
    group |= {"metadata": {"name": "gang"}, "spec": {"schedulingPolicy": {"gang": {"minCount": 4}}}}
    path = packing.write(tmp_path / "input.json", [*items, group])
    flags = "--feature-gates", "GenericWorkload=true", "--self-check", "--fail-on", "pending"
    text, _ = packing.berth(tmp_path, "-f", path, "--config", packing.RECOMMENDED, *flags)
    assert sorted(line.split()[1] for line in text.splitlines() if line.startswith("default/p")) == list("aabb")


def test_without_devices_all_nodes_tie():
    decision = sdk.simulate(manifests([machine("a", 0), machine("b", 0, 4)], [job(0)]), config=RECOMMENDED)
    scores = decision["default/p000000"].record.feasible.values()
    assert [score.plugins["LeastStranded"] for score in scores] == [200, 200]


@both
def test_the_benchmark_finds_all_gpus_allocated_where_most_allocated_strands_some(shared):
    """The first pods fit anywhere, and the later ones need one model."""
    nodes = [
        machine(f"{model}{index}", 2, cores, model) for model, cores in (("a", 16), ("b", 64)) for index in range(4)
    ]
    pods = [job(1, cores=8)] * 8 + [job(2, cores=16, models="a")] * 4
    assert packing.measure(nodes, pods, "stranded", 0, shared=shared).allocated == 100
    assert packing.measure(nodes, pods, "most", 0, shared=shared).allocated == 50


def test_it_follows_a_mix_that_changes():
    workload = changing_mix.Workload({(1, 1): 1}, {(88, 8): 1}, load=0.8)
    assert changing_mix.replay(workload, 10, 0, ["stranded"])[0]["8-GPU pods %"] == 100


def test_nodes_without_memory_are_kept_whole_too():
    items = manifests([machine("big"), machine("small", 2)], [job(1)._replace(memory=0)])
    for item in items[:2]:
        del item["status"]["allocatable"]["memory"]
    scores = sdk.simulate(items, config=RECOMMENDED)["default/p000000"].record.feasible
    assert scores["big"].plugins["LeastStranded"] < 50


@both
def test_the_self_check_passes_while_the_cluster_fills(shared):
    nodes = [machine(f"n{index}", 2 << index % 3, model="ab"[index % 2]) for index in range(8)]
    mix = (SHARED_MIX if shared else WHOLE_MIX) | {job(1, models="a"): 5}
    assert any(placed(manifests(nodes, saturating(mix, 40, seed=2), shared=shared), self_check=True).values())


def test_only_the_best_nodes_get_all_points():
    raw = np.array([-5, -5, -6, -1005, -10_000_005, -(10**12)])
    assert _points(raw).tolist() == [100, 100, 99, 79, 1, 0]
