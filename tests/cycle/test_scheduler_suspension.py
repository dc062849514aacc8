"""What continues and what waits while a scheduling attempt is suspended."""

import asyncio

from scheduler.framework.interface import PermitPlugin
from scheduler.framework.per_node import NodeFilterPlugin
from scheduler.framework.status import Code, Status
from tests.builders import node, pod
from tests.cycle.rig import PROFILE, Rig, profile_of, suspended


class Waits(PermitPlugin):
    name = "Waits"

    def permit(self, cycle, node):
        return (Status(Code.WAIT), 60.0) if cycle.pod.name == "first" else (None, 0.0)


def rig_with_a_waiting_pod():
    rig = Rig(Waits())
    rig.put(node("n"), pod("first").priority(1), pod("slow"))
    return rig


async def test_the_attempt_sees_the_state_it_began_with_and_misses_no_event():
    rig = Rig()
    rig.put(node("small").capacity(cpu="1"), pod("slow").cpu("2"))
    async with suspended(rig):
        rig.put(node("large").capacity(cpu="4"))
        assert "large" not in rig.state.nodes
    await rig.run()
    assert rig.notes()[0].startswith("0/1 nodes are available")
    assert rig.node_of("slow") == "large"


async def test_earlier_pods_are_bound_during_the_attempt():
    rig = rig_with_a_waiting_pod()
    async with suspended(rig):
        next(iter(rig.scheduler.waiting)).allow("Waits")
        await rig.scheduler.settle()
        assert (rig.node_of("first"), rig.node_of("slow")) == ("n", "")


async def test_a_rollback_waits_for_the_attempt():
    rig = rig_with_a_waiting_pod()
    async with suspended(rig):
        next(iter(rig.scheduler.waiting)).preempt("Waits", "no")
        await rig.scheduler.settle()
        assert [one.name for one in rig.state.pods] == ["first"]
    assert [one.name for one in rig.state.pods] == ["slow"]


async def test_a_profile_change_waits_for_the_attempt():
    rig = Rig(Waits())
    rig.put(node("n"), pod("slow"))
    old = rig.scheduler.profiles[PROFILE]
    new = profile_of(*old.plugins.values())
    async with suspended(rig):
        rig.scheduler.change_profile(new)
        assert rig.scheduler.profiles[PROFILE] is old
    assert rig.scheduler.profiles[PROFILE] is new


async def test_stopping_abandons_the_attempt():
    rig = Rig()
    rig.put(node("n"), pod("slow"))
    async with suspended(rig):
        rig.scheduler.stop()
    assert (rig.node_of("slow"), rig.outcomes, rig.scheduler.lock.held) == ("", [], False)


async def test_a_slow_per_node_plugin_yields_between_nodes(monkeypatch):
    monkeypatch.setattr("scheduler.concurrency.suspension._CHECKPOINT_INTERVAL", 0.0)
    order = []

    class Slow(NodeFilterPlugin):
        name = "Slow"

        def filter_node(self, cycle, node):
            order.append(node.name)
            asyncio.get_running_loop().call_soon(order.append, "loop")

    rig = Rig(Slow())
    rig.put(node("a"), node("b"), pod("slow"))
    async with suspended(rig):
        pass
    assert order == ["a", "loop", "b", "loop"]
