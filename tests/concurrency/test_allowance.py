"""The time limit that an attempt's searches share."""

import asyncio

from scheduler.concurrency.allowance import Allowance, spend, time_left


def test_searches_share_nothing_without_an_allowance():
    spend("a", 4)
    assert time_left("a", 10) == 10


async def test_each_namespace_uses_up_its_own_time_until_the_next_attempt():
    allowance = Allowance()
    allowance.open()
    spend("a", 4)
    spend("a", 3)
    assert (time_left("a", 10), time_left("b", 10)) == (3, 10)
    allowance.open(limit=2)
    assert (time_left("a", 10), time_left("a", 1)) == (2, 1)


async def test_a_task_that_an_attempt_started_is_not_limited_after_it():
    async def left():
        return time_left("a", 10)

    allowance = Allowance()
    allowance.open(limit=1)
    task = asyncio.create_task(left())
    allowance.close()
    assert await task == 10
