"""The operator follows the scheduler's cache."""

import asyncio

import pytest

from scheduler.client.kinds import resource_for_kind
from scheduler.client.supervise import stop_task
from scheduler.operator.plugin_status import controller
from scheduler.operator.plugin_status.quotas import ELASTIC_QUOTAS, QuotaStatus
from tests.concurrency.turns import Turns, yield_at_every_checkpoint
from tests.contrib.coscheduling.rig import pod, stored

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


async def test_cached_pods_are_counted_in_time_slices_while_they_change(bench, operator, monkeypatch):
    yield_at_every_checkpoint(monkeypatch)
    state, turns = bench.handle.state, Turns().watch(monkeypatch, QuotaStatus, "_count")
    for number in range(10):
        state.set_pod(state.info(stored(pod(f"p{number}", phase="Running", nodeName="n"))))
    bench.put("q", {"min": {"cpu": "1"}})
    state.objects.set(ELASTIC_QUOTAS.key, bench.cluster.get(bench.resource, "default", "q"))
    task = asyncio.create_task(operator.keep_quotas())
    await asyncio.sleep(0)
    assert turns.total == 1
    for name in ("p0", "p9"):  # one is counted already, and the other is not
        operator.on_pod(stored(pod(name)), None)
    operator.on_pod(None, stored(pod("p8", cpu=100, phase="Running")))
    for _ in range(20):
        await asyncio.sleep(0)
    await bench.status("q")
    await stop_task(task)
    assert bench.patches == [{"used": {"cpu": "107"}}]
