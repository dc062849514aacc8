"""The operator's watches, with a stand-in for kopf."""

import asyncio

import pytest

from scheduler.client.supervise import stop_task
from scheduler.operator.plugin_status import controller
from scheduler.operator.plugin_status.quotas import ELASTIC_QUOTAS


@pytest.fixture
async def watches(bench, monkeypatch):
    """Runs the quota operator, and yields a queue with "start" and "stop" for each run of kopf."""
    events = asyncio.Queue()

    async def watch_resource(_connection, names, _on_event, **_):
        assert names == ("scheduling.x-k8s.io", "v1alpha1", "elasticquotas")
        events.put_nowait("start")
        try:
            await asyncio.Event().wait()
        finally:
            events.put_nowait("stop")

    monkeypatch.setattr(controller, "watch_resource", watch_resource)
    monkeypatch.setattr(controller, "POLL", 0.001)
    operator = controller.StatusOperator(bench.handle, None, None, between_attempts=None, on_signals_taken=None)
    task = asyncio.create_task(operator.keep_quotas())
    yield events
    await stop_task(task)


async def test_kopf_runs_only_while_the_kind_is_available(bench, watches):
    assert await watches.get() == "start"
    bench.handle.state.objects.set_error(ELASTIC_QUOTAS.key, "the CRD is gone")
    assert await watches.get() == "stop"
    bench.handle.state.objects.set_error(ELASTIC_QUOTAS.key, "")
    assert await watches.get() == "start"


async def test_kopf_is_restarted_if_it_misses_existing_objects(bench, watches, caplog):
    bench.handle.state.set_object(ELASTIC_QUOTAS.key, ELASTIC_QUOTAS.stored({"metadata": {"name": "q"}}))
    assert [await watches.get() for _ in range(3)] == ["start", "stop", "start"]
    assert "no object was delivered" in caplog.text
