"""When a pod yields, and when it no longer does."""

import asyncio

import pytest

from scheduler.cycle.rivals import yielding as module
from tests.builders import node, pod
from tests.cycle.rivals.rig import OTHER, attempt, rival, start_yielding, unschedulable, yielding, yielding_rig
from tests.fakes.devices import allocated, claim, user
from tests.plugins.dynamic_resources.writes import rig_with

NODE = node("n").capacity(cpu="1")
OURS = pod("p").cpu("1")


async def stop(rig):
    rig.scheduler.stop()
    await rig.scheduler.settle()


async def test_room_to_spare_needs_no_wait():
    rig = yielding_rig(node("n").capacity(cpu="8"), rival("r"), OURS)
    await attempt(rig)
    assert rig.node_of("p") == "n"


async def test_own_pods_are_no_rivals():
    rig = yielding_rig(NODE, OURS, pod("q").cpu("1"))
    await attempt(rig)
    assert rig.node_of("p") == "n"


@pytest.mark.parametrize("free", [lambda rig: rig.delete(pod("old")), lambda rig: rig.put(node("m").capacity(cpu="1"))])
async def test_an_unschedulable_rival_contends_for_new_room(free):
    rig = yielding_rig(NODE, pod("old").cpu("1").on("n"), unschedulable(rival("r")), OURS)
    await attempt(rig)
    free(rig)
    await attempt(rig)
    assert yielding(rig) == ["p"]
    rig.waits.advance(1)
    await rig.scheduler.settle()
    assert rig.node_of("p")


@pytest.mark.parametrize(("priority", "yields"), [(4, []), (5, ["p"])])
async def test_a_preemptor_keeps_its_room_from_lower_priorities(priority, yields):
    rig = yielding_rig(NODE, rival("r").priority(priority), OURS.priority(5).nominated("n"))
    await attempt(rig)
    assert yielding(rig) == yields
    await stop(rig)


async def test_a_pod_that_keeps_losing_still_yields():
    rig = yielding_rig(NODE, OURS)
    for number in range(4):
        rig.put(rival(f"r{number}"))
        await attempt(rig)
        assert yielding(rig) == ["p"]
        rig.put(rival(f"r{number}").on("n"))
        await rig.scheduler.settle()
        rig.delete(rival(f"r{number}"))
    rig.put(rival("last"))
    await attempt(rig)
    assert yielding(rig) == ["p"]
    rig.delete(rival("last"))
    await rig.scheduler.settle()
    assert (rig.node_of("p"), rig.scheduler.binding_cycle.check.yielding._spent) == ("n", {})


def other_berth(name="other-scheduler"):
    """Return a pod of another Berth release that yields."""
    return rival("r").scheduler(name).condition("PodScheduled", "False", "Yielding")


@pytest.mark.parametrize(
    ("theirs", "yields"),
    [
        (other_berth(), []),
        (other_berth("another-scheduler"), ["p"]),
        (other_berth().priority(1), ["p"]),
        (other_berth("another-scheduler").priority(-1), []),
    ],
    ids=["larger name", "smaller name", "higher priority", "lower priority"],
)
async def test_of_two_pods_that_yield_one_goes_first(theirs, yields):
    rig = yielding_rig(NODE, theirs, OURS)
    await attempt(rig)
    rig.waits.advance(2)  # longer than the wait for an unknown scheduler
    await asyncio.sleep(0.02)
    assert yielding(rig) == yields
    await stop(rig)


async def test_a_pod_that_was_unschedulable_and_now_yields_is_waited_for():
    rig = yielding_rig(NODE, unschedulable(rival("r").priority(1)), other_berth().priority(1), OURS)
    await attempt(rig)
    assert yielding(rig) == ["p"]
    await stop(rig)


@pytest.mark.parametrize(("kube_scheduler", "reason"), [("default-scheduler", "Yielding"), (OTHER, None)])
async def test_a_pod_says_that_it_yields_if_the_rival_may_be_a_berth(monkeypatch, kube_scheduler, reason):
    monkeypatch.setattr(module, "DEFAULT_SCHEDULER_NAME", kube_scheduler)
    rig = yielding_rig(NODE, rival("r"), OURS)
    await attempt(rig)
    rig.waits.advance(0.2)
    await asyncio.sleep(0.02)
    assert (yielding(rig), rig.condition("p") and rig.condition("p").reason) == (["p"], reason)
    rig.put(rival("r").on("n"))
    await rig.scheduler.settle()
    assert rig.condition("p").reason == "Unschedulable"


async def test_a_rival_that_cannot_be_evaluated_delays_nobody(monkeypatch, caplog):
    monkeypatch.setattr(module, "contender", lambda *_, **__: 1 / 0)
    rig = yielding_rig(NODE, rival("r"), rival("unreadable", "much"), OURS)
    await attempt(rig)
    assert rig.node_of("p") == "n"
    assert "Evaluating the rivals of pod default/p failed" in caplog.text


async def test_a_bound_rival_settles_only_when_its_allocation_is_seen():
    rig = rig_with(2)
    start_yielding(rig)
    rig.store(claim("r"))
    rig.put(user("r").scheduler(OTHER), user("r").scheduler(OTHER).on("n"))
    await attempt(rig)
    assert yielding(rig) == ["p"]
    rig.store(claim("r", status=allocated("n", "gpu-1")))
    await rig.scheduler.settle()
    assert (rig.node_of("p"), rig.devices("p")) == ("n", ["n/gpu-0"])
