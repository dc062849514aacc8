"""Events are written with patience, or dropped and counted."""

from __future__ import annotations

import asyncio
import random
from functools import partial

import pytest

from scheduler.api.objects import ObjectReference
from scheduler.client.eventwriter import EventSettings, EventWriter
from scheduler.client.interface import Event, EventSeries
from scheduler.client.slots import Slots
from tests.fakes.apiserver import gated, no_answer, reply, status

EVENTS = "/apis/events.k8s.io/v1/namespaces/ns/events"
OK = reply({}, 201)


def event(name="a.1", count=None, namespace="ns"):
    series = EventSeries(count=count, last_observed_time="2027-01-15T08:00:00.000000Z") if count else None
    return Event(
        name=name,
        namespace=namespace,
        event_time="2027-01-15T08:00:00.000000Z",
        reporting_controller="berth",
        reporting_instance="berth-host",
        action="Binding",
        reason="Scheduled",
        type="Normal",
        regarding=ObjectReference(kind="Pod", namespace="ns", name="a"),
        note="Successfully assigned ns/a to n1",
        series=series,
    )


def names(server):
    return {request.body["metadata"]["name"] for request in server.requests}


def writing(session, on_sent=lambda: None, **settings):
    """A writer with little patience, unless the settings say otherwise."""
    return EventWriter(
        session,
        Slots(2),
        settings=EventSettings(**{"pause": 0.001} | settings),
        on_dropped=None,
        rng=random.Random(1),
        on_sent=on_sent,
    )


@pytest.fixture
def writer(session):
    return partial(writing, session)


async def test_an_event_is_created_as_the_api_takes_it(server, writer):
    server.on("POST", EVENTS, OK)
    events = writer()
    events.create_event(event())
    assert await events.drain(5)
    body = server.requests[0].body
    assert body["apiVersion"] == "events.k8s.io/v1"
    assert body["metadata"] == {"name": "a.1", "namespace": "ns"}
    assert body["reportingInstance"] == "berth-host"
    assert body["regarding"]["kind"] == "Pod"
    assert "series" not in body
    assert events.dropped == 0


async def test_a_series_is_a_patch(server, writer):
    server.on("PATCH", EVENTS + "/a.1", OK)
    events = writer()
    events.patch_event(event(count=2))
    assert await events.drain(5)
    assert server.requests[0].body == {"series": {"count": 2, "lastObservedTime": "2027-01-15T08:00:00.000000Z"}}


async def test_a_series_whose_event_is_gone_is_created(server, writer):
    server.on("POST", EVENTS, OK)
    events = writer()
    events.patch_event(event(count=7))
    assert await events.drain(5)
    assert [r.method for r in server.requests] == ["PATCH", "POST"]
    assert server.requests[1].body["series"]["count"] == 7


async def test_a_series_that_meets_its_event_just_created_is_patched_again(server, writer, eventually):
    server.on("PATCH", EVENTS + "/a.1", status(404), OK)
    server.on("POST", EVENTS, status(409, "AlreadyExists"))
    writer().patch_event(event(count=2))
    await eventually(lambda: [r.method for r in server.requests] == ["PATCH", "POST", "PATCH"])


async def test_trouble_with_the_connection_is_retried_up_to_twelve_times(server, writer, eventually):
    server.on("POST", EVENTS, no_answer())
    events = writer()
    events.create_event(event())
    await eventually(lambda: events.dropped == 1)
    assert len(server.requests) == 12


@pytest.mark.parametrize("refusal", [status(403, "Forbidden"), status(409, "AlreadyExists"), status(500)])
async def test_a_refusal_is_not_retried(server, writer, eventually, refusal):
    server.on("POST", EVENTS, refusal)
    events = writer()
    events.create_event(event())
    await eventually(lambda: events.dropped == 1)
    assert len(server.requests) == 1


async def test_more_than_may_wait_are_dropped_and_counted(server, session):
    gate, dropped = asyncio.Event(), []
    server.on("POST", EVENTS, gated(gate, OK))
    events = EventWriter(
        session,
        Slots(2),
        settings=EventSettings(waiting=3),
        on_dropped=lambda: dropped.append(1),
        rng=random.Random(1),
    )
    for number in range(5):
        events.create_event(event(f"a.{number}"))
    assert len(dropped) == events.dropped == 2
    gate.set()
    assert await events.drain(5)
    assert len(server.requests) == 3


async def test_a_namespace_that_fills_the_backlog_loses_its_own_events(server, writer, eventually):
    other = EVENTS.replace("/ns/", "/other/")
    server.on("POST", EVENTS, OK)
    server.on("POST", other, OK)
    events = writer(waiting=10)
    for number in range(12):
        events.create_event(event(f"a.{number}"))
    events.create_event(event("b.1", namespace="other"))
    assert await events.drain(5)
    assert (len(server.seen("POST", EVENTS)), len(server.seen("POST", other)), events.dropped) == (9, 1, 3)


