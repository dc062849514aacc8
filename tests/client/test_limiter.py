from __future__ import annotations

import asyncio

import pytest

from scheduler.client.limiter import RateLimiter


@pytest.mark.parametrize("qps", [0, -1])
def test_zero_or_negative_qps_means_no_limit(qps):
    assert RateLimiter.of(qps, 100) is None


def test_a_burst_goes_at_once_and_then_one_each_period():
    limiter = RateLimiter(qps=50, burst=3)
    assert [limiter.reserve(10.0) for _ in range(5)] == pytest.approx([0, 0, 0, 0.02, 0.04])


def test_unused_time_fills_the_bucket_up_to_the_burst():
    limiter = RateLimiter(qps=50, burst=3)
    for _ in range(3):
        limiter.reserve(0.0)
    assert limiter.reserve(0.02) == pytest.approx(0)
    assert [limiter.reserve(100.0) for _ in range(4)] == pytest.approx([0, 0, 0, 0.02])


@pytest.mark.looptime
async def test_a_cancelled_wait_gives_its_token_back():
    limiter = RateLimiter(qps=1, burst=1)
    assert [limiter.reserve(0.0) for _ in range(2)] == [0, 1]
    waiting = asyncio.create_task(limiter.pause(1))
    await asyncio.sleep(0.5)
    waiting.cancel()
    with pytest.raises(asyncio.CancelledError):
        await waiting
    assert limiter.reserve(0.5) == pytest.approx(0.5)


def test_a_token_is_taken_only_if_it_is_there():
    limiter = RateLimiter(qps=10, burst=1)
    assert [limiter.take(0.0), limiter.take(0.0), limiter.take(0.05)] == [True, False, False]
    assert limiter.take(0.1)
    limiter.refund()
    assert limiter.take(0.1)


async def served_at(limiter, flow):
    await limiter.wait(flow)
    return asyncio.get_running_loop().time()


@pytest.mark.looptime
async def test_flows_take_turns_at_the_same_total_rate():
    limiter = RateLimiter(qps=1, burst=1)
    assert await asyncio.gather(*(served_at(limiter, flow) for flow in "aaaaabb")) == [0, 1, 3, 5, 6, 2, 4]


@pytest.mark.looptime
async def test_the_token_of_a_cancelled_waiter_goes_to_the_next_or_back():
    limiter = RateLimiter(qps=1, burst=1)
    first, cancelled, last = (asyncio.create_task(served_at(limiter, "a")) for _ in range(3))
    await first
    cancelled.cancel()
    assert await last == 1
    await asyncio.sleep(1.5)
    assert limiter.take(2.5)
