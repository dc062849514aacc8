"""A node that changes while an attempt is suspended is checked again before the bind."""

import pytest

from scheduler.plugins.node_unschedulable.plugin import NodeUnschedulable
from tests.builders import node, pod, pod_term
from tests.cycle.rig import PROFILE, Rig, suspended

NODE = node("n").capacity(cpu="2").label(disk="ssd")
SLOW = pod("slow").cpu("2").label(app="web").node_selector(disk="ssd").host_port(80).spreads("disk")
OTHER = pod("other").on("n")


@pytest.fixture
def rig():
    rig = Rig()
    rig.put(NODE, SLOW)
    return rig


@pytest.mark.parametrize(
    ("change", "reason"),
    [
        (OTHER.cpu("1"), "Insufficient cpu"),
        (OTHER.host_port(80), "free ports"),
        (OTHER.requires_pods(pod_term("disk", {"app": "web"}), anti=True), "anti-affinity"),
        (NODE.unschedulable(), "unschedulable"),
        (NODE.taint("broken"), "untolerated taint"),
        (NODE.label(disk="hdd"), "node affinity/selector"),
        (NODE.capacity(cpu="1"), "Insufficient cpu"),
        (None, "it was deleted"),
    ],
)
async def test_a_pod_that_no_longer_fits_is_requeued(rig, change, reason):
    async with suspended(rig):
        rig.put(change) if change else rig.delete(NODE)
    assert (rig.node_of("slow"), rig.where("slow"), dict(rig.state.assumed)) == ("", "backoff", {})
    (note,) = rig.notes()
    assert note.startswith('node "n" changed during the attempt: ')
    assert reason in note


async def test_a_pod_that_still_fits_is_bound(rig):
    async with suspended(rig):
        rig.put(OTHER, NODE.label(rack="1"))
    assert (rig.node_of("slow"), rig.notes()) == ("n", [])


async def test_a_pod_that_was_deleted_leaves_no_assumption(rig):
    async with suspended(rig):
        rig.delete(SLOW)
    assert (list(rig.state.pods), rig.where("slow")) == ([], "")


async def test_a_pod_that_another_binder_placed_is_counted_there(rig):
    async with suspended(rig):
        rig.put(node("m"), SLOW.on("m"))
    assert [one.node_name for one in rig.state.pods] == ["m"]
    assert (rig.where("slow"), dict(rig.state.assumed)) == ("", {})


@pytest.mark.parametrize(
    ("out_of_tree", "declared", "bound_to"),
    [(False, None, ""), (False, False, "n"), (True, None, "n"), (True, True, "")],
)
async def test_a_new_filter_is_rechecked_as_declared(out_of_tree, declared, bound_to):
    class NewFilter(NodeUnschedulable):
        name = "NewFilter"
        rechecked = declared

    plugin = Rig().scheduler.profiles[PROFILE].plugins["NodeUnschedulable"]
    plugin.__class__, plugin.out_of_tree = NewFilter, out_of_tree
    rig = Rig(plugin)
    rig.put(NODE, SLOW)
    async with suspended(rig):
        rig.put(NODE.unschedulable())
    assert rig.node_of("slow") == bound_to
