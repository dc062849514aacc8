"""Changes and tasks that wait for a suspended attempt."""

import asyncio
from concurrent.futures import Future
from types import SimpleNamespace

import pytest

from scheduler.concurrency.state_lock import StateLock
from scheduler.concurrency.suspension import wait_for
from tests.concurrency.turns import Turns, yield_at_every_checkpoint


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


@pytest.fixture
def lock(monkeypatch):
    """A lock that yields after every deferred change."""
    yield_at_every_checkpoint(monkeypatch)
    lock = StateLock()
    lock.slices_changes = True
    return lock


@pytest.mark.parametrize("ending", ["result", "exception", "cancellation"])
async def test_a_backlog_yields_however_the_holder_ends(lock, ending):
    turns, response = Turns(), Future()
    holder = asyncio.create_task(lock.run_exclusive(lambda: 1 / wait_for(response)))
    await asyncio.sleep(0)
    for _ in range(10):
        lock.call(turns.note)
    if ending == "cancellation":
        holder.cancel()
    else:
        response.set_result(int(ending == "result"))
    (outcome,) = await asyncio.gather(holder, return_exceptions=True)
    assert type(outcome) is {"result": float, "exception": ZeroDivisionError}.get(ending, asyncio.CancelledError)
    assert (turns.total, turns.most, lock.held) == (10, 1, False)


@pytest.mark.parametrize(("new_changes", "longest"), [(0, 10), (2, 200)])
async def test_only_a_shrinking_backlog_counts_as_progress(lock, monkeypatch, new_changes, longest):
    clock, ages = SimpleNamespace(now=0, monotonic=lambda: clock.now), []
    monkeypatch.setattr("scheduler.concurrency.state_lock.time", clock)

    def change():
        ages.append(lock.held_for)
        clock.now += 10
        for _ in range(new_changes if len(ages) <= 20 else 0):
            lock.call(change)

    await lock.apply(lambda: [lock.call(change) for _ in range(20)])
    assert max(ages) == longest


@pytest.mark.parametrize(("sliced", "most"), [(True, 1), (False, 10)])
async def test_changes_of_many_tasks_yield_and_keep_their_order(lock, sliced, most):
    turns, order = Turns(), []
    lock.slices_changes = sliced
    await asyncio.gather(*(lock.apply(lambda each: turns.note() or order.append(each), n) for n in range(10)))
    assert (order, turns.most, lock.held) == (list(range(10)), most, False)


async def test_an_attempt_that_was_waiting_for_its_turn_sees_all_applied_changes(lock):
    for delay in range(5):
        applied = []
        attempts = [asyncio.create_task(lock.run_exclusive(applied.__len__)) for _ in range(4)]
        for _ in range(delay):
            await asyncio.sleep(0)
        await lock.apply(lambda applied=applied: [lock.call(applied.append, n) for n in range(10)])
        assert set(await asyncio.gather(*attempts)) <= {0, 10}
        assert (len(applied), lock.held) == (10, False)


async def test_an_attempt_that_got_its_turn_just_before_a_change_waits_for_it(lock):
    applied = []

    async def first():
        await lock.run_exclusive(lambda: None)
        await lock.apply(applied.append, "change")

    await asyncio.gather(first(), lock.run_exclusive(lambda: applied.append("attempt")))
    assert applied == ["change", "attempt"]


@pytest.mark.parametrize("repeated", [False, True])
@pytest.mark.parametrize("delay", range(1, 8))
async def test_cancellation_loses_no_change_and_frees_the_lock(lock, delay, repeated):
    applied = []

    async def twice():
        await lock.run_exclusive(lambda: None)
        applied.append("asked")
        await lock.apply(lambda: [lock.call(applied.append, n) for n in range(10)])

    tasks = [asyncio.create_task(work) for work in (twice(), lock.run_exclusive(lambda: None))]
    for _ in range(delay):
        await asyncio.sleep(0)
    for _ in range(1 + repeated):
        for task in tasks:
            task.cancel()
        await asyncio.sleep(0)
    await asyncio.wait(tasks)
    assert applied in ([], ["asked", *range(10)])
    assert not lock.held
