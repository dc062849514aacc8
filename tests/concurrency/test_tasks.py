"""Tasks that nobody awaits."""

import asyncio

from scheduler.concurrency.tasks import Tasks


async def test_a_task_is_listed_until_it_ends_and_only_a_failure_is_logged(caplog):
    async def fail():
        raise OSError("broken")

    tasks = Tasks()
    tasks.start(asyncio.sleep(60))
    (sleeping,) = tasks
    tasks.start(fail())
    await asyncio.wait(tasks - {sleeping})
    assert tasks == {sleeping}
    sleeping.cancel()
    await asyncio.wait([sleeping])
    assert not tasks
    assert [str(record.exc_info[1]) for record in caplog.records] == ["broken"]


async def test_close_also_drops_the_work_that_a_cancelled_task_starts():
    async def restart():
        try:
            await asyncio.sleep(60)
        finally:
            tasks.start(asyncio.sleep(60))

    tasks = Tasks()
    tasks.start(restart())
    await asyncio.sleep(0)
    await tasks.close()
    assert asyncio.all_tasks() == {asyncio.current_task()}
