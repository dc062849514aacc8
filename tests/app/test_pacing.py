"""Working in rounds while many pods are tried."""

from __future__ import annotations

import asyncio
from unittest.mock import Mock

import pytest

from scheduler.app.pacing import Pacer


class Thread:
    """A clock that stands still but for what the thread does, which sleeps without taking time."""

    def __init__(self) -> None:
        self.now = 100.0
        self.slept: list[float] = []
        self.heard: list[str] = []

    def clock(self) -> float:
        return self.now

    def sleep(self, seconds: float) -> None:
        self.slept.append(seconds)
        self.now += seconds

    def pacer(self, interval: float = 0.01) -> Pacer:
        return Pacer(
            interval,
            began=lambda: self.heard.append("began"),
            ended=lambda: self.heard.append("ended"),
            clock=self.clock,
            sleep=self.sleep,
        )


@pytest.fixture
def thread() -> Thread:
    return Thread()


async def turns(number: int) -> None:
    for _ in range(number):
        await asyncio.sleep(0)


async def test_few_pods_are_dealt_with_as_they_come(thread):
    pacer = thread.pacer()
    for _ in range(100):
        pacer.tried(1)
        thread.now += 0.01  # a hundred a second
        await turns(10)
    assert not pacer.bursting
    assert thread.slept == []


async def test_in_a_burst_rounds_begin_an_interval_apart(thread):
    pacer = thread.pacer()
    for _ in range(16):
        pacer.tried(1)
    assert pacer.bursting
    thread.now += 0.004  # of work
    await turns(7)
    assert thread.slept == [pytest.approx(0.006)]
    thread.now += 0.001
    await turns(7)
    assert thread.slept == [pytest.approx(0.006), pytest.approx(0.009)]


async def test_a_round_is_as_long_as_it_takes_for_thirty_two_pods_to_come(thread):
    pacer = thread.pacer(0.1)
    pacer.tried(500)
    for _ in range(200):
        pacer.tried(8)
        thread.now += 0.008  # a thousand a second
        pacer.tried(round(1000 * thread.slept[-1]) if thread.slept else 0)
        await turns(6)
    assert thread.slept[-1] + 0.008 == pytest.approx(0.032, rel=0.05)


async def test_and_no_longer_than_the_interval(thread):
    pacer = thread.pacer(0.02)
    pacer.tried(500)
    for _ in range(200):
        pacer.tried(4)  # 200 a second
        await turns(6)
    assert thread.slept == [pytest.approx(0.02)] * len(thread.slept)


async def test_many_pods_at_once_are_a_burst(thread):
    pacer = thread.pacer()
    pacer.tried(500)
    assert pacer.bursting


async def test_what_comes_in_gets_all_the_way_in_one_round(thread):
    """A watch has read something: its task, the queue's, the decision's, the bind's, and the write of the request."""
    pacer = thread.pacer()
    pacer.tried(500)
    steps = []

    async def chain(left: int) -> None:
        steps.append((left, len(thread.slept)))
        if left:
            await asyncio.create_task(chain(left - 1))

    await turns(7)
    slept = len(thread.slept)
    await chain(4)
    assert steps == [(left, slept) for left in (4, 3, 2, 1, 0)]


async def test_there_is_no_sleep_where_a_round_takes_as_long_as_the_interval(thread):
    pacer = thread.pacer()
    for _ in range(50):
        pacer.tried(20)
        thread.now += 0.01
        await turns(6)
    assert pacer.bursting
    assert thread.slept == []


async def test_rounds_end_with_the_burst(thread):
    pacer = thread.pacer()
    pacer.tried(16)
    while pacer.bursting:
        pacer.tried(1)  # a hundred a second
        await turns(6)
    assert len(thread.slept) == pytest.approx(10, abs=1)
    thread.now += 0.05
    pacer.tried(16)
    assert pacer.bursting


async def test_rounds_end_where_a_hundred_pods_a_second_have_an_event_each(thread):
    pacer = thread.pacer(0.07)
    pacer.tried(16)  # that came late, all at once
    while pacer.bursting:
        for _ in range(round(100 * thread.slept[-1]) if thread.slept else 0):
            pacer.tried(1)
            pacer.sent()
        await turns(6)
        assert thread.now < 101.0
    assert len(thread.slept) <= 3


async def test_rounds_go_on_as_long_as_the_burst(thread):
    pacer = thread.pacer()
    pacer.tried(16)
    for _ in range(200):
        pacer.tried(2)
        await turns(6)
    assert pacer.bursting
    assert thread.now == pytest.approx(102.0, abs=0.05)


async def test_others_hear_when_a_burst_begins_and_ends(thread):
    pacer = thread.pacer()
    pacer.tried(15)
    assert thread.heard == []
    pacer.tried(1)
    pacer.tried(1)
    assert thread.heard == ["began"]
    while pacer.bursting:
        await turns(6)
    assert thread.heard == ["began", "ended"]


async def test_what_is_left_of_a_burst_is_done_in_rounds_as_well(thread):
    pacer = thread.pacer()
    pacer.tried(16)
    while "ended" not in thread.heard:
        pacer.sent()
        pacer.sent()
        await turns(6)
    assert pacer.bursting
    pacer.tried(16)
    assert thread.heard == ["began", "ended", "began"]
    while pacer.bursting:
        await turns(6)
    for _ in range(16):
        pacer.sent()
    assert pacer.bursting
    assert thread.heard == ["began", "ended", "began", "ended"]


async def test_an_interval_of_nothing_never_waits(thread):
    pacer = thread.pacer(0.0)
    pacer.tried(500)
    await turns(20)
    assert not pacer.bursting
    assert thread.slept == []


@pytest.mark.looptime
async def test_without_rounds_a_burst_is_still_reported_and_reads_never_pause():
    transport, heard = Mock(asyncio.Transport, **{"is_closing.return_value": False}), []
    pacer = Pacer(
        0.0,
        began=lambda: heard.append("began"),
        ended=lambda: heard.append("ended"),
        clock=asyncio.get_running_loop().time,
        transports=lambda: [transport],
    )
    for _ in range(20):
        pacer.tried(20)
        await asyncio.sleep(0.05)
    assert heard == ["began"]
    await asyncio.sleep(0.5)
    assert heard == ["began", "ended"]
    assert not transport.pause_reading.called


async def test_timers_are_seen_to_between_rounds():
    pacer = Pacer(0.02)
    loop = asyncio.get_running_loop()
    pacer.tried(100)
    with pytest.raises(TimeoutError):
        async with asyncio.timeout(0.05):
            await loop.create_future()
    assert pacer.bursting


@pytest.mark.looptime
async def test_between_rounds_reads_pause_and_the_loop_keeps_running():
    transport = Mock(asyncio.Transport, **{"is_closing.return_value": False})
    pacer = Pacer(0.07, clock=asyncio.get_running_loop().time, transports=lambda: [transport])
    pacer.tried(100)
    await asyncio.sleep(0.03)
    assert (transport.pause_reading.call_count, transport.resume_reading.call_count) == (1, 0)
    await asyncio.sleep(1)
    assert not pacer.bursting
    assert transport.pause_reading.call_count == transport.resume_reading.call_count
