"""Keyed background work."""

import asyncio
from functools import partial

import pytest

from scheduler.client import workqueue
from scheduler.client.errors import ApiError, NotLeadingError, TransportError
from scheduler.client.workqueue import WORKERS, WorkQueue
from tests.concurrency.turns import Turns


async def test_concurrency_is_bounded_and_only_the_latest_work_of_a_key_runs():
    started, release = [], asyncio.Event()

    async def work(value):
        started.append(value)
        await release.wait()

    async with asyncio.TaskGroup() as tasks:
        queue = WorkQueue(tasks.create_task)
        for number in range(20):
            queue.put(str(number), partial(work, number))
        await asyncio.sleep(0)
        assert started == list(range(WORKERS))
        queue.put("0", partial(work, "replaced"))
        queue.put("0", partial(work, "latest"))
        queue.discard("19")
        release.set()
    assert started == [*range(19), "latest"]


@pytest.mark.parametrize(
    ("error", "lines"), [(ApiError(403, "Forbidden", "no"), 1), (TransportError("lost"), 1), (NotLeadingError(), 0)]
)
async def test_failures_are_retried_and_logged_once(monkeypatch, caplog, error, lines):
    monkeypatch.setattr(workqueue, "FIRST_DELAY", 0.001)
    errors, done = [error] * 3, asyncio.Event()

    async def work():
        if errors:
            raise errors.pop()
        done.set()

    async with asyncio.timeout(30), asyncio.TaskGroup() as tasks:
        WorkQueue(tasks.create_task).put("write", work)
        await done.wait()
    assert caplog.text.count(f"cannot write, will retry: {error}") == lines


async def test_work_that_is_not_urgent_runs_later(monkeypatch):
    monkeypatch.setattr(workqueue, "COALESCE", 0.001)
    workers, done = asyncio.Queue(), asyncio.Queue()
    WorkQueue(workers.put_nowait).put("write", partial(done.put, "written"), urgent=False)
    assert workers.empty()
    await (await asyncio.wait_for(workers.get(), 30))
    assert done.get_nowait() == "written"


async def test_other_tasks_run_between_pieces_of_work_that_never_wait():
    turns = Turns()

    async def work():
        turns.note()

    async with asyncio.TaskGroup() as tasks:
        queue = WorkQueue(tasks.create_task)
        for number in range(100):
            queue.put(str(number), work)
    assert turns.total == 100
    assert turns.most <= WORKERS
