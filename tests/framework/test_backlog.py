"""Background writes that do not delay a shutdown."""

import asyncio

from scheduler.framework.backlog import Backlog, with_backlog
from tests.gangs.rig import GangRig


async def test_the_scheduler_waits_for_a_write_only_if_it_has_no_backlog():
    scheduler, written = GangRig().scheduler, asyncio.Event()
    handle = with_backlog(scheduler.handle)
    handle.spawn(written.wait())
    backlog = Backlog(scheduler.handle)
    handle.spawn(written.wait())
    assert await scheduler.settle(0) == 1
    waiting = asyncio.create_task(backlog.wait())
    await scheduler.settle(0.01)
    assert not waiting.done()
    written.set()
    await waiting


async def test_closing_cancels_the_tasks_and_drops_later_ones():
    backlog, started = Backlog(GangRig().scheduler.handle), []

    async def write():
        started.append(asyncio.current_task())
        await asyncio.Event().wait()

    backlog.spawn(write())
    await asyncio.sleep(0)
    await backlog.close()
    backlog.spawn(write())
    await asyncio.sleep(0)
    assert [task.cancelled() for task in started] == [True]


async def test_a_failure_is_logged(caplog):
    async def write():
        raise KeyError("status")

    backlog = Backlog(GangRig().scheduler.handle)
    backlog.spawn(write())
    await backlog.wait()
    assert caplog.messages == ["A background write failed"]
