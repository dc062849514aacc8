"""A pod's NUMA requests."""

import pytest

from scheduler.contrib.node_resource_topology.demand import amount_of
from tests.contrib.node_resource_topology.numa import NIC, cpus, demand, pod


def test_the_pod_needs_its_containers_or_its_largest_init_container_and_the_overhead():
    found = demand(pod(cpus(1), cpus(2), init=[cpus(4)], sidecars=[cpus(1)], overhead={"cpu": "250m"}))
    assert dict(found.whole.requests) == {"cpu": 4250, "memory": 2 << 30}


@pytest.mark.parametrize(
    ("manifest", "expected"),
    [
        (pod(cpus("500m")), True),
        (pod(cpus(2), guaranteed=False), False),
        (pod({NIC: "1"}), True),
        (pod({"example.com/licence": "1"}), False),
        (pod({}, init=[{NIC: "1"}]), False),
        (pod({}, sidecars=[{NIC: "1"}]), True),
    ],
)
def test_exclusive_resources(manifest, expected):
    assert demand(manifest).has_exclusive({"cpu", "memory", NIC}) is expected


def test_amounts_are_limited():
    assert [amount_of("cpu", text) for text in ("-1", "1.5", "1e30")] == [0, 1500, 1 << 56]
