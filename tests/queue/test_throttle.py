"""How long pods wait beside expensive attempts, on a clock that only attempts and waits move."""

import asyncio
import statistics
from collections import Counter

import pytest

from scheduler.concurrency.allowance import time_left
from scheduler.cycle.group.trigger import Trigger
from scheduler.queue import throttle
from tests.builders import pod
from tests.fakes.devices import user
from tests.queue.waitingroom import Room

TIMEOUT = 10.0


class Loop(Room):
    """The scheduling loop. A pod with a cost searches for that long, at most, and then fails. Others are bound."""

    def __init__(self, *, enabled=True):
        super().__init__()
        self.throttle = self.queue.throttle
        self.throttle.enabled, self.throttle.clock = enabled, self.clock
        self.costs, self.turns, self.tried, self.waits, self._arrived = {}, Counter(), [], [], 0

    def create(self, namespace, name, cost=0.0, *, priority=0, claims=True):
        builder = pod(name).set("metadata.namespace", namespace).uid(f"{namespace}/{name}").priority(priority)
        self.costs[namespace, name] = cost
        self.queue.add(self.info(name, user(name, builder=builder) if claims else builder))

    def step(self):
        entry = self.pop()
        if entry is not None:
            self.queue.attempt(entry, self._attempt)
        return entry

    def _attempt(self, entry):
        cost, left = self.costs[entry.name], time_left(entry.pod.namespace, TIMEOUT)
        self.clock.advance(min(cost, left) or 0.001)
        self.tried.append(entry.pod.name)
        if cost:
            self.turns[entry.name] += left == TIMEOUT
            self.reject(entry)
        else:
            self.waits.append(self.clock.now - entry.added)
            self.queue.done(entry.pod.uid)

    async def run(self, seconds, each_second=lambda number: None, session=None):
        """An ordinary pod arrives each second. Those that arrive during an attempt are queued after it."""
        start = self.clock.now
        while self.clock.now < start + seconds:
            if session is not None:
                await self.throttle.run_session(session)
            now = self.clock.now
            while start + self._arrived <= now:
                self.clock.now = start + self._arrived
                self.create("plain", f"p{self._arrived}")
                each_second(self._arrived)
                self._arrived += 1
            self.clock.now = now
            self.queue.flush_backoff()
            if self.step() is None:
                self.clock.advance(0.1)


async def test_without_the_throttle_costly_pods_stall_the_others():
    loop = Loop(enabled=False)
    for index in range(3):
        loop.create("odd", f"c{index}", 60)
    await loop.run(600)
    assert statistics.median(loop.waits) > TIMEOUT
    assert max(loop.waits) > 2 * TIMEOUT


@pytest.mark.parametrize("cost", [0.08, 0.45, 3, 60])
@pytest.mark.parametrize(("pods", "priority"), [(3, 0), (50, 0), (50, 1000)])
async def test_most_pods_wait_for_no_expensive_attempt_and_none_for_two(pods, priority, cost):
    loop = Loop()
    for index in range(pods):
        loop.create("odd", f"c{index}", cost, priority=priority)
    await loop.run(max(4 * pods * min(cost, TIMEOUT), 60))
    assert sum(wait < 2 for wait in loop.waits) > 0.65 * len(loop.waits)
    assert max(loop.waits) < max(min(cost, TIMEOUT), 1) + 0.2
    assert len(+loop.turns) == pods


async def test_new_costly_pods_of_rising_priority_gain_nothing():
    loop = Loop()
    await loop.run(600, lambda number: loop.create("odd", f"c{number}", 60, priority=number))
    assert statistics.median(loop.waits) < 2
    assert max(loop.waits) < TIMEOUT + 0.2
    assert loop.turns.total() >= 20


async def test_costly_namespaces_share_one_budget_and_take_turns_whatever_their_priority():
    loop = Loop()
    for tenant in range(5):
        for index in range(4):
            loop.create(f"odd-{tenant}", f"c{index}", 60, priority=tenant)
    await loop.run(900)
    assert statistics.median(loop.waits) < 2
    assert max(loop.waits) < TIMEOUT + 4 * throttle.GRACE + 0.2  # Each new namespace has one brief search.
    assert max(loop.waits[30:]) < TIMEOUT + 0.2
    assert len(+loop.turns) == 20


@pytest.mark.parametrize("length", [0.6, 2.0, 8.0])
async def test_long_sessions_and_long_attempts_do_not_add_up_or_starve_each_other(length):
    loop, sessions = Loop(), []
    trigger = Trigger(loop.clock)

    async def session():
        if trigger.is_due(object):
            sessions.append(loop.clock.now)
            loop.clock.advance(length)
            trigger.rest(sessions[-1], progress=False)

    loop.create("odd", "c", 60, priority=1)
    loop.step()
    await loop.run(900, session=session)
    assert max(loop.waits) < TIMEOUT + 0.2
    assert statistics.median(loop.waits) < 2
    assert loop.turns["odd", "c"] > 15
    assert len(sessions) > 25


def test_cheap_attempts_and_one_short_delay_keep_the_order():
    loop = Loop()
    loop.create("a", "hiccup", 0.4, priority=999)
    for index in range(200):
        loop.create("ab"[index % 2], f"p{index}", 0.04, priority=-index)
    while loop.step():
        pass
    assert loop.tried == ["hiccup", *(f"p{index}" for index in range(200))]


def throttled_loop():
    loop = Loop()
    loop.create("plain", "first")
    loop.create("odd", "costly", 60)
    loop.step()
    loop.step()
    return loop


def test_costly_claims_do_not_hold_up_the_namespaces_pods_without_claims():
    loop = throttled_loop()
    loop.create("odd", "device")
    loop.create("odd", "web", claims=False)
    assert (loop.step().pod.name, loop.step()) == ("web", None)


def test_a_namespace_is_forgiven_once_its_waiting_pods_were_cheap():
    loop = throttled_loop()
    loop.create("odd", "a")
    loop.create("odd", "b")
    loop.clock.advance(2 * TIMEOUT)
    loop.step()
    assert list(loop.throttle.costly) == [("odd", True)]
    loop.step()
    assert not loop.throttle.costly


def test_a_namespace_without_waiting_pods_is_forgotten():
    loop = throttled_loop()
    loop.clock.advance(throttle.MEMORY + 1)
    loop.create("plain", "later")
    loop.step()
    assert not loop.throttle.costly


def test_a_scheduler_with_only_costly_pods_does_not_rest_until_another_pod_arrives():
    loop = Loop()
    for index in range(3):
        loop.create("odd", f"c{index}", 60, priority=1)
    assert loop.step()
    assert loop.step()
    loop.create("plain", "p")
    assert (loop.step().pod.name, loop.step()) == ("p", None)


def test_short_expensive_attempts_use_idle_time():
    loop = Loop()
    loop.create("plain", "first")
    for index in range(20):
        loop.create("odd", f"c{index}", 0.3)
    while loop.step():
        pass
    assert (len(loop.tried), list(loop.throttle.costly)) == (21, [("odd", True)])


async def test_a_waiting_scheduler_wakes_when_the_rest_ends():
    loop = throttled_loop()
    loop.create("odd", "next")
    loop.clock.advance(2 * (TIMEOUT - throttle.GRACE) - 0.01)
    assert not loop.queue.ready
    waiting = asyncio.create_task(loop.queue.wait())
    await asyncio.sleep(0)
    loop.clock.advance(0.02)
    await asyncio.wait_for(waiting, 30)
    assert loop.step().pod.name == "next"
