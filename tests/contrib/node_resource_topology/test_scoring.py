"""The strategies that score each cell."""

import pytest

from tests.contrib.node_resource_topology.numa import Cluster, cpus, pod, topology


def scores(strategy, manifest, *objects, resources=()):
    return Cluster(*objects, scoringStrategy={"type": strategy, "resources": resources}).scores(manifest)


@pytest.mark.parametrize(
    ("strategy", "expected"),
    [("LeastAllocated", [73, 30, 66]), ("MostAllocated", [27, 70, 33]), ("BalancedAllocation", [89, 82, 100])],
)
def test_the_published_values(strategy, expected):
    cells = cpus(4, "500Mi"), cpus(2, "50Mi"), cpus(6, "60Mi")
    objects = [topology(cell, cell, name=f"n{index}") for index, cell in enumerate(cells)]
    assert scores(strategy, pod(cpus(2, "20Mi")), *objects) == expected


def test_a_node_gets_its_lowest_cell_score_other_than_zero():
    cells = cpus(8, "8Gi"), cpus(1, "1Mi"), cpus(4, "4Gi")
    assert scores("LeastAllocated", pod(cpus(2, "2Gi")), topology(*cells)) == [50]


def test_a_node_with_fewer_cells_is_scored_on_its_own_cells_only():
    objects = topology(cpus(1), cpus(1), name="a"), topology(cpus(1), name="b")
    assert scores("BalancedAllocation", pod(cpus(2)), *objects) == [0, 0]


def test_container_scope_averages_and_pod_scope_adds():
    objects = [topology(cpus(10, "10Gi"), name=scope, scope=scope) for scope in ("container", "pod")]
    assert scores("MostAllocated", pod(cpus(1), cpus(4, "4Gi"), init=[cpus(2, "2Gi")]), *objects) == [23, 50]


def test_weights_apply_and_cpu_is_rounded_up():
    weights = [{"name": "cpu", "weight": 3}, {"name": "memory", "weight": -1}]
    assert scores("MostAllocated", pod(cpus("1500m")), topology(cpus(4, "10Gi")), resources=weights) == [40]


def test_only_guaranteed_pods_and_single_cell_nodes_are_ranked():
    cluster = Cluster(topology(cpus(4, "4Gi"), policy="restricted"), topology({"cpu": "?"}, name="invalid"))
    cluster.add_node("plain")
    assert cluster.scores(pod(cpus(1))) == [0, 0, 0]
    assert cluster.scores(pod(cpus(1), guaranteed=False)) == [100, 100, 100]


@pytest.mark.parametrize("strategy", ["LeastAllocated", "BalancedAllocation"])
def test_containers_without_requests_score_zero(strategy):
    manifest = pod({}, resources={"requests": cpus(1), "limits": cpus(1)})
    assert scores(strategy, manifest, topology(cpus(4))) == [0]
