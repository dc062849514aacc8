"""NodeResourcesAllocatable, in the situations of the original's tests."""

import pytest

from scheduler.config.features import FeatureGates
from scheduler.contrib.node_resources_allocatable import NodeResourcesAllocatable, WeightedResource
from scheduler.contrib.node_resources_allocatable import NodeResourcesAllocatableArgs as Args
from tests.builders import node, pod, state
from tests.contrib.scoring import build, scores

CPU_HEAVY = (WeightedResource("cpu", 1 << 30), WeightedResource("memory", 1))


@pytest.mark.parametrize(
    ("sizes", "args", "expected"),
    [
        ([("4", "10Gi"), ("4", "10Gi")], Args(), [0, 0]),
        ([("4", "10Gi"), ("6", "10Gi")], Args(), [100, 0]),
        ([("4", "10Gi"), ("6", "10Gi")], Args(mode="Most"), [0, 100]),
        ([("1", "2000Mi"), ("2", "1000Mi")], Args(), [0, 0]),
        ([("1", "2000Mi"), ("1005m", "1000Mi")], Args(resources=CPU_HEAVY), [100, 0]),
        ([("1", "2000Mi"), ("1005m", "1000Mi")], Args(resources=CPU_HEAVY, mode="Most"), [0, 100]),
        ([("1", "1000Mi"), ("2", "2000Mi"), ("3", "3000Mi")], Args(), [100, 50, 0]),
        ([("1", "7Ei"), ("1", "1Gi")], Args(resources=(WeightedResource("memory", 4),), mode="Most"), [100, 0]),
    ],
)
def test_only_the_size_of_a_node_counts(sizes, args, expected):
    nodes = [node(f"n{index}").capacity(cpu=cpu, memory=memory) for index, (cpu, memory) in enumerate(sizes)]
    cluster = state(nodes, [pod("running").cpu("1").on("n0")])
    assert scores(build(NodeResourcesAllocatable, cluster, args), cluster) == expected


def test_invalid_arguments():
    errors = Args(resources=(WeightedResource("cpu", 0),), mode="Median").validate("args", FeatureGates())
    assert "resource weight of cpu should be a positive value, got :0" in str(errors[0])
    assert "args.mode" in str(errors[1])


@pytest.mark.parametrize(
    ("name", "counts"),
    [("storage", False), ("pods", False), ("ephemeral-storage", True), ("hugepages-2Mi", True), ("a.io/gpu", True)],
)
def test_only_the_resources_that_kube_scheduler_tracks_count(name, counts):
    cluster = state([node(f"n{amount}").capacity(**{name: amount}) for amount in "12"])
    args = Args(resources=(WeightedResource(name, 1),))
    assert scores(build(NodeResourcesAllocatable, cluster, args), cluster) == [100 * counts, 0]
