import asyncio

import pytest

from scheduler.client.informers import Informers
from scheduler.client.kinds import resource_for_kind
from scheduler.client.reflector import WatchSettings
from scheduler.client.supervise import Supervisor
from tests.fakes.apiserver import page, reply, status, stream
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
