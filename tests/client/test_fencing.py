"""No write leaves after the lease is lost, wherever it was waiting. See test_http2 for the waits of HTTP/2."""

from __future__ import annotations

import asyncio
import math
import select
import socket
import ssl

import pytest
import trustme
import uvloop

from scheduler.api.objects import ObjectMeta, ObjectReference, PersistentVolume, PersistentVolumeClaim, PodCondition
from scheduler.client.auth import Connection
from scheduler.client.binding import BindSettings
from scheduler.client.dispatcher import Dispatcher, WriteSettings
from scheduler.client.errors import ApiError, BindAbortedError, NotLeadingError, TransportError
from scheduler.client.fencing import WriteFence
from scheduler.client.interface import Event
from scheduler.client.limiter import RateLimiter
from scheduler.client.transport.dialer import Dialer
from scheduler.client.transport.session import Session
from tests.fakes.apiserver import after, no_answer, pod, reply, status
from tests.fakes.h2server import Http2Server

POD = "/api/v1/namespaces/ns/pods/a"
CONDITION = PodCondition(type="PodScheduled", status="False")


class Lease:
    """A write window that the test sets, and its fence."""

    def __init__(self):
        self.window = 10.0
        self.rejected = []
        self.fence = WriteFence(lambda: self.window, on_rejected=lambda: self.rejected.append(True))

    def after(self, step, window=0.0):
        """Wrap a coroutine function so that the window has shrunk when it returns."""

        async def wrapped(*args, **options):
            result = await step(*args, **options)
            self.window = window
            return result

        return wrapped


@pytest.fixture
def lease():
    return Lease()


@pytest.fixture
async def fenced(server, lease):
    async with Session(server.connection, qps=0, fence=lease.fence) as session:
        yield session


@pytest.fixture
async def http2(lease):
    authority, tls = trustme.CA(), ssl.create_default_context()
    authority.configure_trust(tls)
    tls.set_alpn_protocols(["h2"])
    async with (
        Http2Server(authority.issue_cert("127.0.0.1")) as server,
        Session(Connection(server.url, tls, multiplexed=tls), qps=0, fence=lease.fence) as session,
    ):
        yield server, session


@pytest.mark.parametrize(("window", "sent"), [(10.0, 8), (0.0, 0)], ids=["leading", "deposed"])
async def test_writes_of_every_kind_that_wait_for_slots_and_the_limiter(server, lease, monkeypatch, window, sent):
    server.on("GET", POD, reply(pod("a", 1)))
    monkeypatch.setattr(RateLimiter, "reserve", lambda self, now: 0.01)
    monkeypatch.setattr(RateLimiter, "wait", lease.after(RateLimiter.wait, window))
    async with Session(server.connection, fence=lease.fence) as session:
        writer = Dispatcher(session, settings=WriteSettings(concurrency=4, reserved_for_binds=0))
        writer.patch_pod_status("ns", "b", "uid-b", conditions=[CONDITION])
        writer.create_event(Event("e", "ns", "", "", "", "", "", ObjectReference(), "Normal"))
        await asyncio.gather(
            writer.bind("ns", "a", "uid-a", "n"),
            writer.delete_pod("ns", "a", "uid-a"),
            writer.set_pod_condition("ns", "a", "uid-a", CONDITION),
            writer.annotate_pod("ns", "a", "uid-a", lambda present: {"a": "b"}),
            writer.update_volume(PersistentVolume(metadata=ObjectMeta(name="v"))),
            writer.update_claim(PersistentVolumeClaim(metadata=ObjectMeta(name="c", namespace="ns"))),
            return_exceptions=True,
        )
        assert await writer.drain(5.0)
    assert len(server.requests) - len(server.seen("GET")) == sent
    assert len(lease.rejected) == 8 - sent  # none was retried


async def test_a_write_that_waits_for_credentials(server, lease):
    connection = Connection(server.url, authorize=lease.after(server.connection.authorize))
    async with Session(connection, fence=lease.fence) as session:
        with pytest.raises(NotLeadingError):
            await session.request("DELETE", POD)
    assert server.requests == []


