"""Reconnecting to the leader after a failure or a failover."""

from __future__ import annotations

import asyncio
from contextlib import asynccontextmanager

import pytest

from scheduler.client.transport.http1 import HttpResponse
from scheduler.remote.leader import NoSchedulerError, Place, ReachError, through_api_server
from scheduler.remote.reconnect import Reconnecting
from tests.app.explaining import LEASE, PODS, lease, pod, scheduler
from tests.fakes.apiserver import reply, status
from tests.fakes.portforward import forwarding
from tests.remote.test_leader import jane

OVERVIEW = "/explain/v1/overview"
NO_LEADER = NoSchedulerError("no holder", transient=True)


class Scheduler:
    """Responds to requests, or raises `error`."""

    def __init__(self, error=None):
        self.error = error
        self.paths = []

    async def get(self, path, *, known=""):
        if self.error is not None:
            raise self.error
        self.paths.append(path)
        return HttpResponse(200, b"{}")


class Connections:
    """Connects to each of `targets` in turn, and to the last one from then on. An exception is raised instead."""

    def __init__(self, *targets):
        self.targets = targets
        self.open = []
        self.count = 0

    @asynccontextmanager
    async def connect(self):
        target = self.targets[min(self.count, len(self.targets) - 1)]
        self.count += 1
        if isinstance(target, Exception):
            raise target
        self.open.append(target)
        try:
            yield target
        finally:
            self.open.remove(target)


async def test_connects_on_demand_and_keeps_the_connection():
    connections = Connections(Scheduler())
    client = Reconnecting(connections.connect)
    assert connections.count == 0
    await client.get("/a")
    await client.get("/b")
    assert (connections.count, connections.open[0].paths) == (1, ["/a", "/b"])
    await client.close()
    assert connections.open == []


async def test_a_permanent_error_is_raised_at_once_and_the_next_request_reconnects():
    working = Scheduler()
    connections = Connections(Scheduler(ReachError("it broke")), ReachError("forbidden"), working)
    client = Reconnecting(connections.connect)
    with pytest.raises(ReachError, match="it broke"):
        await client.get("/a")
    assert connections.open == []
    with pytest.raises(ReachError, match="forbidden"):
        await client.get("/a")
    assert (await client.get("/a")).status == 200
    assert connections.open == [working]
    await client.close()


async def test_other_exceptions_propagate():
    client = Reconnecting(Connections(Scheduler(ZeroDivisionError())).connect)
    with pytest.raises(ZeroDivisionError):
        await client.get("/a")
    await client.close()


async def test_requests_on_a_dead_connection_are_repeated_on_one_new_connection():
    old, new = Scheduler(), Scheduler()
    connections = Connections(old, new)
    client = Reconnecting(connections.connect, timeout=0)
    await client.get("/a")
    old.error = ReachError("the connection has ended")
    await asyncio.gather(client.get("/b"), client.get("/c"))
    assert (sorted(new.paths), connections.count) == (["/b", "/c"], 2)
    await client.close()


@pytest.mark.looptime
@pytest.mark.parametrize(("failures", "notices"), [(2, 0), (40, 1)])
async def test_waits_for_a_leader_and_reports_a_long_wait_once(failures, notices):
    waits = []
    client = Reconnecting(Connections(*[NO_LEADER] * failures, Scheduler()).connect, on_wait=lambda: waits.append(1))
    assert (await client.get("/a")).status == 200
    assert len(waits) == notices
    await client.close()


@pytest.mark.looptime
async def test_gives_up_after_the_timeout_with_the_last_error():
    with pytest.raises(NoSchedulerError, match=r"no leader responded within 25 s.*: no holder") as caught:
        await Reconnecting(Connections(NO_LEADER).connect).get("/a")
    assert caught.value.transient
    assert asyncio.get_running_loop().time() == pytest.approx(25)


