"""Which rivals could take the room of an assumed pod."""

import pytest

from scheduler.api.devices import AllocationResult
from scheduler.api.meta import NodeSelector, NodeSelectorRequirement, NodeSelectorTerm
from scheduler.cache.state import ClusterState
from scheduler.cycle.rivals.contention import contender
from scheduler.cycle.rivals.pending import PendingRivals
from tests.builders import node, pod
from tests.cycle.rivals.rig import rival
from tests.fakes.devices import user

NODE = node("n").capacity(cpu="4", memory="4Gi", pods="100")
OURS = pod("ours").cpu("1").tolerates(operator="Exists")
_ON_NODE = NodeSelectorRequirement(key="metadata.name", operator="In", values=("n",))
LOCAL = AllocationResult(node_selector=NodeSelector(node_selector_terms=(NodeSelectorTerm(match_fields=(_ON_NODE,)),)))


def is_contested(*theirs, ours=OURS, nodes=(NODE,), allocations=()):
    state, rivals = ClusterState(), PendingRivals(10, lambda: 0.0, linger=0)
    for each in nodes:
        state.set_node(each.build())
    placed = state.assume(state.info(ours.build()), "n")
    for each in theirs:
        rivals.set(state.info(each.uid(each.get("metadata.name", "")).build()))
    return contender(state, placed, rivals.candidates("n", 0), unbound=[placed], allocations=allocations) is not None


def many(count, cpu="1"):
    return [rival(f"r{number}", cpu) for number in range(count)]


@pytest.mark.parametrize(
    ("theirs", "contested"),
    [
        ([], False),
        (many(3), False),
        (many(4), True),
        ([rival("a", "2"), rival("b", "1500m")], True),
        ([rival("fits only without ours", "4")], True),
        ([rival("never fits", "5")], False),
        ([rival("r", "4").memory("5Gi")], False),
        ([rival("r", "4").requests({"example.com/gpu": "1"})], False),
        ([rival("r", "0").memory("4Gi")], False),
        ([rival("r", "4").node_selector(disk="ssd")], False),
    ],
)
def test_resources(theirs, contested):
    assert is_contested(*theirs) is contested


def test_the_last_pod_slot():
    assert is_contested(rival("r", "0"), nodes=[NODE.capacity(pods="1")])


@pytest.mark.parametrize("closed", [NODE.taint("dedicated"), NODE.unschedulable()])
def test_a_rival_must_tolerate_the_node(closed):
    assert not is_contested(rival("r", "4"), nodes=[closed])
    assert is_contested(rival("r", "4").tolerates(operator="Exists"), nodes=[closed])


@pytest.mark.parametrize(("port", "contested"), [(80, True), (81, False)])
def test_host_ports(port, contested):
    assert is_contested(rival("r").host_port(port), ours=OURS.host_port(80)) is contested


@pytest.mark.parametrize(("others", "contested"), [(0, True), (1, True), (9, False)])
def test_a_crowd_contests_a_node_only_if_the_cluster_is_tight(others, contested):
    nodes = [node(name).capacity(cpu="16") for name in ("n", *(f"m{number}" for number in range(others)))]
    assert is_contested(*many(20), nodes=nodes) is contested


def test_devices_are_contested_however_many_are_free():
    wants = user("r").scheduler("other")
    elsewhere = wants.node_selector(disk="ssd")
    assert is_contested(wants, allocations=[LOCAL])
    assert not is_contested(wants)
    assert not is_contested(rival("r"), allocations=[LOCAL])
    assert not is_contested(elsewhere, allocations=[LOCAL])
    assert is_contested(elsewhere, allocations=[AllocationResult()])


def test_too_many_kinds_of_rivals_are_not_evaluated():
    kinds = [rival(f"r{number}", str(100 + number)) for number in range(65)]
    assert (is_contested(*kinds[:64]), is_contested(*kinds)) == (False, True)
