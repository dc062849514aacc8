"""Hearing of SchedulerProfiles by kopf."""

from __future__ import annotations

import asyncio
import signal
from typing import TYPE_CHECKING, Any

import pytest

from scheduler.client.supervise import stop_task
from scheduler.operator.watch import FINALIZER, PATH, watch_profiles
from tests.fakes.apiserver import FakeApiServer, gated, status, stream
from tests.operator.profiles_served import GROUP_VERSION, listing, served, watchable
from tests.operator.test_reconcile import body

if TYPE_CHECKING:
    from collections.abc import Mapping


async def test_events_are_heard_and_nothing_is_written_by_kopf() -> None:
    heard: list[tuple[str | None, str]] = []
    done = asyncio.Event()

    def hear(kind: str | None, found: Mapping[str, Any]) -> None:
        heard.append((kind, found["metadata"]["name"]))
        if kind == "DELETED":
            done.set()

    async with FakeApiServer() as server:
        watchable(server)
        events = [{"type": kind, "object": body("b")} for kind in ("ADDED", "MODIFIED", "DELETED")]
        server.on("GET", PATH, served(listing(body("a")), stream(events[0]), stream(*events[1:], end="silence")))
        taken: list[bool] = []
        watch = watch_profiles(server.connection, hear, on_signals_taken=lambda: taken.append(True))
        task = asyncio.create_task(watch)
        await asyncio.wait_for(done.wait(), 30)
        beside = asyncio.create_task(asyncio.sleep(3600))
        task.cancel()
        await asyncio.wait({task})
        assert heard[0] == (None, "a")
        assert ("DELETED", "b") in heard
        assert taken == [True]
        assert not beside.done()
        beside.cancel()
        assert {seen.method for seen in server.requests} == {"GET"}
        paths = {seen.path for seen in server.requests}
        assert paths == {"/api", "/api/v1", "/apis", f"/apis/{GROUP_VERSION}", PATH}


async def test_it_ends_when_the_resource_is_gone() -> None:
    async with FakeApiServer() as server:
        watchable(server)
        server.on("GET", PATH, status(404, "NotFound"))
        watch = watch_profiles(server.connection, lambda *_: None, on_signals_taken=lambda: None)
        with pytest.raises(Exception, match="NotFound"):
            await asyncio.wait_for(watch, 30)


async def test_the_signals_can_be_taken_back(eventually: Any) -> None:
    loop = asyncio.get_running_loop()
    mine = asyncio.Event()
    async with FakeApiServer() as server:
        watchable(server)
        server.on("GET", PATH, served(listing(), stream(end="silence")))
        task = asyncio.create_task(
            watch_profiles(
                server.connection,
                lambda *_: None,
                on_signals_taken=lambda: loop.add_signal_handler(signal.SIGTERM, mine.set),
            )
        )
        await eventually(lambda: server.seen("GET", PATH))
        signal.raise_signal(signal.SIGTERM)
        await asyncio.wait_for(mine.wait(), 10)
        assert not task.done()
        task.cancel()
        await asyncio.wait({task})
    for number in (signal.SIGTERM, signal.SIGINT):
        loop.remove_signal_handler(number)


async def test_an_event_that_can_not_be_dealt_with_ends_nothing(caplog: pytest.LogCaptureFixture) -> None:
    heard = asyncio.Event()

    def hear(kind: str | None, found: Mapping[str, Any]) -> None:
        if kind is None:
            raise KeyError("boom")
        heard.set()

    async with FakeApiServer() as server:
        watchable(server)
        added = {"type": "ADDED", "object": body("b")}
        server.on("GET", PATH, served(listing(body("a")), stream(added, end="silence")))
        task = asyncio.create_task(watch_profiles(server.connection, hear, on_signals_taken=lambda: None))
        await asyncio.wait_for(heard.wait(), 30)
        task.cancel()
        await asyncio.wait({task})
    assert "Failed to handle an event for SchedulerProfile a" in caplog.messages


async def test_the_watch_needs_no_user_name(monkeypatch: pytest.MonkeyPatch) -> None:
    def no_user() -> str:
        raise OSError("No username set in the environment")

    monkeypatch.setattr("getpass.getuser", no_user)
    async with FakeApiServer() as server:
        watchable(server)
        server.on("GET", PATH, status(404, "NotFound"))
        with pytest.raises(Exception, match="NotFound"):
            await watch_profiles(server.connection, lambda *_: None, on_signals_taken=lambda: None)


def with_metadata(name: str, **metadata: Any) -> dict[str, Any]:
    found = body(name)
    return {**found, "metadata": {**found["metadata"], **metadata}}


async def watch_once(server: FakeApiServer, listed: dict[str, Any], until: Any, eventually: Any) -> None:
    """Watch one object until `until(heard)` holds. It changes once, after kopf has processed the listed version."""
    heard: list[str | None] = []
    processed = asyncio.Event()

    def hear(kind: str | None, _found: Mapping[str, Any]) -> None:
        heard.append(kind)
        processed.set()

    watchable(server)
    changed = stream({"type": "MODIFIED", "object": listed}, end="silence")
    server.on("GET", PATH, served(listing(listed), gated(processed, changed)))
    task = asyncio.create_task(watch_profiles(server.connection, hear, on_signals_taken=lambda: None))
    try:
        await eventually(lambda: until(heard) or server.seen("PATCH"))
    finally:
        await stop_task(task)


@pytest.mark.parametrize(
    "metadata",
    [
        {"finalizers": ["kopf.zalando.org/KopfFinalizerMarker"]},
        {"finalizers": ["kopf.zalando.org/KopfFinalizerMarker"], "deletionTimestamp": "2026-01-01T00:00:00Z"},
        {"annotations": {"kopf.zalando.org/last-handled-configuration": "{", "kopf.zalando.org/touch-dummy": "x"}},
    ],
    ids=["finalizer", "finalizer of a deleted object", "annotations"],
)
async def test_the_marks_of_another_kopf_operator_are_ignored(
    metadata: dict[str, Any], eventually: Any, caplog: pytest.LogCaptureFixture
) -> None:
    async with FakeApiServer() as server:
        await watch_once(server, with_metadata("a", **metadata), lambda heard: "MODIFIED" in heard, eventually)
    assert "Blocked kopf's request" not in caplog.text
    assert {seen.method for seen in server.requests} == {"GET"}


async def test_a_write_that_kopf_attempts_is_not_sent(eventually: Any, caplog: pytest.LogCaptureFixture) -> None:
    listed = with_metadata("a", finalizers=[FINALIZER])  # kopf wants to remove it
    async with FakeApiServer() as server:
        await watch_once(server, listed, lambda _heard: f"request PATCH {PATH}/a" in caplog.text, eventually)
    assert {seen.method for seen in server.requests} == {"GET"}


async def test_a_stop_during_discovery_leaves_no_request_behind(eventually: Any) -> None:
    gate = asyncio.Event()
    async with FakeApiServer() as server:
        watchable(server)
        server.on("GET", "/api/v1", gated(gate, status(404, "NotFound")))
        task = asyncio.create_task(watch_profiles(server.connection, lambda *_: None, on_signals_taken=lambda: None))
        await eventually(lambda: any(seen.path == "/api/v1" for seen in server.requests))
        requests = [each for each in asyncio.all_tasks() if "_read_version" in repr(each.get_coro())]
        await stop_task(task)
        gate.set()
        assert any(each.cancelled() for each in requests)
        assert all(each.cancelled() or each.exception() is None for each in requests)
