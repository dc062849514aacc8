import asyncio

import pytest

from scheduler.client.informers import Informers
from scheduler.client.kinds import resource_for_kind
from scheduler.client.reflector import WatchSettings
from scheduler.client.supervise import Supervisor
from tests.fakes.apiserver import gated, page, reply, status, stream
from tests.fakes.kinds import GROUPS, group


@pytest.mark.parametrize(
    ("code", "fix"), [(403, "rbac.extraRules"), (404, "CustomResourceDefinition"), (500, "no"), (200, "cannot watch")]
)
async def test_unavailable_kind_blocks_nothing_and_recovers(server, session, code, fix):
    resource, supervisor, served = resource_for_kind(GROUPS), Supervisor(), False

    async def respond(request):
        if not served or "sendInitialEvents" in request.query:
            return await status(code, "", "no")(request)
        return await (stream(end="silence") if "watch" in request.query else reply(page(1, group())))(request)

    server.on("GET", resource.path(), respond)
    informers = Informers(session, settings=WatchSettings(backoff_base=0.005, backoff_cap=0.02))
    informer = informers.informer(resource, isolated=True)
    statuses: asyncio.Queue[str] = asyncio.Queue()
    informer.on_status = statuses.put_nowait
    informers.start(supervisor)
    try:
        await informers.wait_for_sync(30)
        await informers.wait_until_current()
        assert fix in await statuses.get()
        assert informers.staleness() == {GROUPS.key: 0}
        served = True
        assert await statuses.get() == ""
        assert ("ns", "g") in informer
        tasks = [task for task in asyncio.all_tasks() if task.get_name() in supervisor.running]
        informers.remove(resource)
        await asyncio.wait(tasks)
    finally:
        await supervisor.stop()
    await supervisor.wait()


@pytest.fixture
async def listed_with(server, session):
    """Starts an informer whose watch cache cannot start, and whose plain lists get the given answers."""
    resource, supervisor = resource_for_kind(GROUPS), Supervisor()

    def start(answer):
        async def respond(request):
            not_ready = status(429, "TooManyRequests", "storage is (re)initializing", headers={"Retry-After": "30"})
            return await (not_ready if "watch" in request.query else answer)(request)

        server.on("GET", resource.path(), respond)
        informers = Informers(session)
        informer = informers.informer(resource, isolated=True)
        informers.start(supervisor)
        return informers, informer

    yield start
    await supervisor.stop()
    await supervisor.wait()


async def start_up(informers):
    await informers.wait_for_sync(20)
    await asyncio.wait_for(informers.wait_until_current(), 20)


async def test_a_conversion_webhook_that_is_down_does_not_delay_the_start(listed_with):
    informers, informer = listed_with(status(500, "InternalError", "conversion webhook failed"))
    await start_up(informers)
    assert "conversion webhook failed" in informer.error


async def test_a_list_that_is_told_to_retry_does_not_delay_the_start(listed_with, monkeypatch):
    monkeypatch.setattr("scheduler.client.isolated_reflector._PATIENCE", 0.1)
    informers, informer = listed_with(status(429, headers={"Retry-After": "30"}))
    await start_up(informers)
    assert "returned nothing" in informer.error


async def test_a_list_that_hangs_does_not_delay_the_start_and_is_applied_later(listed_with, monkeypatch, eventually):
    monkeypatch.setattr("scheduler.client.isolated_reflector._PATIENCE", 0.1)
    gate = asyncio.Event()
    informers, informer = listed_with(gated(gate, reply(page(1, group()))))
    await start_up(informers)
    assert "returned nothing" in informer.error
    gate.set()
    await eventually(lambda: ("ns", "g") in informer and not informer.error)
