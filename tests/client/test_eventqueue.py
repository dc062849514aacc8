"""Events that wait while many pods are to be bound."""

from __future__ import annotations

import asyncio
from collections import Counter, OrderedDict

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from scheduler.client.eventqueue import EventQueue
from tests.client.test_eventwriter import event

pytestmark = pytest.mark.looptime


class Taker:
    """Takes what may be taken, and notes when."""

    def __init__(self, *, patience: float = 5.0, most: int = 100) -> None:
        self.queue = EventQueue(patience=patience, most=most, ready=self.take)
        self.taken: list[tuple[str, float]] = []
        self.told: list[int] = []

    def take(self, events: int) -> None:
        self.told.append(events)
        while (found := self.queue.take()) is not None:
            self.taken.append((found[0].name, asyncio.get_running_loop().time()))

    def put(self, *names: str) -> None:
        for name in names:
            self.queue.put(event(name), patch=False)


@pytest.fixture
async def taker():
    return Taker()


async def test_as_long_as_nothing_holds_them_events_go_as_they_come(taker):
    taker.put("a", "b")
    assert taker.taken == [("a", 0), ("b", 0)]


async def test_what_is_held_goes_when_the_burst_has_ended_for_a_moment(taker):
    taker.queue.hold()
    taker.put("a", "b")
    await asyncio.sleep(1)
    taker.queue.release()
    await asyncio.sleep(1)
    assert taker.taken == [("a", 1.3), ("b", 1.3)]
    taker.put("c")
    assert taker.taken[2:] == [("c", 2)]


async def test_a_gap_in_the_burst_lets_nothing_go(taker):
    taker.queue.hold()
    taker.put("a")
    taker.queue.release()
    await asyncio.sleep(0.2)
    taker.queue.hold()
    await asyncio.sleep(1)
    assert taker.taken == []


async def test_none_waits_for_longer_than_its_patience(taker):
    taker.queue.hold()
    await asyncio.sleep(1)
    taker.put("a")
    await asyncio.sleep(4)
    taker.put("b")
    await asyncio.sleep(2)
    taker.put("c")
    await asyncio.sleep(5)
    assert taker.taken == [("a", 6), ("b", 6), ("c", 12)]


async def test_nor_do_more_wait_than_is_good():
    taker = Taker(most=3)
    taker.queue.hold()
    taker.put("a", "b")
    assert taker.taken == []
    taker.put("c", "d")
    assert taker.taken == [("a", 0), ("b", 0), ("c", 0)]


async def test_without_patience_none_is_held():
    taker = Taker(patience=0)
    taker.queue.hold()
    taker.put("a")
    assert taker.taken == [("a", 0)]


async def test_those_that_may_go_are_told_of_once(taker):
    taker.queue.hold()
    taker.put("a", "b", "c")
    taker.queue.open()
    assert taker.told == [3]
    taker.queue.open()
    assert taker.told == [3]


async def test_an_event_that_is_repeated_while_it_waits_is_written_once():
    queue = EventQueue(patience=5.0, most=100, ready=lambda events: None)
    queue.hold()
    assert queue.put(event("a"), patch=False)
    assert queue.put(event("b", count=2), patch=True)
    assert not queue.put(event("a", count=2), patch=True)
    assert not queue.put(event("b", count=3), patch=True)
    queue.open()
    assert queue.take() == (event("a", count=2), False)
    assert queue.take() == (event("b", count=3), True)
    assert queue.take() is None


async def test_namespaces_take_turns_and_one_that_is_not_admitted_is_skipped():
    queue = EventQueue(patience=5.0, most=100, ready=lambda events: None)
    for name in ("a1", "a2", "a3", "b1", "b2", "c1"):
        queue.put(event(name, namespace=name[0]), patch=False)
    assert [queue.take()[0].name for _ in range(3)] == ["a1", "b1", "c1"]
    assert queue.take(lambda namespace: namespace != "a")[0].name == "b2"
    assert queue.take(lambda namespace: namespace != "a") is None


def put(queue: EventQueue, namespace: str, number: int) -> None:
    queue.put(replace(event(f"e{number}"), namespace=namespace), patch=False)


@given(st.lists(st.tuples(st.sampled_from(["put", "put", "take", "displace"]), st.sampled_from("abc")), max_size=60))
def test_only_a_longest_backlog_is_displaced(steps):
    queue = EventQueue(patience=0, most=100, ready=lambda _events: None)

    def lengths() -> Counter[str]:
        return Counter({namespace: len(events) for namespace, events in queue._waiting.items()})

    for number, (step, namespace) in enumerate(steps):
        before = lengths()
        longest = max(before.values(), default=0)
        if step == "put":
            put(queue, namespace, number)
        elif step == "take":
            assert (queue.take(namespace.__eq__) is not None) == (namespace in before)
        else:
            possible = longest > before[namespace] + 1
            assert queue.displace(namespace) == possible
            assert [before[loser] for loser in (before - lengths()).elements()] == [longest] * possible


def test_displacing_does_not_visit_every_namespace():
    visited = set()

    class Backlog(OrderedDict):
        def __len__(self) -> int:
            visited.add(id(self))
            return super().__len__()

    queue = EventQueue(patience=0, most=100, ready=lambda _events: None)
    for number, namespace in enumerate("abcdefzzz"):
        put(queue, namespace, number)
    queue._waiting.update({namespace: Backlog(events) for namespace, events in queue._waiting.items()})
    assert queue.displace("a")
    assert len(visited) == 2
