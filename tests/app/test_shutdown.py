"""How a process ends: in which order things stop, and what is kept from whom."""

from __future__ import annotations

import asyncio
import logging
from typing import TYPE_CHECKING, Any

import pytest
from msgspec.structs import replace

from scheduler.api.pod_groups import POD_GROUPS
from scheduler.app.service import SchedulerService
from scheduler.app.shutdown import ExitReason, shut_down
from scheduler.assembly.volcano_settings import VolcanoSettings
from scheduler.client import kinds
from scheduler.client.fencing import WriteFence
from scheduler.client.supervise import Supervisor
from scheduler.config.features import FeatureGates
from scheduler.config.volcano.load import load_conf
from scheduler.volcano import kinds as volcano_kinds
from tests.app.live import LEASE, LEASES, serve, settings
from tests.app.test_service import free_lease, lease
from tests.app.test_volcano import QUEUE
from tests.builders import node, pod
from tests.fakes.apiserver import bookmark, gated, reply, stream

if TYPE_CHECKING:
    from collections.abc import Callable


class Parts:
    """Everything that is stopped, noting in which order; `unfinished` binds do not end in time."""

    reservations = None

    def __init__(self, unfinished: int = 0) -> None:
        self.order: list[str] = []
        self.times: dict[str, float] = {}
        self.unfinished = unfinished
        self.denial = ""
        self.extenders = [self]
        self.waiting = [self]
        self.server_closed = asyncio.Event()

    def stop(self) -> None:
        self.order.append("no more pods")

    def reject(self, plugin: str, reason: str) -> None:
        self.order.append(f"turned down: {reason}")

    async def settle(self, within: float) -> int:
        self.order.append("binds")
        self.times["grace"] = within
        return self.unfinished

    def close(self) -> None:
        self.order.append("extenders")

    async def drain(self, within: float) -> bool:
        self.order.append("writes")
        self.times["drain"] = within
        return True

    async def release(self, *, within: float) -> None:
        self.order.append("lease")
        self.times["release"] = within


class Tasks:
    def __init__(self, parts: Parts) -> None:
        self._parts = parts

    async def stop(self, within: float) -> None:
        self._parts.order.append("tasks")
        self._parts.times["cancel"] = within


class Server:
    """One whose last request ends when it is told to."""

    def __init__(self, parts: Parts) -> None:
        self._parts = parts

    async def stop(self) -> None:
        await self._parts.server_closed.wait()
        self._parts.order.append("server")


@pytest.fixture
def end() -> Callable[..., Any]:
    async def end(
        parts: Any, *, elects: bool = True, serves: bool = False, grace: float = 20.0, fence: WriteFence | None = None
    ) -> list[str]:
        tasks: Any = Tasks(parts)
        server: Any = Server(parts) if serves else None
        leadership = parts if elects else None
        await shut_down(parts, parts, tasks, leadership=leadership, server=server, grace=grace, fence=fence)
        return parts.order

    return end


async def test_binds_come_to_their_end_before_anything_that_they_need_is_stopped(end) -> None:
    assert await end(Parts()) == [
        "no more pods",
        "turned down: the scheduler is stopping",
        "binds",
        "extenders",
        "writes",
        "tasks",
        "lease",
    ]


async def test_the_lease_is_kept_while_a_bind_may_still_take_effect(end, caplog: pytest.LogCaptureFixture) -> None:
    """Another scheduler that got it at once might decide on the same pod."""
    with caplog.at_level(logging.ERROR):
        assert "lease" not in await end(Parts(unfinished=2), grace=7.0)
    assert caplog.messages == ["2 evictions or binding cycles did not end within 7 s"]


async def test_without_an_election_there_is_nothing_to_release(end) -> None:
    assert "lease" not in await end(Parts(), elects=False)


