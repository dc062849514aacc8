"""Synchronous code that waits or yields while the event loop runs."""

import asyncio
import threading
from concurrent.futures import Future

import pytest
from greenlet import getcurrent

from scheduler.concurrency.suspension import checkpoint, run_suspendable, wait_for, with_checkpoints, yield_after
from tests.concurrency.turns import yield_at_every_checkpoint


async def test_a_function_that_never_waits_is_never_suspended():
    assert await run_suspendable(lambda: 7, pytest.fail) == 7


async def test_the_loop_runs_while_the_function_waits():
    future, suspensions = Future(), []
    asyncio.get_running_loop().call_soon(future.set_result, 7)
    assert await run_suspendable(lambda: wait_for(future) + 1, lambda: suspensions.append(1)) == 8
    assert suspensions == [1]


async def test_the_exception_of_the_future_is_raised_in_the_function():
    future = Future()

    def function():
        with pytest.raises(KeyError):
            wait_for(future)
        raise ValueError("after the wait")

    with pytest.raises(ValueError, match="after the wait"):
        await run_suspendable(function, lambda: future.set_exception(KeyError()))


async def test_a_search_with_checkpoints_lets_timers_fire():
    fired = []
    asyncio.get_running_loop().call_later(0.03, fired.append, "timer")

    def search():
        while not fired:
            checkpoint()
        return fired

    assert await run_suspendable(search, lambda: None) == ["timer"]


async def test_cancellation_unwinds_the_function():
    unwound = []

    def function():
        try:
            wait_for(Future())
        finally:
            unwound.append(True)

    task = asyncio.create_task(run_suspendable(function, lambda: task.cancel()))
    with pytest.raises(asyncio.CancelledError):
        await task
    assert unwound == [True]


def test_without_a_loop_waiting_blocks_and_checkpoints_do_nothing():
    future = Future()
    threading.Timer(0.01, future.set_result, [7]).start()
    checkpoint()
    assert wait_for(future) == 7


@pytest.mark.looptime
@pytest.mark.parametrize(("blocked", "pause"), [(0.005, 0), (0.4, 0.1), (4, 0.5)])
async def test_the_pause_grows_with_the_time_that_others_waited(blocked, pause):
    clock = asyncio.get_running_loop().time
    start = clock()
    await yield_after(blocked)
    assert clock() - start == pytest.approx(pause)


async def test_an_idle_greenlet_is_reused_and_a_suspended_one_is_not():
    first, future = await run_suspendable(getcurrent, pytest.fail), Future()
    waiting = asyncio.create_task(run_suspendable(lambda: wait_for(future) or getcurrent(), lambda: None))
    await asyncio.sleep(0)
    assert await run_suspendable(getcurrent, pytest.fail) is not first
    future.set_result(None)
    assert await waiting is first


async def test_an_iteration_yields_only_between_its_items(monkeypatch):
    yield_at_every_checkpoint(monkeypatch)
    seen = []
    await run_suspendable(lambda: [seen.append(item) for item in with_checkpoints("ab")], lambda: seen.append("yield"))
    assert seen == ["a", "yield", "b"]


async def test_a_checkpoint_does_not_interrupt_the_cleanup_after_a_cancellation(monkeypatch):
    yield_at_every_checkpoint(monkeypatch)
    cleaned = []

    def function():
        try:
            wait_for(Future())
        finally:
            cleaned.extend(with_checkpoints("abc"))

    task = asyncio.create_task(run_suspendable(function, lambda: task.cancel()))
    with pytest.raises(asyncio.CancelledError):
        await task
    assert cleaned == list("abc")