async def test_a_write_that_waits_for_a_connection(server, fenced, http2, lease, monkeypatch):
    monkeypatch.setattr(Dialer, "open", lease.after(Dialer.open))
    for session in (fenced, http2[1]):
        lease.window = 10.0
        with pytest.raises(NotLeadingError):
            await session.request("DELETE", POD)
    assert (server.requests, http2[0].requests) == ([], 0)
    assert await lease.fence.wait_until_quiet(0)


async def test_a_write_without_a_task(http2, lease):
    (server, session), responses = http2, asyncio.Queue()
    await session.request("GET", POD)
    assert session.begin("POST", POD, body=b"{}", heard=responses.put_nowait)
    assert (await responses.get()).status == 200
    assert session.begin("POST", POD, body=b"{}", heard=responses.put_nowait)
    lease.window = 0.0
    assert not session.begin("POST", POD, body=b"{}", heard=responses.put_nowait)
    assert await responses.get() is None
    assert server.requests == 2
    assert await lease.fence.wait_until_quiet(0)


@pytest.mark.parametrize(
    "response",
    [status(401), status(429, headers={"Retry-After": "0"}), status(504), no_answer()],
    ids=["401", "429", "504", "cut"],
)
async def test_a_bind_is_not_retried_after_the_loss(server, fenced, lease, response):
    server.on("POST", POD + "/binding", lease.after(response))
    server.on("GET", POD, reply(pod("a", 1)))
    with pytest.raises(NotLeadingError):
        await Dispatcher(fenced).bind("ns", "a", "uid-a", "n")
    assert len(server.seen("POST")) == 1


@pytest.mark.parametrize(
    ("before", "at_send", "expected"), [(10, 10, "8500ms"), (10, 6, "5100ms"), (math.inf, math.inf, "30000ms")]
)
async def test_the_server_side_timeout_ends_before_the_lease(
    server, fenced, lease, monkeypatch, before, at_send, expected
):
    lease.window = before
    monkeypatch.setattr(Dialer, "open", lease.after(Dialer.open, at_send))
    server.on("DELETE", POD, reply({}))
    await fenced.request("DELETE", POD + "?a=b")
    assert [request.query for request in server.requests] == [{"a": "b", "timeout": expected}]


@pytest.mark.parametrize(("response", "quiet"), [(status(409), True), (status(504), False), (no_answer(), False)])
async def test_a_write_with_an_unknown_outcome_may_still_land(server, fenced, lease, response, quiet):
    server.on("POST", POD, response)
    with pytest.raises((ApiError, TransportError)):
        await fenced.request("POST", POD, body=b"{}")
    assert await lease.fence.wait_until_quiet(0) is quiet


async def test_a_write_without_a_task_is_declined_during_a_pause(http2):
    (server, session), responses = http2, asyncio.Queue()
    await session.request("GET", POD)
    session.pause_writes()
    assert not session.begin("POST", POD, body=b"{}", heard=responses.put_nowait)
    session.resume_writes()
    assert session.begin("POST", POD, body=b"{}", heard=responses.put_nowait)
    assert await responses.get() is not None
    assert server.requests == 2


class Room:
    """A dispatcher, and the obstacles that the test puts in the way of its binds."""

    def __init__(self, session, **settings):
        self.obstacles = {}
        self.writer = Dispatcher(session, settings=WriteSettings(**settings))
        self.writer.bind_obstacle = lambda uid: self.obstacles.get(uid, "")

    def gone_after(self, step):
        """Wrap a coroutine function so that pod a has an obstacle when it returns."""

        async def wrapped(*args, **options):
            result = await step(*args, **options)
            self.obstacles["uid-a"] = "the node is full"
            return result

        return wrapped

    async def bind_is_aborted(self):
        with pytest.raises(BindAbortedError, match=r"^the node is full$"):
            await self.writer.bind("ns", "a", "uid-a", "n")


