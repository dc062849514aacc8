"""Results that are cached by group must equal those computed for each node from scratch."""

import numpy as np
from hypothesis import given, settings
from hypothesis import strategies as st

from scheduler.cache.rebuild import rebuild
from scheduler.devices.search import Search
from scheduler.devices.state import devices_of
from tests.builders import node, state
from tests.fakes.devices import allocated, claim, device_class, exactly, gpu, gpus, model_is, resource_slice, taint_rule

NODES = st.sampled_from(["a", "b", "c"])
POOLS = st.sampled_from(["a", "b", "c", "net"])
ZONE = {"nodeSelectorTerms": [{"matchExpressions": [{"key": "zone", "operator": "In", "values": ["x"]}]}]}
PLACES = st.sampled_from([{"allNodes": True}, {"nodeSelector": ZONE}, {"nodeName": "a"}, {"nodeName": "b"}])
OBJECTS = st.one_of(
    st.builds(lambda pool, count: resource_slice(pool, gpus(count)), NODES, st.integers(1, 2)),
    st.builds(
        lambda name, place, count: resource_slice("net", [gpu(name)], name=name, count=count, **place),
        st.sampled_from(["gpu-0", "gpu-1"]),
        PLACES,
        st.integers(1, 2),
    ),
    st.builds(
        lambda name: resource_slice("net", [gpu("gpu-0", nodeName=name)], name="gpu-0", perDeviceNodeSelection=True),
        NODES,
    ),
    st.builds(
        lambda name, pool, device: claim(name, status=allocated(pool, device)),
        st.sampled_from(["p", "q"]),
        POOLS,
        st.sampled_from(["gpu-0", "gpu-1"]),
    ),
    st.builds(lambda pool: taint_rule("rule", pool=pool, device="gpu-0"), POOLS),
)
STEPS = st.tuples(st.booleans(), OBJECTS | st.builds(lambda n, z: node(n).label(zone=z), NODES, st.sampled_from("xy")))


def most_devices(cluster, row):
    devices, own = devices_of(cluster), cluster.nodes.node(row)
    searches = (Search(devices, [claim("c", exactly(count=count))], own, lambda: None) for count in range(1, 5))
    return sum(each.run() for each in searches), 0


@settings(max_examples=150, deadline=None)
@given(st.lists(st.lists(STEPS, min_size=1, max_size=3), max_size=12))
def test_cached_results_follow_every_change(batches):
    cluster = state([node(name) for name in "abc"])
    cluster.set_object("DeviceClass", device_class())
    for batch in batches:
        for keep, item in batch:
            if hasattr(item, "build"):
                cluster.set_node(item.build()) if keep else cluster.remove_node(item.build().metadata.name)
            elif keep:
                cluster.set_object(type(item).__name__, item)
            else:
                cluster.remove_object(type(item).__name__, item.metadata.namespace, item.metadata.name)
        rows, fresh = cluster.nodes.rows, rebuild(cluster)
        groups = devices_of(cluster).groups
        cached = groups.gather("key", np.array([*rows.values()], np.intp), lambda row: most_devices(cluster, row))
        assert cached[0].tolist() == [most_devices(fresh, fresh.nodes.rows[name])[0] for name in rows]
        assert len(groups) <= len(rows)


def test_equal_nodes_share_one_search_and_a_selector_runs_once_per_attribute_set():
    cluster = state([node(f"n{index}") for index in range(20)])
    cluster.set_object("DeviceClass", device_class())
    for index in range(20):
        cluster.set_object("ResourceSlice", resource_slice(f"n{index}", [gpu("a", "l4"), gpu("b"), gpu("c")]))
    devices, searched = devices_of(cluster), []

    def fits(row):
        searched.append(row)
        wanted = claim("c", exactly(selectors=model_is("a100"), count=2))
        return Search(devices, [wanted], cluster.nodes.node(row), lambda: None).run(), 0

    assert devices.groups.gather("key", np.arange(20), fits)[0].sum() == 20
    cluster.set_object("ResourceClaim", claim("old", status=allocated("n7", "b")))
    assert np.flatnonzero(devices.groups.gather("key", np.arange(20), fits)[0] == 0).tolist() == [7]
    assert (searched, devices.selectors.evaluations) == ([0, 7], 2)


def test_a_result_is_not_cached_if_a_device_was_released_meanwhile():
    cluster = state([node("a"), node("b")])
    for name in "ab":
        cluster.set_object("ResourceSlice", resource_slice(name, gpus(1)))
        cluster.set_object("ResourceClaim", claim(name, status=allocated(name, "gpu-0")))
    groups = devices_of(cluster).groups

    def release(row):
        cluster.remove_object("ResourceClaim", "default", "a")
        return 1, 0

    groups.gather("key", np.arange(2), release)
    assert groups.gather("key", np.arange(2), lambda row: (int(row == 0), 0))[0].tolist() == [1, 0]
