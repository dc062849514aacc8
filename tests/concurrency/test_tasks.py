"""Tasks that nobody awaits."""

import asyncio

from scheduler.concurrency.tasks import start_task


async def test_a_task_is_listed_until_it_ends_and_only_a_failure_is_logged(caplog):
    async def fail():
        raise OSError("broken")

    tasks = set()
    start_task(asyncio.sleep(60), tasks)
    (sleeping,) = tasks
    start_task(fail(), tasks)
    await asyncio.wait(tasks - {sleeping})
    assert tasks == {sleeping}
    sleeping.cancel()
    await asyncio.wait([sleeping])
    assert not tasks
    assert [str(record.exc_info[1]) for record in caplog.records] == ["broken"]
