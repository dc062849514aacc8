"""The operator follows the scheduler's cache."""

import asyncio

import pytest

from scheduler.client.kinds import resource_for_kind
from scheduler.client.supervise import stop_task
from scheduler.operator.plugin_status import controller
from scheduler.operator.plugin_status.quotas import ELASTIC_QUOTAS

KEPT = {"used": {"cpu": "0"}}


@pytest.fixture
def operator(bench, monkeypatch):
    monkeypatch.setattr(controller, "POLL", 0)
    bench.kind, bench.resource = ELASTIC_QUOTAS, resource_for_kind(ELASTIC_QUOTAS)
    return controller.StatusOperator(bench.handle, None, None, between_attempts=None, on_signals_taken=None)


async def status_of(bench, name, *, create=True):
    """Return a quota's status once the operator has noticed every change. A new quota becomes the first by name."""
    for _ in range(5):
        await asyncio.sleep(0)
    if create:
        bench.put(name, {"min": {"cpu": "1"}})
        bench.handle.state.objects.set(ELASTIC_QUOTAS.key, bench.cluster.get(bench.resource, "default", name))
    return await bench.status(name)


async def test_statuses_are_kept_only_while_the_kind_is_synced_and_the_operator_runs(bench, operator):
    store = bench.handle.state.objects
    task = asyncio.create_task(operator.keep_quotas())
    assert await status_of(bench, "c") == KEPT
    store.set_error(ELASTIC_QUOTAS.key, "the CRD is gone")
    assert await status_of(bench, "b") == {}
    store.set_error(ELASTIC_QUOTAS.key, "")
    assert await status_of(bench, "b", create=False) == KEPT
    await stop_task(task)
    assert await status_of(bench, "a") == {}
