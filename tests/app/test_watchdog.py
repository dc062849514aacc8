"""Stuck attempts and a blocked event loop."""

import asyncio
import queue

from scheduler.app.watchdog import Watchdog
from scheduler.client.supervise import stop_task
from scheduler.concurrency.state_lock import StateLock


async def test_an_attempt_that_does_not_end_fails_the_check():
    lock, stuck = StateLock(), asyncio.Event()
    watchdog = Watchdog(lock, 0.05, stuck.set, tick=0.01, leave=lambda _: None)
    task = asyncio.create_task(watchdog.run())
    await asyncio.sleep(0.1)
    assert not watchdog.check.run()
    lock.hold()
    await stuck.wait()
    lock.release()
    assert "did not end within 0.05s" in watchdog.check.run()
    await stop_task(task)


async def test_a_blocked_loop_ends_the_process_and_logs_where(caplog):
    codes = queue.SimpleQueue()
    task = asyncio.create_task(Watchdog(StateLock(), 0.3, lambda: None, tick=0.03, leave=codes.put).run())
    await asyncio.sleep(0)
    assert codes.get(timeout=60) == 1
    await stop_task(task)
    assert [record.levelname for record in caplog.records] == ["WARNING", "CRITICAL"]
    assert "codes.get(timeout=60)" in caplog.messages[-1]
