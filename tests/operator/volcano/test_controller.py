"""When the operator runs."""

import asyncio
from types import SimpleNamespace

from scheduler.client.errors import ApiError, TransportError
from scheduler.operator.volcano import controller
from scheduler.volcano.kinds import PODS, QUEUES
from tests.fakes.volcano_status import StatusCluster


async def test_operator_writes_only_while_volcano_is_known_to_be_absent(monkeypatch):
    cluster, probes = StatusCluster(), []
    error = TransportError("timeout")

    async def request(_method, path, **_):
        probes.append(path)
        if error:
            raise error

    for name, value in {"POLL": 0.001, "DETECT_EVERY": 0}.items():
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

        assert cluster.status(QUEUES, "default")["state"] == "Open"

        error, before = None, len(probes)
        await cluster.until(lambda: len(probes) > before + 1)
        cluster.requests.clear()
        cluster.pod("late")
        cluster.put(QUEUES, "late")
        await cluster.settle()
        assert cluster.requests == []
        running.cancel()


async def test_queues_come_from_the_cache_while_it_is_synced(monkeypatch):
    monkeypatch.setattr(controller, "POLL", 0)
    cluster = StatusCluster()
    store = cluster.handle.state.objects
    operator = controller.VolcanoOperator(cluster.handle, "volcano", cluster.memory, None, detect=False)
    async with asyncio.TaskGroup() as tasks:
        running = tasks.create_task(operator.run())
        await cluster.until(lambda: cluster.status(QUEUES, "default") == {"state": "Open"})
        cluster.put(QUEUES, "new")
        await cluster.until(lambda: cluster.status(QUEUES, "new") == {"state": "Open"})

        store.set_error(QUEUES.key, "forbidden")
        for _ in range(5):
            await asyncio.sleep(0)
        cluster.put(QUEUES, "missed")
        await cluster.settle()
        assert cluster.status(QUEUES, "missed") == {}
        store.set_error(QUEUES.key, "")
        await cluster.until(lambda: cluster.status(QUEUES, "missed") == {"state": "Open"})
        running.cancel()
