"""The index of slices."""

from scheduler.devices.state import devices_of
from tests.fakes.devices import cluster_with, gpus, resource_slice


def test_pools_are_in_name_order_with_binding_conditions_last():
    slow = resource_slice("a", gpus(1, bindingConditions=["Ready"]), nodeName="n")
    cluster = cluster_with(slow, resource_slice("z", gpus(1), allNodes=True), resource_slice("n"), resource_slice("m"))
    assert [view.id.name for view in devices_of(cluster).inventory.views(cluster.nodes.node(0))] == ["n", "z", "a"]


def test_a_pool_that_nobody_read_leaves_nothing_behind():
    cluster = cluster_with()
    inventory = devices_of(cluster).inventory
    cluster.set_object("ResourceSlice", resource_slice("n", gpus(1)))
    cluster.remove_object("ResourceSlice", "", "n")
    assert (inventory.changed, inventory.views(cluster.nodes.node(0))) == (None, [])
