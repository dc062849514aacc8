"""Reading NodeResourceTopology objects."""

import pytest

from scheduler.contrib.node_resource_topology.topology import Manager, read_topology
from tests.contrib.node_resource_topology.numa import cpus, topology


@pytest.mark.parametrize(
    ("policies", "attributes", "expected"),
    [
        ([], {}, Manager("none", "container", 8)),
        (["SingleNUMANodePodLevel", "RestrictedPodLevel"], {}, Manager("single-numa-node", "pod")),
        (["BestEffortContainerLevel"], {"Scope": "pod"}, Manager("best-effort", "pod")),
        (["RestrictedPodLevel"], {"Policy": "strict", "Scope": "Pod"}, Manager("restricted", "pod")),
        (["Unknown"], {"MaxNUMANodes": "16"}, Manager(max_cells=16)),
        ([], {"MaxNUMANodes": "5000"}, Manager(max_cells=1024)),
        ([], {"MaxNUMANodes": "1"}, Manager()),
        ([], {"MaxNUMANodes": "many"}, Manager()),
    ],
)
def test_valid_attributes_override_the_deprecated_policies(policies, attributes, expected):
    listed = [{"name": f"topologyManager{name}", "value": value} for name, value in attributes.items()]
    assert read_topology(topology(cpus(1)) | {"topologyPolicies": policies, "attributes": listed}).manager == expected


def test_cells_are_the_node_zones_in_the_order_of_their_ids():
    manifest = topology({"cpu": 1}, {"cpu": 2.5}, {"a/b": 3}, {"cpu": 4}, {"cpu": 5})
    for zone, name in zip(manifest["zones"], ("node-7", "node-2", "node-3", "socket-0", "node-64"), strict=True):
        zone["name"] = name
    manifest["zones"][2]["type"] = "Socket"
    manifest["zones"][0]["costs"] = [{"name": "node-2", "value": 21}]
    found = read_topology(manifest)
    assert found.cells == (("node-2", {"cpu": 2500}), ("node-7", {"cpu": 1000}))
    assert (found.distances, found.resources) == (((255, 255), (21, 255)), {"cpu", "a/b"})


@pytest.mark.parametrize(
    ("manifest", "problem"),
    [
        (topology({"cpu": "plenty"}), "zone node-0: quantities must match"),
        (topology() | {"zones": "none"}, "zones"),
        (topology() | {"zones": topology(cpus(1))["zones"] * 2}, "zone node-0 is listed twice"),
        (topology(), "no zone has the type Node"),
    ],
)
def test_an_invalid_object_says_why(manifest, problem):
    assert problem in read_topology(manifest).problem
