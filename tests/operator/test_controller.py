"""SchedulerProfiles read and watched on an API server, and told what became of them."""

from __future__ import annotations

import asyncio
import logging
from contextlib import asynccontextmanager
from typing import TYPE_CHECKING, Any
from unittest.mock import AsyncMock, Mock

import pytest

from scheduler.client.transport.session import Session
from scheduler.operator.controller import ProfileOperator
from scheduler.operator.watch import PATH
from tests.app.running import Live
from tests.fakes.apiserver import FakeApiServer, reply, status, stream
from tests.operator.profiles_served import listing, served, watchable
from tests.operator.test_reconcile import HEAVY, LIGHT, WRONG, body

if TYPE_CHECKING:
    from collections.abc import AsyncIterator


class World(Live):
    """A scheduler and its operator on a fake API server."""

    def __init__(self, server: FakeApiServer, session: Session) -> None:
        super().__init__()
        self.server = server
        self.leads = True
        self.operator = ProfileOperator(
            self.scheduler,
            self.running,
            session,
            server.connection,
            leads=lambda: self.leads,
            on_signals_taken=lambda: None,
        )

    def patches(self, name: str) -> list[Any]:
        """The statuses written to a resource."""
        return [seen.body[1]["value"] for seen in self.server.seen("PATCH", f"{PATH}/{name}/status")]

    def reasons(self) -> list[str]:
        """The reasons of events about SchedulerProfiles."""
        return [event.reason for event in self.cluster.events if event.regarding.kind == "SchedulerProfile"]


@asynccontextmanager
async def world() -> AsyncIterator[World]:
    async with FakeApiServer() as server, Session(server.connection, qps=0) as session:
        yield World(server, session)


class TestReading:
    async def test_all_that_there_are_are_brought_into_force_before_pods_are_taken(self) -> None:
        async with world() as it:
            it.server.on("GET", PATH, listing(body("a", plugins=HEAVY)))
            assert await it.operator.load()
            assert it.weight("ImageLocality") == 8

    @pytest.mark.parametrize(
        ("answer", "text"),
        [
            (status(404, "NotFound"), "the SchedulerProfile CRD is not installed"),
            (status(403, "Forbidden"), "no permission to read SchedulerProfiles"),
            (status(500, "InternalError"), "SchedulerProfiles can't be read for now"),
            (reply("nonsense"), "SchedulerProfiles can't be read for now"),
        ],
    )
    async def test_a_read_error_is_logged_once(self, answer: Any, text: str, caplog: pytest.LogCaptureFixture) -> None:
        async with world() as it:
            it.server.on("GET", PATH, answer)
            assert not await it.operator.load()
            assert not await it.operator.load()
            (message,) = [record.getMessage() for record in caplog.records if record.levelno == logging.WARNING]
            assert message.startswith(text)

    async def test_profiles_stay_while_they_can_not_be_read_and_go_when_the_resource_is_gone(self) -> None:
        async with world() as it:
            answers = [listing(body("a", plugins=HEAVY)), status(403, "Forbidden"), status(404, "NotFound")]
            it.server.on("GET", PATH, *answers)
            weights = []
            for _ in answers:
                await it.operator.load()
                weights.append(it.weight("ImageLocality"))
            assert weights == [8, 8, 1]


