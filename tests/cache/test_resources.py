"""Resource indices that come and go, and sums that saturate."""

from __future__ import annotations

import random

from scheduler.api.int64 import MAX_INT64
from tests.builders import info, node, pod, state

GPU = "example.com/gpu"


def test_columns_equal_exact_sums_through_random_events():
    rng = random.Random(1)
    names = ["memory", *(f"example.com/r{number}" for number in range(12))]
    cluster = state()
    table = cluster.nodes
    for _ in range(1500):
        amounts = {name: rng.choice(["1", "7", "4Ei", "8Ei"]) for name in rng.sample(names, rng.randrange(9))}
        node_name, uid, action = rng.choice("abc"), str(rng.randrange(12)), rng.randrange(5)
        if action == 0:
            cluster.set_node(node(node_name).capacity(amounts).build())
        elif action == 1:
            cluster.remove_node(node_name)
        elif action == 2:
            cluster.remove_pod(uid)
        else:
            cluster.set_pod(info(pod(uid).uid(uid).requests(amounts).on(node_name), cluster))
        offered = {name for each in table for name in each.status.allocatable} - {"pods"}
        assert set(table.resources) == offered | {"cpu", "memory", "ephemeral-storage"}
        assert not table.allocatable[table.lookup("absent")].any()
        for node_name, row in table.rows.items():
            usages = [placed.usage for placed in cluster.pods.on_node(node_name)]
            assert table.nonzero[1, row] == min(MAX_INT64, sum(usage.nonzero_memory for usage in usages))
            for name, index in table.resources.items():
                assert table.requested[index, row] == min(MAX_INT64, sum(u.requests.get(name, 0) for u in usages))


def test_an_index_that_a_plugin_asked_for_is_permanent():
    cluster = state([node("a"), node("b").capacity({GPU: "1"})], [pod("p").requests({GPU: "2"}).on("a")])
    index = cluster.nodes.resource(GPU)
    cluster.remove_node("b")
    cluster.set_node(node("c").capacity({"example.com/other": "1"}).build())
    assert cluster.nodes.resources[GPU] == index
    assert cluster.nodes.requested[index, 0] == 2
