"""Changes and tasks that wait for a suspended attempt."""

import asyncio
from concurrent.futures import Future
from types import SimpleNamespace

import pytest

from scheduler.concurrency.state_lock import StateLock
from scheduler.concurrency.suspension import wait_for


def test_changes_apply_at_once_while_the_lock_is_free():
    lock, applied = StateLock(), []
    lock.call(applied.append, 1)
    assert (applied, lock.held_for, lock.release()) == ([1], 0, False)


def test_deferred_changes_apply_in_order_including_those_they_cause():
    lock, applied = StateLock(), []
    lock.hold()
    lock.call(lock.call, applied.append, 2)
    lock.call(applied.append, 1)
    assert applied == []
    assert lock.release()
    assert (applied, lock.held) == ([1, 2], False)


async def test_no_step_of_a_task_runs_while_the_lock_is_held():
    lock = StateLock()

    async def work():
        seen = []
        for delay in (0, 0.001) * 3:
            seen.append(lock.held)
            lock.hold()
            asyncio.get_running_loop().call_later(0.005, lock.release)
            await asyncio.sleep(delay)
        return seen

    assert await lock.between_attempts(work()) == [False] * 6
    assert any(await work())


async def test_a_timeout_inside_the_task_fires_while_it_waits_for_the_lock():
    lock = StateLock()

    async def work():
        async with asyncio.timeout(0.01):
            lock.hold()
            await asyncio.sleep(0)

    with pytest.raises(TimeoutError):
        await lock.between_attempts(work())
    assert lock.waiters == 0


async def test_exclusive_functions_take_turns_and_see_the_deferred_changes():
    lock, response, order = StateLock(), Future(), []
    first = asyncio.create_task(lock.run_exclusive(lambda: order.append(wait_for(response))))
    second = asyncio.create_task(lock.run_exclusive(lambda: order.append("second")))
    await asyncio.sleep(0)
    lock.call(order.append, "change")
    response.set_result("first")
    await asyncio.gather(first, second)
    assert (order, lock.held) == (["first", "change", "second"], False)


async def test_only_progress_resets_the_time_that_the_watchdog_sees(monkeypatch):
    lock, clock, ages = StateLock(), SimpleNamespace(now=0, monotonic=lambda: clock.now), []
    monkeypatch.setattr("scheduler.concurrency.state_lock.time", clock)

    def search():
        for _ in range(3):
            response = Future()
            asyncio.get_running_loop().call_soon(response.set_result, None)
            wait_for(response)
            clock.now += 10
            ages.append(lock.held_for)

    await lock.run_exclusive(search, progress=iter([1, 2, 2]).__next__)
    assert ages == [10, 10, 20]
