"""Doing the same for several items in one turn of the event loop."""

from __future__ import annotations

import asyncio

import pytest

from scheduler.cycle.deferred import DeferredBatch


async def test_the_work_is_done_for_all_of_them_in_the_next_turn():
    done = []
    turn = DeferredBatch(done.append)
    turn.add("a")
    turn.add("b")
    assert done == []
    await asyncio.sleep(0)
    assert done == ["a", "b"]
    turn.add("c")
    await asyncio.sleep(0)
    assert done == ["a", "b", "c"]


async def test_what_comes_of_the_work_is_done_at_once():
    done = []

    def work(number):
        done.append(number)
        if number < 3:
            turn.add(number + 1)

    turn = DeferredBatch(work)
    turn.add(1)
    await asyncio.sleep(0)
    assert done == [1, 2, 3]


async def test_where_it_fails_the_others_still_have_their_turn():
    done, problems = [], []
    asyncio.get_running_loop().set_exception_handler(lambda _, context: problems.append(context["exception"]))

    def work(item):
        if item == "bad":
            raise ValueError(item)
        done.append(item)

    turn = DeferredBatch(work)
    for item in ("a", "bad", "b", "bad"):
        turn.add(item)
    for _ in range(4):
        await asyncio.sleep(0)
    assert done == ["a", "b"]
    assert len(problems) == 2
    turn.add("c")
    await asyncio.sleep(0)
    assert done == ["a", "b", "c"]


@pytest.mark.parametrize("several", [1, 5])
async def test_it_takes_one_turn_however_many_there_are(several):
    done = []
    turn = DeferredBatch(done.append)
    for number in range(several):
        turn.add(number)
    await asyncio.sleep(0)
    assert len(done) == several
