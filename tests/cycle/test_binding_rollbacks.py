"""The event loop runs while many reservations are rolled back, since each one runs the hints of the pending pods."""

import asyncio

import pytest

from scheduler.app.neighbors import isolate_tenants
from scheduler.cycle import outcome
from scheduler.framework.status import error
from tests.concurrency.turns import Turns, yield_at_every_checkpoint
from tests.contrib.coscheduling import rig as coscheduling
from tests.cycle.group.rig import GroupRig, SlowPreBind, Writer
from tests.gangs.rig import GangRig, machine, members

SIZE = 8


@pytest.fixture
def watch(monkeypatch):
    """Set a scheduler up as in `berth run`, and count its rollbacks per loop iteration."""

    def start(scheduler):
        yield_at_every_checkpoint(monkeypatch)
        isolate_tenants(scheduler)
        return Turns().watch(monkeypatch, scheduler.binding_cycle, "unreserve")

    return start


@pytest.mark.parametrize("live", [True, False])
async def test_pods_that_are_rejected_together_are_rolled_back_before_the_next_attempt(watch, live):
    rig = coscheduling.Rig(
        coscheduling.node("n", 100), coscheduling.group("g", SIZE + 1), *coscheduling.members("g", SIZE + 1)
    )
    scheduler = rig.scheduler
    await rig.step(SIZE)
    turns = watch(scheduler)
    scheduler.lock.slices_changes &= live
    for waiting in scheduler.waiting:
        waiting.reject("", "timeout")
    while not turns.total:  # noqa: ASYNC110 (there is no event for it)
        await asyncio.sleep(0)
    assert await scheduler.lock.run_exclusive(lambda: len(scheduler.state.assumed)) == 0
    assert await scheduler.settle() == 0
    assert (turns.total, turns.most) == (SIZE, 1 if live else SIZE)


def kubernetes_gang():
    rig = GangRig(writer=Writer)
    rig.group("g", SIZE)
    rig.put(machine("n", SIZE), *members("g", SIZE))
    return rig


@pytest.mark.parametrize("step", ["PreBind", "Bind"])
async def test_a_kubernetes_gang_that_fails_to_bind(watch, step):
    rig = kubernetes_gang()
    if step == "Bind":
        rig.writer.failing.update(f"g-{index}" for index in range(SIZE))
    else:
        slow = SlowPreBind("g-1")
        slow.result.set_result(error("no disk"))
        rig.scheduler.profiles["default-scheduler"].pre_bind.append(slow)
    turns = watch(rig.scheduler)
    await rig.scheduler.lock.run_exclusive(rig.scheduler.schedule_next)
    assert await rig.scheduler.settle() == 0
    assert (turns.total, turns.most, len(rig.state.assumed), len(rig.queue)) == (SIZE, 1, 0, SIZE)


async def test_a_kubernetes_gang_whose_last_member_cannot_be_reserved(watch, monkeypatch):
    rig = kubernetes_gang()
    reserve = rig.scheduler.binding_cycle.reserve

    def all_but_the_last(profile, cycle, *args):
        return outcome.error("no") if len(rig.state.assumed) == SIZE - 1 else reserve(profile, cycle, *args)

    monkeypatch.setattr(rig.scheduler.binding_cycle, "reserve", all_but_the_last)
    turns = watch(rig.scheduler)
    await rig.scheduler.lock.run_exclusive(rig.scheduler.schedule_next)
    assert (turns.total, turns.most, len(rig.state.assumed), rig.bound()) == (SIZE - 1, 1, 0, {})


async def test_a_volcano_gang_that_fails_in_pre_bind(watch):
    rig, slow = GroupRig(SIZE), SlowPreBind("g1")
    slow.result.set_result(error("no disk"))
    rig.profile.pre_bind.append(slow)
    rig.add_gang("g", SIZE)
    turns = watch(rig.scheduler)
    await rig.runner.step()
    assert await rig.scheduler.settle() == 0
    assert (turns.total, turns.most, len(rig.state.assumed)) == (SIZE, 1, 0)


async def test_the_end_of_the_backoff_of_a_volcano_gang_whose_binds_failed(watch):
    rig = GroupRig(SIZE)
    rig.writer.failing.update(f"g{index}" for index in range(SIZE))
    rig.add_gang("g", SIZE)
    await rig.turn()
    turns = watch(rig.scheduler)
    rig.writer.failing.clear()
    await rig.turn()
    assert (turns.total, turns.most, len(rig.bound())) == (SIZE, 1, SIZE)
