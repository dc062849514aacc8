"""When the operator runs."""

import asyncio
from types import SimpleNamespace

from scheduler.api.kinds import manifest_of
from scheduler.client.errors import ApiError, TransportError
from scheduler.operator.volcano import controller
from scheduler.volcano.kinds import PODS, QUEUES
from tests.fakes.volcano_status import StatusCluster


async def test_operator_writes_only_while_volcano_is_known_to_be_absent(monkeypatch):
    cluster, watches, probes = StatusCluster(), [], []
    error = TransportError("timeout")

    async def request(_method, path, **_):
        probes.append(path)
        if error:
            raise error

    async def watch(*_, **__):
        watches.append(asyncio.current_task())
        await asyncio.Event().wait()

    for name, value in {"POLL": 0.001, "DETECT_EVERY": 0, "watch_resource": watch}.items():
        monkeypatch.setattr(controller, name, value)
    session = SimpleNamespace(request=request)
    operator = controller.VolcanoOperator(
        cluster.handle, "volcano", cluster.memory, session, None, detect=True, on_signals_taken=None
    )
    cluster.memory.sync()
    cluster.pod("early")
    async with asyncio.TaskGroup() as tasks:
        running = tasks.create_task(operator.run())
        await cluster.until(lambda: len(probes) > 1)
        assert (probes[0], cluster.requests) == ("/apis/batch.volcano.sh/v1alpha1", [])

        error = ApiError(404, "NotFound", "")
        await cluster.until(lambda: cluster.stored(PODS, "early").metadata.annotations)

        error = None
        await cluster.until(lambda: watches and watches[0].done())
        cluster.pod("late")
        await cluster.settle()
        assert cluster.requests == ["POST", "PATCH"]
        running.cancel()


async def test_watch_that_delivers_no_queue_is_restarted(monkeypatch):
    cluster, silent = StatusCluster(), [False, True]

    async def watch(_connection, _names, on_event, **_):
        if not silent.pop():
            on_event(None, manifest_of(cluster.stored(QUEUES, "default")))
        await asyncio.Event().wait()

    for name, value in {"POLL": 0.001, "FIRST_EVENT": 0.001, "watch_resource": watch}.items():
        monkeypatch.setattr(controller, name, value)
    operator = controller.VolcanoOperator(
        cluster.handle, "volcano", cluster.memory, None, None, detect=False, on_signals_taken=None
    )
    async with asyncio.TaskGroup() as tasks:
        running = tasks.create_task(operator.run())
        await cluster.until(lambda: cluster.status(QUEUES, "default"))
        running.cancel()
    assert cluster.status(QUEUES, "default") == {"state": "Open"}