async def test_draining_gives_up_what_does_not_get_through(server, writer):
    gate = asyncio.Event()
    server.on("POST", EVENTS, gated(gate, OK))
    events = writer()
    events.create_event(event())
    assert not await events.drain(0.05)
    assert events.dropped == 1
    gate.set()


class TestWithoutATask:
    """Where events can be sent at once, as over HTTP/2."""

    @pytest.fixture
    def writer(self, direct):
        return partial(writing, direct)

    async def test_only_so_many_are_under_way_at_a_time(self, server, writer, eventually):
        gate, sent = asyncio.Event(), []
        server.on("POST", EVENTS, gated(gate, OK))
        events = writer(on_sent=lambda: sent.append(1))
        for number in range(100):
            events.create_event(event(f"a.{number}"))
        assert len(sent) == 2  # one for each slot
        gate.set()
        assert await events.drain(5)
        assert len(sent) == len({request.body["metadata"]["name"] for request in server.requests}) == 100

    async def test_a_refusal_is_not_retried(self, server, writer, eventually):
        server.on("POST", EVENTS, status(403, "Forbidden"))
        events = writer()
        events.create_event(event())
        await eventually(lambda: events.dropped == 1)
        assert len(server.requests) == 1

    @pytest.mark.parametrize("trouble", [no_answer(), status(429, "TooManyRequests"), status(401)])
    async def test_trouble_is_left_to_patience(self, server, direct, writer, trouble):
        server.on("POST", EVENTS, trouble, OK)
        events = writer()
        events.create_event(event())
        assert await events.drain(5)
        assert (len(server.requests), direct.begun, events.dropped) == (2, 1, 0)

    @pytest.mark.parametrize("response", [OK, no_answer(), status(403, "Forbidden")], ids=["ok", "cut", "refused"])
    async def test_a_response_after_the_drain_starts_no_write(self, server, direct, writer, eventually, response):
        gate = asyncio.Event()
        server.on("POST", EVENTS, gated(gate, response))
        events = writer()
        for number in range(10):
            events.create_event(event(f"a.{number}"))
        await eventually(lambda: len(server.requests) == 2)
        assert not await events.drain(0)
        gate.set()
        await direct.responses()
        assert not [task for task in asyncio.all_tasks() if task.get_coro().__qualname__ == "EventWriter._work"]
        assert (direct.begun, len(server.requests), events.dropped) == (2, 2, 10)

    async def test_a_series_is_a_patch_all_the_same(self, server, direct, writer):
        server.on("PATCH", EVENTS + "/a.1", OK)
        events = writer()
        events.patch_event(event(count=2))
        assert await events.drain(5)
        assert direct.begun == 0


async def test_an_event_that_waits_for_another_try_holds_up_no_other(server, writer, eventually):
    server.on("POST", EVENTS, no_answer(), OK)
    events = writer(pause=60.0)
    events.create_event(event("a.1"))
    await eventually(lambda: len(server.requests) == 1)
    events.create_event(event("a.2"))
    await eventually(lambda: len(server.requests) == 2)
    assert not await events.drain(0.01)
    assert events.dropped == 1


async def test_events_that_are_held_are_written_once_they_are_released(server, writer, eventually):
    server.on("POST", EVENTS, OK)
    events = writer()
    events.hold()
    for number in range(40):
        events.create_event(event(f"a.{number}"))
    await asyncio.sleep(0.01)
    assert not server.requests
    events.release()
    await eventually(lambda: len(server.requests) == 40)
    assert len({request.body["metadata"]["name"] for request in server.requests}) == 40


async def test_one_that_is_repeated_meanwhile_is_created_as_a_series(server, writer):
    server.on("POST", EVENTS, OK)
    events = writer()
    events.hold()
    events.create_event(event())
    events.patch_event(event(count=2))
    assert await events.drain(5)
    (request,) = server.requests
    assert (request.method, request.body["series"]["count"]) == ("POST", 2)


@pytest.mark.parametrize("at_once", [True, False])
async def test_many_that_wait_for_another_try_hold_up_no_others(server, session, direct, eventually, at_once):
    """As where a connection breaks, with all that were under way."""
    server.on("POST", EVENTS, no_answer())
    events = writing(direct if at_once else session, pause=60.0)
    events.hold()
    for number in range(40):
        events.create_event(event(f"a.{number}"))
    events.release()
    await eventually(lambda: len(names(server)) == 40)
    assert not await events.drain(0.01)


async def test_at_the_end_events_that_are_held_are_written_as_well(server, writer):
    server.on("POST", EVENTS, OK)
    events = writer()
    events.hold()
    for number in range(40):
        events.create_event(event(f"a.{number}"))
    assert await events.drain(5)
    assert len(server.requests) == 40
    assert events.dropped == 0
