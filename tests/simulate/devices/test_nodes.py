"""Added nodes get devices of their own, and removed nodes lose theirs."""

from __future__ import annotations

from scheduler.api.objects import ResourceSlice
from scheduler.simulate.whatif.nodes import AddNodes, WithoutNode
from tests.simulate.devices.gpus import BASE, Result, gpu_node, pod, running, workload
from tests.simulate.whatif.worlds import read, world


def test_added_nodes_have_unallocated_devices() -> None:
    result = Result([*BASE, *gpu_node("a"), *running("old", "a"), workload("w", replicas=3)], "--add-nodes 2=a")
    assert sorted(map(str, result.nodes.values())) == ["None", "a-new-1", "a-new-2"]


def test_a_daemon_pod_takes_its_device_on_an_added_node() -> None:
    daemon, generated = running("d-1", "a")
    owner = {"apiVersion": "apps/v1", "kind": "DaemonSet", "name": "d", "uid": "d", "controller": True}
    daemon["metadata"]["ownerReferences"] = [owner]
    pin = {"nodeSelectorTerms": [{"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["a"]}]}]}
    daemon["spec"]["affinity"] = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": pin}}
    result = Result([*BASE, *gpu_node("a"), daemon, generated, pod("p")], "--add-nodes 1=a")
    assert (result.nodes, result.findings) == ({"d-1-1": "a-new-1", "p": None}, [])


def test_a_pool_that_spans_nodes_stays_complete() -> None:
    objects = [*gpu_node("a"), *gpu_node("b")]
    for item in objects[1::2]:
        item["spec"]["pool"] = {"name": "rack", "resourceSliceCount": 2}
    changed = world(*map(read, objects))
    AddNodes(1, "a").apply(changed)
    WithoutNode("a").apply(changed)
    specs = [each.spec for each in changed.of(ResourceSlice).values()]
    pools = [(spec.node_name, spec.pool.name, spec.pool.resource_slice_count) for spec in specs]
    assert pools == [("b", "rack", 1), ("a-new-1", "a-new-1/rack", 1)]


def test_devices_that_name_their_node_themselves_are_reported() -> None:
    node, devices = gpu_node("a", nodeName="a")
    devices["spec"] |= {"nodeName": None, "perDeviceNodeSelection": True}
    (finding,) = Result([node, devices], "--add-nodes 1=a").findings
    assert finding.startswith("NotSimulated ResourceSlice a: its devices are not copied")


def test_a_slice_of_an_unknown_node_is_noted() -> None:
    (finding,) = Result([gpu_node("a")[0], gpu_node("typo")[1]]).findings
    assert finding.startswith("Note ResourceSlice typo: spec.nodeName is not a node of the input")
