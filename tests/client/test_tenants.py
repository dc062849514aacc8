"""Writes that hang or pile up in some namespaces do not delay the writes of another."""

from __future__ import annotations

import asyncio
import ssl

import pytest
import trustme

from scheduler.api.objects import ObjectMeta, PersistentVolumeClaim, PodCondition
from scheduler.client.auth import Connection
from scheduler.client.dispatcher import Dispatcher
from scheduler.client.kinds import RESOURCE_CLAIMS
from scheduler.client.objectwriter import ObjectRequest
from scheduler.client.transport.session import Session
from tests.client.test_eventwriter import event
from tests.fakes.apiserver import reply, status
from tests.fakes.h2server import Http2Server

CONDITION = PodCondition(type="PodScheduled", status="False")


async def bind(writer, namespace, name):
    told = asyncio.Queue()
    if not (writer.bind_soon(namespace, name, namespace + name, "n", told.put_nowait) and await told.get()):
        await writer.bind(namespace, name, namespace + name, "n")


async def patch(writer, namespace, name):
    writer.patch_pod_status(namespace, name, f"pending-{namespace}{name}", conditions=[CONDITION])


async def delete(writer, namespace, name):
    await writer.delete_pod(namespace, name, name)


async def claim(writer, namespace, name):
    await writer.send(ObjectRequest("PUT", RESOURCE_CLAIMS, namespace, name, {}))


async def volume_claim(writer, namespace, name):
    await writer.update_claim(PersistentVolumeClaim(metadata=ObjectMeta(name=name, namespace=namespace)))


async def record(writer, namespace, name):
    writer.create_event(event(name, namespace=namespace))


WRITES = (bind, patch, delete, claim, volume_claim, record)


@pytest.fixture
async def start():
    """Starts writes in the background, and cancels them at the end of the test."""
    tasks, writers = [], set()

    def run(write, writer, namespace, count):
        writers.add(writer)
        tasks.extend(asyncio.create_task(write(writer, namespace, f"p{number}")) for number in range(count))
        return tasks[-count:]

    yield run
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, *(writer.drain(0) for writer in writers), return_exceptions=True)


@pytest.fixture
async def cluster():
    """An HTTP/2 server with 100 streams per connection that never answers for the namespaces `slow-*`."""
    authority, tls = trustme.CA(), ssl.create_default_context()
    authority.configure_trust(tls)
    tls.set_alpn_protocols(["h2"])
    async with (
        Http2Server(authority.issue_cert("127.0.0.1")) as server,
        Session(Connection(server.url, tls, multiplexed=tls), qps=0) as session,
    ):
        server.hangs = b"/namespaces/slow-"
        await session.request("GET", "/version")
        yield server, Dispatcher(session)


@pytest.mark.parametrize("hanging", WRITES)
async def test_writes_of_any_kind_that_hang_in_three_namespaces(cluster, start, eventually, hanging):
    server, writer = cluster
    for number in range(3):
        start(hanging, writer, f"slow-{number}", 400)
    await eventually(lambda: server.hung >= 24)
    for write in WRITES:
        start(write, writer, "other", 20)
    await eventually(lambda: server.requests == 1 + 20 * len(WRITES))
    assert server.hung == 24


async def test_binds_that_begin_to_hang_in_the_middle_of_a_burst(cluster, start, eventually, monkeypatch):
    monkeypatch.setattr("scheduler.client.slots._TICK", 3600.0)  # a busy machine must not look like a stall
    server, writer = cluster
    server.hangs = None
    await asyncio.gather(*start(bind, writer, "slow-0", 400))
    server.hangs, answered = b"/namespaces/slow-", server.requests
    start(bind, writer, "slow-0", 400)
    await eventually(lambda: server.hung == 128)
    for write in WRITES:
        start(write, writer, "other", 20)
    await eventually(lambda: server.requests == answered + 20 * len(WRITES))


async def test_binds_that_wait_to_be_retried(server, session, start, eventually):
    for number in range(400):
        refusal = status(429, headers={"Retry-After": "30"})
        server.on("POST", f"/api/v1/namespaces/slow/pods/p{number}/binding", refusal)
    server.on("POST", "/api/v1/namespaces/other/pods/a/binding", reply({}))
    writer = Dispatcher(session)
    start(bind, writer, "slow", 400)
    await eventually(lambda: len(server.requests) >= 8)
    await asyncio.wait_for(bind(writer, "other", "a"), 10)


async def test_a_backlog_at_the_rate_limiter(server):
    async with Session(server.connection, qps=50, burst=1) as session:
        paths = [f"/api/v1/namespaces/{namespace}/pods/a" for namespace in ["busy"] * 40 + ["other"]]
        await asyncio.gather(*(session.request("GET", path) for path in paths), return_exceptions=True)
    assert [request.path for request in server.requests].index(paths[-1]) < 30