class TestAnObstacleStopsABind:
    async def test_that_waited_for_a_connection(self, server, session, fenced, http2, monkeypatch):
        for one in (session, fenced, http2[1]):
            room = Room(one)
            with monkeypatch.context() as patched:
                patched.setattr(Dialer, "open", room.gone_after(Dialer.open))
                await room.bind_is_aborted()
        assert (server.requests, http2[0].requests) == ([], 0)

    async def test_that_waited_for_the_rate_limiter(self, server):
        async with Session(server.connection, qps=0.1, burst=1) as session:
            room = Room(session)
            server.on("GET", POD, room.gone_after(after(10, reply({}))))
            await asyncio.gather(session.request("GET", POD), room.bind_is_aborted())
        assert server.seen("POST") == []

    async def test_that_waited_for_a_slot(self, server, fenced):
        room = Room(fenced, concurrency=1, reserved_for_binds=0)
        server.on("POST", "/api/v1/namespaces/ns/pods/b/binding", room.gone_after(reply({})))
        await asyncio.gather(room.writer.bind("ns", "b", "uid-b", "n"), room.bind_is_aborted())
        assert server.seen("POST", POD) == []

    @pytest.mark.parametrize(
        "response",
        [status(401), status(429, headers={"Retry-After": "0"}), status(500), status(504), no_answer()],
        ids=["401", "429", "500", "504", "cut"],
    )
    async def test_before_a_retry(self, server, fenced, response):
        room = Room(fenced)
        server.on("POST", POD + "/binding", room.gone_after(response))
        server.on("GET", POD, after(BindSettings().request_timeout / 3, reply(pod("a", 1))))
        await room.bind_is_aborted()
        assert len(server.seen("POST")) == 1

    async def test_but_an_earlier_attempt_that_lands_counts(self, server, fenced):
        room = Room(fenced)
        server.on("POST", POD + "/binding", room.gone_after(status(504)))
        server.on("GET", POD, reply(pod("a", 1)), reply(pod("a", 1)), reply(pod("a", 2, node="n")))
        await room.writer.bind("ns", "a", "uid-a", "n")
        assert [request.method for request in server.requests] == ["POST", "GET", "GET", "GET"]

    async def test_without_a_task_and_spares_the_others(self, http2, lease):
        (server, session), told = http2, asyncio.Queue()
        room = Room(session)
        await session.request("GET", POD)
        for name in "bac":
            assert room.writer.bind_soon("ns", name, f"uid-{name}", "n", lambda ok, n=name: told.put_nowait((n, ok)))
        room.obstacles["uid-a"] = "the node is full"
        assert dict([await told.get() for _ in "abc"]) == {"a": False, "b": True, "c": True}
        await room.bind_is_aborted()
        assert (server.requests, server.connections) == (3, 1)  # the pod was not read back
        assert await lease.fence.wait_until_quiet(0)

    async def test_and_the_pod_takes_patches_again(self, server, fenced):
        room = Room(fenced)
        room.obstacles["uid-a"] = "the node is full"
        await room.bind_is_aborted()
        room.writer.patch_pod_status("ns", "a", "uid-a", conditions=[CONDITION])
        assert await room.writer.drain(5.0)
        assert [request.method for request in server.requests] == ["PATCH"]

    async def test_if_the_check_fails(self, http2):
        writer = Dispatcher(http2[1])
        writer.bind_obstacle = {}.__getitem__
        with pytest.raises(BindAbortedError, match="KeyError"):
            await writer.bind("ns", "a", "uid-a", "n")
        assert http2[0].requests == 0


def test_uvloop_writes_at_once():
    """Before 0.23 it wrote at the end of the loop iteration, long after the permit was checked."""

    async def readable():
        near, far = socket.socketpair()
        with far:
            transport, _ = await asyncio.get_running_loop().create_connection(asyncio.Protocol, sock=near)
            transport.write(b"x")
            ready, _, _ = select.select([far], [], [], 0)
            transport.close()
            return bool(ready)

    assert uvloop.run(readable())