async def test_probes_are_answered_until_the_last_request_has_ended(end) -> None:
    parts = Parts()
    ending = asyncio.create_task(end(parts, serves=True))
    for _ in range(30):
        await asyncio.sleep(0)
    assert parts.order[-1] == "lease"
    assert not ending.done()
    parts.server_closed.set()
    assert (await ending)[-1] == "server"


async def test_all_of_it_takes_less_than_a_kubelet_waits_by_default(end) -> None:
    parts = Parts()
    await end(parts)
    assert parts.times["grace"] == 20.0
    assert sum(parts.times.values()) < 30


@pytest.mark.parametrize(("why", "code"), [(ExitReason.STOPPED, 0), (ExitReason.LEASE_LOST, 1), (ExitReason.FAILED, 1)])
def test_only_an_end_that_was_asked_for_is_a_success(why: ExitReason, code: int) -> None:
    assert why.code == code


async def test_a_lost_lease_gets_no_drain(end) -> None:
    parts = Parts(unfinished=2)
    await end(parts, fence=WriteFence(lambda: 0.0))
    assert (parts.times["grace"], parts.times["drain"]) == (0, 0)


@pytest.mark.looptime
@pytest.mark.parametrize(
    ("status", "after", "released"),
    [(200, 0.5, True), (409, 0.5, True), (504, 0, False), (None, 0, False), (200, 9, False)],
)
async def test_the_lease_is_released_only_if_no_write_can_still_land(end, status, after, released) -> None:
    fence = WriteFence(lambda: 15.0)
    permit = fence.permit(30.0)
    permit.used = True
    asyncio.get_running_loop().call_later(after, permit.finish, status)
    assert ("lease" in await end(Parts(), fence=fence)) is released
    assert not fence.is_open


class Stalled(Parts):
    """Parts whose binds or queued writes never end."""

    def __init__(self, stalled: str) -> None:
        super().__init__(unfinished=3 if stalled == "binds" else 0)

    async def settle(self, within: float) -> int:
        await asyncio.sleep(within if self.unfinished else 0)
        return self.unfinished

    async def drain(self, within: float) -> bool:
        await asyncio.sleep(within)
        return False


@pytest.mark.looptime
@pytest.mark.parametrize("stalled", ["binds", "writes"])
@pytest.mark.parametrize("cause", ["access denied", "lease lost"])
async def test_waiting_ends_when_writes_become_futile(end, caplog, stalled: str, cause: str) -> None:
    loop, parts = asyncio.get_running_loop(), Stalled(stalled)
    if cause == "access denied":
        loop.call_later(1, setattr, parts, "denial", "access was denied")
    await end(parts, fence=WriteFence(lambda: 0.0 if cause == "lease lost" and loop.time() >= 1 else 15.0))
    assert loop.time() == pytest.approx(1, abs=0.1)
    if stalled == "binds":
        assert "lease" not in parts.order
        reason = parts.denial or "a write may still take effect"
        assert caplog.messages == [f"the lease is left to expire, because {reason}"]


