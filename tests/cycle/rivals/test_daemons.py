"""A node that has just become eligible for a DaemonSet keeps room for its pod."""

import pytest

from scheduler.cycle.rivals import daemons
from tests.builders import expression, node, pod, term
from tests.cycle.rig import PROFILE
from tests.cycle.rivals.rig import TIMEOUT, add_daemon_set, attempt, rival, unschedulable, yielding, yielding_rig

READY = node("n").capacity(cpu="2").label(pool="gpu")
NOT_READY = READY.taint("node.kubernetes.io/not-ready")
WORK = [pod("a").cpu("1"), pod("b").cpu("1")]
DAEMON = rival("agent-n", "500m").owned_by("DaemonSet", "agent")
DAEMON = DAEMON.requires_node(term(fields=[expression("metadata.name", "In", "n")]))


def rig_with(*items, cpu="500m", **daemon_set):
    rig = yielding_rig()
    rig.scheduler.handle.declarations.watch(rig, daemons.WATCHES)
    rig.cluster.sync()
    rig.put(*items)
    add_daemon_set(rig.cluster, cpu, **daemon_set)
    return rig


def bound(rig):
    return sum(bool(rig.node_of(name)) for name in "ab")


@pytest.mark.parametrize("resources", ["requests", "limits"])
@pytest.mark.parametrize("before", [[], [NOT_READY], [READY.label(pool="cpu")]], ids=["new", "untainted", "relabelled"])
async def test_the_daemon_pod_goes_first(before, resources):
    rig = rig_with(*before, nodeSelector={"pool": "gpu"}, resources=resources)
    rig.put(READY, *WORK)
    await attempt(rig)
    assert yielding(rig) == ["a", "b"]
    rig.put(DAEMON, DAEMON.on("n"))
    await rig.scheduler.settle()
    await rig.run()
    assert bound(rig) == 1


@pytest.mark.parametrize(
    ("before", "daemon_set"),
    [
        ([], {"nodeSelector": {"pool": "cpu"}}),
        ([], {"cpu": "0"}),
        ([], {"schedulerName": PROFILE}),
        ([READY.label(rack="1")], {}),
        ([NOT_READY], {"tolerations": [{"operator": "Exists"}]}),
        ([NOT_READY, DAEMON.cpu("0").on("n")], {}),
    ],
    ids=["not selected", "room for all", "Berth's own", "eligible before", "tolerated before", "has its pod"],
)
async def test_otherwise_no_pod_waits(before, daemon_set):
    rig = rig_with(*before, **daemon_set)
    rig.put(READY, *WORK)
    await attempt(rig)
    assert bound(rig) == 2


@pytest.mark.parametrize(("created", "seconds"), [([], TIMEOUT), ([unschedulable(DAEMON)], 1)])
async def test_a_pod_that_never_comes_is_not_waited_for_long(created, seconds):
    rig = rig_with()
    rig.put(READY, *WORK)
    await attempt(rig)
    rig.put(*created)
    rig.waits.advance(seconds)
    await rig.scheduler.settle()
    assert bound(rig) == 2


async def test_a_template_that_cannot_be_read_is_logged_and_delays_nobody(caplog):
    rig = rig_with(cpu="much")
    rig.put(READY, *WORK)
    await attempt(rig)
    assert (bound(rig), "daemonsets.apps default/agent" in caplog.text) == (2, True)
