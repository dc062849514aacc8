"""Other tasks run while a reflector delivers or removes many objects."""

import asyncio
from contextlib import asynccontextmanager

import pytest

from scheduler.api.objects import ObjectMeta, Pod
from scheduler.client.informer import Informer
from scheduler.client.isolated_reflector import IsolatedReflector
from scheduler.client.kinds import PODS
from scheduler.client.reflector import Reflector, WatchSettings
from scheduler.client.supervise import stop_task
from tests.concurrency.turns import Turns
from tests.fakes.apiserver import bookmark, event, page, pod, reply, status, stream

PATH = "/api/v1/pods"
COUNT = 20
NAMES = [f"p{number}" for number in range(COUNT)]
SILENT = stream(end="silence")


def streamed(*lines):
    return stream(*lines, bookmark(100, initial_end=True), end="silence")


@pytest.fixture
def informer():
    """An informer that has all of NAMES from an earlier list."""
    informer = Informer(PODS)
    informer.begin_replace()
    for name in NAMES:
        informer.upsert(Pod(metadata=ObjectMeta(namespace="ns", name=name, uid=name, resource_version="1")))
    informer.end_replace()
    return informer


def on_removal(informer, call):
    informer.add_handler(lambda _old, new: call() if new is None else None)


@asynccontextmanager
async def running(session, informer, kind=Reflector, *, seconds=0.0, **options):
    reflector = kind(session, PODS, informer, settings=WatchSettings(slice=seconds), **options)
    task = asyncio.create_task(reflector.run())
    try:
        yield reflector
    finally:
        assert not task.done()
        await stop_task(task)


@pytest.mark.parametrize(("seconds", "yields"), [(0, True), (3600, False)])
@pytest.mark.parametrize(
    ("answers", "options"),
    [
        pytest.param([streamed()], {}, id="streamed list"),
        pytest.param([status(422), reply(page(100)), SILENT], {}, id="paginated list"),
        pytest.param([status(404), status(404)], {"optional": True}, id="optional kind is gone"),
        pytest.param([status(404), status(404)], {"kind": IsolatedReflector}, id="CRD is gone"),
    ],
)
async def test_objects_are_removed_in_time_slices(
    server, session, informer, eventually, answers, options, seconds, yields
):
    turns = Turns()
    on_removal(informer, turns.note)
    server.on("GET", PATH, *answers)
    async with running(session, informer, seconds=seconds, **options):
        await eventually(lambda: not len(informer))
    assert (turns.total, turns.most == 1) == (COUNT, yields)


async def test_a_list_lasts_until_its_removals_are_done(server, session, informer):
    seen = []
    server.on("GET", PATH, streamed())
    async with running(session, informer) as reflector:
        on_removal(informer, lambda: seen.append((informer.is_listing, reflector.resource_version)))
        await reflector.relist()
        assert (len(informer), informer.is_listing) == (0, False)
    assert seen == [(True, "")] * COUNT


async def test_a_list_that_interrupts_the_removals_decides_what_stays(server, session, informer):
    removing = asyncio.Event()
    on_removal(informer, removing.set)
    kept = NAMES[::2]
    server.on("GET", PATH, streamed(), streamed(*(event("ADDED", pod(name, 50)) for name in kept)))
    async with running(session, informer) as reflector:
        await removing.wait()
        assert len(informer)
        await reflector.relist()
        assert {name for _, name in informer.keys()} == set(kept)  # noqa: SIM118 (a method, not a dict's)


async def test_an_event_that_follows_the_list_is_not_undone_by_its_removals(server, session, informer, eventually):
    again = [event("ADDED", pod(name, 101)) for name in NAMES]
    server.on("GET", PATH, stream(bookmark(100, initial_end=True), *again, end="silence"))
    async with running(session, informer):
        await eventually(lambda: all(informer.resource_version(("ns", name)) == "101" for name in NAMES))
        assert (len(informer), informer.is_listing) == (COUNT, False)


async def test_a_list_that_only_removes_does_not_count_as_silent(server, session, informer, eventually):
    errors = []
    informer.on_status = errors.append
    server.on("GET", PATH, streamed())
    async with running(session, informer, IsolatedReflector) as reflector:
        on_removal(informer, lambda: reflector._check_silence(0))
        await eventually(lambda: reflector.resource_version)
    assert (len(informer), errors) == (0, [])


@pytest.mark.parametrize("paginated", [False, True])
async def test_listed_objects_are_delivered_in_time_slices(server, session, eventually, paginated):
    informer, turns, pods = Informer(PODS), Turns(), [pod(name, 1) for name in NAMES]
    informer.add_handler(turns.note)
    pages = [status(422), reply(page(100, *pods)), SILENT]
    server.on("GET", PATH, *(pages if paginated else [streamed(*(event("ADDED", each) for each in pods))]))
    async with running(session, informer):
        await eventually(lambda: informer.has_synced)
    assert (turns.total, turns.most) == (COUNT, 1)
