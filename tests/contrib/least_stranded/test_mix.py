"""The mix and the scores follow the cluster, and equal those of a plugin that has just started."""

import random

import pytest

from scheduler.cache.rebuild import rebuild
from scheduler.contrib.least_stranded import LeastStranded, losses
from scheduler.contrib.least_stranded.mix import LEADING, Mix
from tests.builders import info, node, pod, state
from tests.plugins.harness import cycle_of, handle

GPU = "nvidia.com/gpu"


def gpu_pod(name, gpus=1, cpu="1"):
    return pod(name).requests({GPU: str(gpus), "cpu": cpu})


def gpu_node(name, gpus=8):
    return node(name).capacity({GPU: str(gpus), "cpu": "64", "memory": "64Gi", "pods": "110"})


def counts(mix):
    return {dict(entry.shape.requests)[GPU]: entry.pods for entry in mix.leaders()}


def raw_scores(plugin, cluster, incoming):
    cycle = cycle_of(cluster, incoming)
    scores = plugin.score(cycle, cycle.nodes)
    return {name: int(scores[row]) for name, row in cluster.nodes.rows.items()}


def test_a_pod_counts_once_from_its_creation_until_it_terminates():
    cluster = state([gpu_node("a")], [gpu_pod("old", 2).on("a"), pod("plain").on("a")])
    mix, new = Mix(handle(cluster)), info(gpu_pod("new"), cluster)
    cluster.pending.set(new)
    assert counts(mix) == {1: 1, 2: 1}
    cluster.assume(new, "a")
    assert counts(mix) == {1: 1, 2: 1}
    cluster.forget(new.uid)
    cluster.set_pod(info(gpu_pod("old", 2).on("a").terminating(), cluster))
    assert counts(mix) == {1: 1}


def test_nearly_equal_pods_are_one_shape():
    cluster = state([gpu_node("a")], [gpu_pod(f"p{index}", cpu=f"{4100 + index}m").on("a") for index in range(5)])
    assert counts(Mix(handle(cluster))) == {1: 5}


def test_only_the_shapes_with_the_most_demand_are_scored():
    rare = [gpu_pod(f"r{index}").node_selector(rack=str(index)).on("a") for index in range(3 * LEADING)]
    leaders = Mix(handle(state([gpu_node("a")], [*rare, gpu_pod("large", 8).on("a")]))).leaders()
    assert len(leaders) == LEADING
    assert 8 in {dict(entry.shape.requests)[GPU] for entry in leaders}


def test_a_pod_with_huge_node_rules_stays_out():
    huge = gpu_pod("huge").node_selector({f"key-{index}": "x" * 60 for index in range(100)})
    assert counts(Mix(handle(state([gpu_node("a")], [huge.on("a")])))) == {}


@pytest.mark.parametrize("scoring", [True, False], ids=["leader", "standby"])
def test_nothing_is_kept_of_deleted_pods(scoring):
    cluster = state([gpu_node("a")])
    mix = Mix(handle(cluster))
    for index in range(200):
        claims = [{"name": "gpu", "resourceClaimName": f"c{index}"}]
        record = info(gpu_pod(f"p{index}", cpu=str(index + 1)).set("spec.resourceClaims", claims), cluster)
        cluster.pending.set(record)
        cluster.set_pod(record.on("a"))
        cluster.pending.remove(record.uid)
        if scoring:
            assert len(mix.leaders()) == 1
        cluster.remove_pod(record.uid)
    assert sum(len(part) for part in vars(mix).values() if isinstance(part, dict | set)) <= 3 * scoring


def test_cached_results_are_bounded(monkeypatch):
    monkeypatch.setattr(losses, "_MAX_BYTES", 3 << 16)
    cluster = state([gpu_node("a")])
    plugin = LeastStranded(None, handle(cluster))
    for cores in range(1, 10):
        raw_scores(plugin, cluster, gpu_pod("incoming", cpu=str(cores)))
    assert len(plugin._losses._tables) == 3


@pytest.mark.parametrize("seed", range(5))
def test_after_any_history_a_new_instance_gives_the_same_scores(seed):
    rng, cluster = random.Random(seed), state([gpu_node(f"n{index}") for index in range(3)])
    plugin, seen = LeastStranded(None, handle(cluster)), set()
    for _ in range(120):
        name, place = f"p{rng.randrange(20)}", f"n{rng.randrange(6)}"
        some = gpu_pod(name, rng.choice([1, 1, 2, 4]), rng.choice(["2", "30"]))
        some = some.node_selector(model="a") if rng.random() < 0.3 else some
        uid, action = info(some, cluster).uid, rng.random()
        if action < 0.8:
            cluster.pending.remove(uid)
            cluster.remove_pod(uid)
        if action < 0.4:
            cluster.set_pod(info(some.on(place), cluster))
        elif action < 0.6:
            cluster.pending.set(info(some, cluster))
        elif action > 0.95:
            cluster.remove_node(place)
        elif action >= 0.8:
            cluster.set_node(gpu_node(place, rng.choice([0, 4, 8])).label(model=rng.choice("ab")).build())
        fresh, incoming = rebuild(cluster), gpu_pod("incoming", rng.choice([0, 1, 2]))
        scores = raw_scores(plugin, cluster, incoming)
        assert scores == raw_scores(LeastStranded(None, handle(fresh)), fresh, incoming)
        seen.update(scores.values())
    assert len(seen) > 50
