"""The sessions to the API server."""

from __future__ import annotations

import asyncio
from contextlib import AsyncExitStack, suppress

import pytest
from prometheus_client import CollectorRegistry

from scheduler.app.transport import LeaseSession, RequestMetrics, find_cluster, open_transport
from scheduler.assembly.errors import SettingsError
from scheduler.client.errors import ApiError, TransportError
from scheduler.client.fencing import WriteFence
from scheduler.client.transport.session import Session
from scheduler.metrics.component import ComponentMetrics
from scheduler.metrics.exposition import render
from tests.app.live import settings
from tests.fakes.apiserver import after, gated, reply, status


@pytest.fixture
def registry():
    return CollectorRegistry()


async def test_objects_events_and_the_lease_have_a_session_each_and_are_counted(server, kubeconfig, registry):
    server.on("GET", "/version", reply({"major": "1"}))
    async with AsyncExitStack() as stack:
        transport = await open_transport(settings(kubeconfig(server)), ComponentMetrics(registry), stack)
        sessions = (transport.objects, transport.events, transport.lease)
        assert len({id(session) for session in sessions}) == 3
        for session in sessions:
            await session.request("GET", "/version")
    assert [seen.headers.get("Authorization") for seen in server.seen("GET", "/version")] == [None] * 3  # plain HTTP
    host = server.url.removeprefix("http://")
    text = render(registry).decode()
    assert f'rest_client_requests_total{{code="200",host="{host}",method="GET"}} 3\n' in text
    assert f'rest_client_request_duration_seconds_count{{host="{host}",verb="GET"}} 3\n' in text


@pytest.fixture
async def sessions(server):
    """A fenced session whose writes hang, and the lease's session with a short renew deadline."""
    server.on("POST", "/write", gated(asyncio.Event(), reply({})))
    async with (
        Session(server.connection, fence=WriteFence(lambda: 60.0)) as objects,
        LeaseSession(server.connection, others=[objects], renew_deadline=0.2) as lease,
    ):
        yield objects, lease


async def test_a_renewal_that_waits_cancels_stalled_writes_but_no_reads(server, sessions):
    (objects, lease), seat = sessions, asyncio.Event()
    server.on("PUT", "/lease", gated(seat, reply({})))
    server.on("GET", "/list", gated(seat, reply({})))
    others = asyncio.gather(lease.request("PUT", "/lease", body=b"{}"), objects.request("GET", "/list"))
    with pytest.raises(TransportError, match="cancelled"):
        await objects.request("POST", "/write", body=b"{}")
    seat.set()
    assert await others == [b"{}", b"{}"]


async def test_no_other_write_gets_the_freed_seats_before_the_renewal(server, eventually):
    seat = asyncio.Event()
    server.on("POST", "/write", gated(asyncio.Event(), reply({})))
    server.on("POST", "/retry", reply({}))
    server.on("PUT", "/lease", gated(seat, reply({})))
    server.on("GET", "/later", after(25, reply({})), after(10, reply({})))  # The renewal counts as starved after 30 s.
    server.on("GET", "/now", reply({}))
    async with (
        Session(server.connection, fence=WriteFence(lambda: 600.0)) as objects,
        LeaseSession(server.connection, others=[objects], renew_deadline=100) as lease,
    ):

        def write(path):
            return asyncio.create_task(objects.request("POST", path, body=b"{}", within=600))

        renewal, stalled = asyncio.create_task(lease.request("PUT", "/lease", body=b"{}", within=600)), write("/write")
        await eventually(lambda: len(server.requests) == 2)
        await objects.request("GET", "/later")
        young = write("/write")
        await eventually(lambda: len(server.seen("POST")) == 2)
        await objects.request("GET", "/later")
        await objects.request("GET", "/now")
        assert ["cancelled" in str(one.exception()) for one in (stalled, young)] == [True, True]
        retry = write("/retry")
        await objects.request("GET", "/now")
        assert not server.seen("POST", "/retry")
        seat.set()
        assert await asyncio.gather(renewal, retry) == [b"{}", b"{}"]


@pytest.mark.parametrize(
    ("answer", "ending"), [(reply({}), "TimeoutError"), (status(409), "TimeoutError"), (status(429), "cancelled")]
)
async def test_writes_are_cancelled_only_while_the_lease_is_not_served(server, sessions, answer, ending):
    objects, lease = sessions
    server.on("PUT", "/lease", answer)
    with suppress(ApiError):
        await lease.request("PUT", "/lease", body=b"{}")
    with pytest.raises(TransportError, match=ending):
        await objects.request("POST", "/write", body=b"{}", within=30.0 if ending == "cancelled" else 0.3)


async def test_master_replaces_the_address(server, kubeconfig):
    connection = await find_cluster(kubeconfig(server), master="https://192.0.2.1:6443")
    assert connection.base_url == "https://192.0.2.1:6443"


async def test_a_kubeconfig_that_is_not_there_is_named(tmp_path):
    with pytest.raises(SettingsError, match=str(tmp_path / "none")):
        await find_cluster(str(tmp_path / "none"))


def test_a_wait_for_the_rate_limit_is_no_request(registry):
    RequestMetrics(ComponentMetrics(registry)).request_throttled(method="GET", host="h", seconds=1.0)
    assert "rest_client_requests_total{" not in render(registry).decode()


def test_requests_that_are_sent_again_are_counted():
    registry = CollectorRegistry()
    RequestMetrics(ComponentMetrics(registry)).request_retried(method="POST", host="h", code="429")
    labels = {"code": "429", "verb": "POST", "host": "h"}
    assert registry.get_sample_value("rest_client_request_retries_total", labels) == 1