def serve_backlog(server, kind: str, tmp_path) -> dict[str, Any]:
    """Serve objects that each need a write, and answer those writes after 50 ms. Return the service's settings."""
    names = [f"o{number}" for number in range(200)]
    metadata = [{"name": name, "namespace": "default", "uid": name, "resourceVersion": "1"} for name in names]

    async def slowly(request):
        await asyncio.sleep(0.05)
        return await reply({"metadata": metadata[0]})(request)

    def watchable(watched, items, subresource=""):
        events = [{"type": "ADDED", "object": item} for item in items]
        resource = kinds.resource_for_kind(watched)
        server.on("GET", resource.path(), stream(*events, bookmark(1, initial_end=True), end="silence"))
        for name in names if items else ():
            server.on("PATCH", resource.path("default", name, subresource), slowly)

    server.on("POST", "/apis/events.k8s.io/v1/namespaces/default/events", slowly)
    if kind == "Volcano PodGroups":
        for watched in volcano_kinds.WATCHES:
            watchable(watched, [])
        watchable(volcano_kinds.QUEUES, [QUEUE])
        watchable(volcano_kinds.POD_GROUPS, [{"metadata": meta, "spec": {"minMember": 1}} for meta in metadata])
        file = tmp_path / "scheduler.conf"
        file.write_text("actions: enqueue")
        return {"volcano": VolcanoSettings(conf=load_conf(file), source=str(file), name="volcano", operator="false")}
    pods = [pod(name).uid(name).scheduler("berth") for name in names]
    if kind == "in-tree PodGroups":
        pods = [
            one.on("n").set("spec.schedulingGroup", {"podGroupName": name})
            for one, name in zip(pods, names, strict=True)
        ]
        spec = {"schedulingPolicy": {"gang": {"minCount": 1}}}
        watchable(POD_GROUPS, [{"metadata": meta, "spec": spec} for meta in metadata], "status")
    for name in names:
        server.on("PATCH", kinds.PODS.path("default", name, "status"), slowly)
    serve(server, pods=[one.build() for one in pods])
    return {"feature_gates": FeatureGates({"GenericWorkload": kind == "in-tree PodGroups"})}


@pytest.mark.parametrize("kind", ["Volcano PodGroups", "in-tree PodGroups", "pod conditions and events"])
async def test_a_backlog_of_statuses_is_left_to_the_next_leader(
    server, kubeconfig, eventually, monkeypatch, caplog, tmp_path, kind
) -> None:
    monkeypatch.setattr("scheduler.app.shutdown._DRAIN_TIME", 0.01)
    monkeypatch.setattr("scheduler.app.shutdown._QUIET_TIME", 10.0)
    free_lease(server)
    given = settings(kubeconfig(server), elects=True, grace=60.0, **serve_backlog(server, kind, tmp_path))
    limited = replace(given.config.client_connection, qps=40.0, burst=20)
    service = SchedulerService(replace(given, config=replace(given.config, client_connection=limited)))
    task = asyncio.create_task(service.run())
    await eventually(lambda: len(server.seen("PATCH")) > 10)
    server.on("GET", LEASE, reply(lease(server.seen("POST", LEASES)[0].body["spec"]["holderIdentity"])))
    caplog.clear()
    service.stop()
    assert await task == 0
    assert server.seen("PUT", LEASE)[-1].body["spec"]["holderIdentity"] == ""
    assert len(server.seen("PATCH")) < 200
    assert [record.getMessage() for record in caplog.records if record.levelno >= logging.ERROR] == []


@pytest.mark.looptime
async def test_a_write_in_flight_gets_its_response_before_its_task_is_cancelled() -> None:
    fence, supervisor, parts = WriteFence(lambda: 15.0), Supervisor(), Parts()

    async def annotate() -> None:
        permit, status = fence.permit(30.0), None
        permit.used = True
        try:
            await asyncio.sleep(0.5)
            status = 200
        finally:
            permit.finish(status)

    supervisor.start(annotate(), "annotations", may_end=True)
    await asyncio.sleep(0)
    await shut_down(parts, parts, supervisor, leadership=parts, server=None, grace=20.0, fence=fence)
    assert "lease" in parts.order


async def test_no_binding_cycle_outlives_the_service(server, kubeconfig, eventually) -> None:
    """A cycle that is left would open new connections to learn the outcome of its bind."""
    serve(server, nodes=[node("n").build()], pods=[pod("web").uid("web").scheduler("berth").build()])
    never = asyncio.Event()
    server.on("POST", kinds.PODS.path("default", "web", "binding"), gated(never, reply({}, 201)))
    service = SchedulerService(settings(kubeconfig(server), grace=0.0))
    task = asyncio.create_task(service.run())
    await eventually(lambda: server.seen("POST"))
    (cycle,) = [one for one in asyncio.all_tasks() if one.get_coro().__qualname__ == "BindingCycle.run"]
    service.stop()
    await task
    never.set()
    assert cycle.cancelled()
