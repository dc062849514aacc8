"""Copies of a node's slices."""

from scheduler.devices.copies import NodeSlices
from tests.fakes.devices import gpus, resource_slice


def test_a_copy_is_a_complete_pool_of_its_own_with_the_counters():
    slices = [
        resource_slice("rack", gpus(1), name="own", count=3, nodeName="a"),
        resource_slice("rack", gpus(1), name="other", count=3, nodeName="b"),
        resource_slice("rack", name="counters", count=3, allNodes=True, sharedCounters=[{"name": "s"}]),
        resource_slice("b", gpus(1)),
    ]
    copies = NodeSlices(slices, "a").copy_to("new")
    assert [each.metadata.name for each in copies] == ["new-own", "new-counters"]
    assert {(c.spec.node_name, c.spec.pool.name, c.spec.pool.resource_slice_count) for c in copies} == {
        ("new", "new/rack", 2)
    }