async def test_a_command_does_not_mix_the_responses_of_two_leaders():
    old, new = Scheduler(), Scheduler()
    client = Reconnecting(Connections(NO_LEADER, old, new).connect, same_leader=True)
    await client.get("/pods/shop/web")
    old.error = ReachError("the connection has ended", transient=True)
    with pytest.raises(ReachError, match="run the command again"):
        await client.get("/decisions/7/comparison")
    assert new.paths == []


class TestFailover:
    """The real tunnel, from the replica berth-0 to the replica berth-1."""

    @pytest.fixture
    async def replicas(self, server, monkeypatch):
        monkeypatch.setattr("scheduler.remote.reconnect._RETRY_PERIOD", 0.01)
        async with scheduler() as old, scheduler() as new:
            for name, (replica, _) in (("berth-0", old), ("berth-1", new)):
                server.on("GET", f"{PODS}/{name}", reply(pod(name)))
                server.on("GET", f"{PODS}/{name}/portforward", forwarding(10259, to=replica.port))
            server.on("GET", PODS, reply({"items": [pod("berth-0"), pod("berth-1")]}))
            server.on("GET", LEASE, reply(lease("berth-0_a", old[0].certificate, age=0)))
            yield old, new

    @asynccontextmanager
    async def client(self, server):
        client = Reconnecting(lambda: through_api_server(jane(server), Place()))
        try:
            yield client
        finally:
            await client.close()

    @pytest.mark.parametrize("state", ["exited", "deleted", "node down", "restarted", "standby", "released"])
    async def test_a_request_waits_for_the_new_leader(self, server, replicas, eventually, state):
        (old, old_decisions), (new, new_decisions) = replicas
        new_decisions.time = "2030-01-01T00:00:00Z"
        async with self.client(server) as client:
            assert b"2030" not in (await client.get(OVERVIEW)).body
            if state == "standby":
                old_decisions.leads = False
            else:
                await old.stop()
            if state == "deleted":
                server.on("GET", f"{PODS}/berth-0", status(404, "NotFound", "gone"))
            elif state == "node down":
                server.on("GET", f"{PODS}/berth-0/portforward", status(500, "InternalError", "error dialing backend"))
            elif state == "restarted":  # with a new certificate
                server.on("GET", f"{PODS}/berth-0/portforward", forwarding(10259, to=new.port))
            elif state == "released":
                server.on("GET", LEASE, reply(lease("", age=0)))
            request = asyncio.create_task(client.get(OVERVIEW))
            await eventually(lambda: request.done() or len(server.seen("GET", LEASE)) > 3)
            assert not request.done()
            server.on("GET", LEASE, reply(lease("berth-1_b", new.certificate, age=0)))
            assert b"2030" in (await request).body

    async def test_without_a_lease_a_standby_is_passed_over(self, server, replicas):
        replicas[0][1].leads = False
        server.on("GET", LEASE, status(404, "NotFound", "no lease"))
        for _ in range(5):
            async with self.client(server) as client:
                assert (await client.get(OVERVIEW)).leader == "true"

    @pytest.mark.parametrize("state", ["abandoned", "uninstalled", "forbidden"])
    async def test_does_not_wait_if_no_failover_can_help(self, server, replicas, state):
        (old, _), _ = replicas
        if state == "abandoned":
            server.on("GET", LEASE, reply(lease("berth-0_a", old.certificate, age=3600)))
            await old.stop()
        elif state == "uninstalled":
            server.on("GET", f"{PODS}/berth-0", status(404, "NotFound", "gone"))
            server.on("GET", PODS, reply({"items": []}))
        else:
            server.on("GET", f"{PODS}/berth-0/portforward", status(403, "Forbidden", "no"))
        async with self.client(server) as client:
            with pytest.raises(ReachError) as caught:
                await client.get(OVERVIEW)
        assert not caught.value.transient
        assert len(server.seen("GET", LEASE)) == 1
