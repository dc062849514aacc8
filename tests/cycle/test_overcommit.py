"""Reports of binds that overcommit a node."""

import pytest

from scheduler.cycle.overcommit import OvercommitReporter
from tests.builders import node, pod
from tests.cycle.rig import Rig
from tests.cycle.rivals.rig import attempt, queue_binds, rival

NODE = node("n").capacity(cpu="2", pods="2")
OURS = pod("p").cpu("1").host_port(80)


def bound(builder):
    return builder.on("n").condition("PodScheduled", "True")


def watched(*, listing=False):
    rig = Rig()
    rig.handlers.on_bound = OvercommitReporter(rig.scheduler, lambda: listing).bound
    rig.put(NODE)
    return rig


@pytest.mark.parametrize(
    ("theirs", "what"),
    [
        ([rival("r", "2")], "cpu"),
        ([rival("r").host_port(80)], "host ports"),
        ([rival("q", "0"), rival("r", "0")], "pods"),
    ],
)
async def test_an_overcommit_is_reported_once_on_the_pod_and_the_node(theirs, what):
    rig = watched()
    rig.put(OURS)
    await rig.run()
    rig.put(*map(bound, theirs), bound(theirs[-1]).label(updated="yes"))
    events = [event for event in rig.cluster.events if event.reason == "NodeOvercommitted"]
    assert [(event.type, event.regarding.kind, event.regarding.name) for event in events] == [
        ("Warning", "Pod", "r"),
        ("Warning", "Node", "n"),
    ]
    assert events[0].note == f'node "n" is overcommitted ({what}), so its kubelet may reject a pod'
    assert rig.metrics.node_overcommits.labels().value == 1


@pytest.mark.parametrize(
    ("pods", "listing"),
    [
        ([bound(OURS), bound(rival("fits"))], False),
        ([bound(rival("no own pod")), bound(rival("r", "2"))], False),
        ([bound(OURS), rival("created there", "2").on("n")], False),
        ([bound(OURS), bound(rival("r").requests({"example.com/backed-by-devices": "1"}))], False),
        ([bound(OURS), bound(rival("r", "2"))], True),
    ],
)
def test_nothing_else_is_reported(pods, listing):
    rig = watched(listing=listing)
    rig.put(*pods)
    assert rig.notes("NodeOvercommitted") == []


async def test_an_assumed_pod_is_no_overcommit():
    rig = watched()
    release = queue_binds(rig)
    rig.put(OURS)
    await attempt(rig)
    rig.put(bound(rival("r", "2")))
    release.set()
    await rig.scheduler.settle()
    assert (rig.node_of("p"), rig.notes("NodeOvercommitted")) == ("", [])
