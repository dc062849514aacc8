"""The watch of SchedulerProfiles before, during and after the import of kopf."""

import asyncio
import json
import logging

import pytest
from aiohttp import web

from scheduler.client.errors import ApiError, StreamError
from scheduler.client.supervise import stop_task
from scheduler.client.transport.session import Session
from scheduler.operator.handover import Handover
from scheduler.operator.watch import PATH
from tests.fakes.apiserver import FakeApiServer, bookmark, event, refusal, status, stream
from tests.operator.test_reconcile import body


class Rig:
    """A handover whose first watch, import and kopf are driven by the test."""

    def __init__(self, server, session):
        self.server = server
        self.events, self.imports, self.from_kopf = [], [], None
        self.imported, self.kopf_ends = asyncio.Future(), asyncio.Future()
        self._lines = asyncio.Queue()
        server.on("GET", PATH, self._stream)
        self.handover = Handover(session, self._on_event, self._kopf)
        self.task = None

    def start(self, *, profile_exists=False):
        self.task = asyncio.create_task(self.handover.run("5", profile_exists=profile_exists))

    def send(self, *lines):
        for line in lines:
            self._lines.put_nowait(line)

    async def import_kopf(self):
        self.imports.append("kopf")
        await self.imported

    def _on_event(self, kind, found):
        self.events.append((kind, found["metadata"]["name"]))

    async def _kopf(self, on_event):
        self.from_kopf = on_event
        await self.kopf_ends

    async def _stream(self, request):
        response = web.StreamResponse()
        await response.prepare(request)
        while (line := await self._lines.get()) is not None:
            await response.write(json.dumps(line).encode() + b"\n")
        return response


@pytest.fixture
async def rig(monkeypatch):
    async with FakeApiServer() as server, Session(server.connection, qps=0) as session:
        made = Rig(server, session)
        monkeypatch.setattr("scheduler.operator.handover.import_kopf", made.import_kopf)
        yield made
        await stop_task(made.task)


async def test_without_a_profile_kopf_is_not_imported(rig):
    rig.start()
    rig.send(bookmark(6), None)
    await rig.task
    assert (rig.imports, rig.events) == ([], [])
    (seen,) = rig.server.requests
    assert (seen.query["watch"], seen.query["resourceVersion"]) == ("true", "5")


async def test_a_profile_in_the_list_starts_kopf(rig, eventually):
    rig.imported.set_result(None)
    rig.start(profile_exists=True)
    await eventually(lambda: rig.from_kopf)
    assert rig.imports == ["kopf"]


async def test_changes_are_applied_while_kopf_is_imported(rig, eventually):
    rig.start()
    rig.send(*(event(kind, body("a")) for kind in ("ADDED", "MODIFIED", "DELETED")))
    await eventually(lambda: len(rig.events) == 3 and rig.imports)
    assert rig.events == [("ADDED", "a"), ("MODIFIED", "a"), ("DELETED", "a")]
    assert rig.from_kopf is None


async def test_after_the_handover_the_first_watch_adds_only_deletions_that_kopf_cannot_see(rig, eventually):
    rig.imported.set_result(None)
    rig.start(profile_exists=True)
    await eventually(lambda: rig.from_kopf)
    rig.from_kopf(None, body("a"))
    rig.send(event("MODIFIED", body("a")), event("DELETED", body("a")), event("DELETED", body("b")), None)
    await eventually(lambda: len(rig.events) > 1)
    assert rig.events == [(None, "a"), ("DELETED", "b")]
    await eventually(lambda: not any(task.get_name().endswith("first watch") for task in asyncio.all_tasks()))
    rig.kopf_ends.set_exception(OSError("kopf failed"))
    with pytest.raises(OSError, match="kopf failed"):
        await rig.task


async def test_a_failed_import_is_reported_and_the_first_watch_continues(rig, eventually, caplog):
    rig.imported.set_exception(ImportError("cannot import kopf: broken"))
    rig.start(profile_exists=True)
    await eventually(lambda: [record for record in caplog.records if record.levelno == logging.ERROR])
    assert "watched without kopf. Check Berth's installation: cannot import kopf: broken" in caplog.text
    rig.send(event("ADDED", body("b")), None)
    await rig.task
    assert (rig.events, rig.from_kopf) == ([("ADDED", "b")], None)


@pytest.mark.parametrize(
    ("answer", "error"),
    [(status(403, "Forbidden", "denied"), ApiError), (stream(event("ERROR", refusal(410, "", "denied"))), StreamError)],
)
async def test_errors_of_the_first_watch_are_raised(rig, answer, error):
    rig.server.on("GET", PATH, answer)
    rig.start()
    with pytest.raises(error, match="denied"):
        await rig.task
