"""Which cell lacks what."""

from hypothesis import given
from hypothesis import strategies as st

from scheduler.contrib.node_resource_topology.shortfall import misalignment
from scheduler.contrib.node_resource_topology.topology import read_topology
from tests.contrib.node_resource_topology.numa import NIC, Cluster, cpus, demand, pod, topology

AMOUNTS = st.integers(0, 4).map(str)
RESOURCES = st.dictionaries(st.sampled_from(["cpu", "memory", NIC]), AMOUNTS)
REQUESTS = st.builds(lambda some: cpus(1, "1") | some, RESOURCES)


def test_it_names_the_container_and_counts_the_earlier_ones():
    found = read_topology(topology(cpus(4, "8Gi", nic=1), cpus(4, "8Gi")))
    assert misalignment(found, demand(pod(cpus(3), cpus(2, nic=1)))) == (
        f"container app-1 needs 2 cpu and 1 {NIC} in one NUMA cell, but node-0 has 1 cpu, node-1 has no {NIC}"
    )


@given(
    st.lists(st.tuples(st.lists(RESOURCES, min_size=1, max_size=3), st.sampled_from(["pod", "container"])), max_size=3),
    st.lists(REQUESTS, min_size=1, max_size=3),
    st.lists(REQUESTS, max_size=1),
    st.booleans(),
)
def test_it_agrees_with_the_filter(nodes, containers, init, guaranteed):
    objects = [topology(*cells, name=f"n{index}", scope=scope) for index, (cells, scope) in enumerate(nodes)]
    manifest = pod(*containers, init=init, guaranteed=guaranteed)
    described = [bool(misalignment(read_topology(each), demand(manifest))) for each in objects]
    assert described == list(map(bool, Cluster(*objects).messages(manifest).values()))
