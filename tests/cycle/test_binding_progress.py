"""Cancelling a PreBind task."""

import asyncio

from scheduler.cycle.binding_progress import PreBinding


async def test_the_first_reason_is_kept_and_a_finished_task_cannot_be_cancelled():
    task = asyncio.create_task(asyncio.Event().wait())
    running = PreBinding(task)
    assert [running.cancel("first"), running.cancel("second")] == [True, True]
    await asyncio.wait([task])
    assert (task.cancelled(), running.message, running.cancel("third")) == (True, "first", False)