class TestTelling:
    async def test_a_status_is_written_once_for_each_change(self) -> None:
        async with world() as it:
            it.server.on("PATCH", f"{PATH}/a/status", reply({}))
            it.operator.resources.set(body("a", plugins=HEAVY))
            await it.operator.write()
            await it.operator.write()
            (written,) = it.patches("a")
            assert written["accepted"]["profile"] == {"schedulerName": "berth", "plugins": HEAVY}
            (seen,) = it.server.seen("PATCH")
            assert seen.body[0] == {"op": "test", "path": "/metadata/uid", "value": "uid-a"}
            assert seen.headers["Content-Type"] == "application/json-patch+json"
            it.operator.resources.set(body("a", generation=2, plugins=WRONG))
            await it.operator.write()
            assert [one["observedGeneration"] for one in it.patches("a")] == [1, 2]
            assert it.reasons() == ["ProfileAccepted", "ProfileRejected"]

    async def test_one_that_says_it_already_is_left_alone(self) -> None:
        async with world() as it:
            it.server.on("PATCH", f"{PATH}/a/status", reply({}))
            it.operator.resources.set(body("a", plugins=HEAVY))
            await it.operator.write()
            (written,) = it.patches("a")
            other = World(it.server, it.operator._session)
            other.operator.resources.set(body("a", plugins=HEAVY, status=written))
            await other.operator.write()
            assert len(it.patches("a")) == 1

    @pytest.mark.parametrize(("code", "tries"), [(403, 1), (404, 1), (409, 2), (500, 2)])
    async def test_a_write_is_tried_again_where_that_may_help(self, code: int, tries: int) -> None:
        async with world() as it:
            it.server.on("PATCH", f"{PATH}/a/status", status(code, "No"))
            it.operator.resources.set(body("a", plugins=HEAVY))
            await it.operator.write()
            await it.operator.write()
            assert len(it.patches("a")) == tries

    async def test_whoever_leads_no_more_writes_nothing(self) -> None:
        async with world() as it:
            it.operator.resources.set(body("a", plugins=HEAVY))
            it.leads = False
            await it.operator.write()
            assert it.patches("a") == []

    async def test_conflicts_are_events_too(self) -> None:
        async with world() as it:
            it.operator.resources.replace([body("a", plugins=HEAVY), body("b", plugins=LIGHT)])
            assert it.reasons() == ["ProfileAccepted", "ProfileConflict"]


class TestFollowing:
    async def test_the_operator_follows_what_it_hears(self, eventually: Any) -> None:
        async with world() as it:
            watchable(it.server)
            change = {"type": "MODIFIED", "object": body("a", generation=2, plugins=LIGHT)}
            gone = {"type": "DELETED", "object": body("a", generation=2, plugins=LIGHT)}
            it.server.on("GET", PATH, served(listing(body("a", plugins=HEAVY)), stream(change, gone, end="silence")))
            seen: list[int] = []
            before = it.running.use

            def use(overrides: Any) -> Any:
                found = before(overrides)
                seen.append(it.weight("ImageLocality"))
                return found

            it.running.use = use  # type: ignore[method-assign]
            task = asyncio.create_task(it.operator.run())
            await eventually(lambda: seen[-1:] == [1])
            assert seen in ([8, 2, 1], [8, 1])  # kopf may leave out what is outdated already
            task.cancel()
            await asyncio.wait({task})

    async def test_an_event_older_than_the_known_state_is_ignored(self) -> None:
        async with world() as it:
            it.operator._on_event("MODIFIED", body("a", generation=2, plugins=HEAVY))
            it.operator._on_event(None, body("a", generation=1, plugins=LIGHT))
            predecessor = body("a")
            predecessor["metadata"]["uid"] = "earlier"
            it.operator._on_event("DELETED", predecessor)
            assert it.weight("ImageLocality") == 8

    async def test_a_crd_and_a_profile_that_come_later_are_found(
        self, eventually: Any, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        monkeypatch.setattr("scheduler.operator.controller.AGAIN", 0.05)
        async with world() as it:
            task = asyncio.create_task(it.operator.run())
            await eventually(lambda: it.server.seen("GET", PATH))
            monkeypatch.setattr("scheduler.operator.controller.AGAIN", 1.0)
            added = {"type": "ADDED", "object": body("a", plugins=HEAVY)}
            watchable(it.server)
            it.server.on("GET", PATH, served(listing(), stream(added, end="silence")))
            await eventually(lambda: it.weight("ImageLocality") == 8)
            await eventually(lambda: it.server.seen("GET", "/api/v1"))  # kopf's discovery
            task.cancel()
            await asyncio.wait({task})


@pytest.mark.looptime
async def test_a_failing_watch_warns_and_backs_off(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    starts: list[float] = []

    async def failing_watch(*_: Any, **__: Any) -> None:
        starts.append(asyncio.get_running_loop().time())
        if len(starts) == 5:
            await asyncio.sleep(100)  # a watch that lasts resets the backoff
        raise OSError("broken")

    monkeypatch.setattr("scheduler.operator.controller.Handover.run", failing_watch)
    operator = World(Mock(), Mock(request=AsyncMock(return_value=b"{}"))).operator
    with pytest.raises(TimeoutError):
        await asyncio.wait_for(operator.run(), 120)
    assert [round(start - starts[0]) for start in starts] == [0, 1, 3, 7, 15, 116, 118]
    assert [record.levelno for record in caplog.records if "broken" in record.message] == [logging.WARNING] * 7
