from __future__ import annotations

import asyncio

import pytest

from scheduler.client.informers import Informers, SyncTimeoutError
from scheduler.client.kinds import DEVICE_CLASSES, NODES, PODS
from scheduler.client.reflector import WatchSettings
from scheduler.client.supervise import Supervisor
from tests.fakes.apiserver import bookmark, event, pod, status, stream
from tests.fakes.watchserver import PodCollection

QUICK = WatchSettings(backoff_base=0.005, backoff_cap=0.02)


@pytest.fixture
async def supervisor():
    supervisor = Supervisor()
    yield supervisor
    await supervisor.stop()


async def test_each_resource_is_read_once_however_often_it_is_asked_for(server, session, supervisor):
    server.on("GET", "/api/v1/pods", stream(event("ADDED", pod("a", 1)), bookmark(2, initial_end=True), end="silence"))
    informers = Informers(session, settings=QUICK)
    pods = informers.informer(PODS)
    assert informers.informer(PODS) is pods
    informers.start(supervisor)
    await informers.wait_for_sync(5)
    assert pods.get("ns", "a").metadata.uid == "uid-a"
    assert len(server.requests) == 1


async def test_an_informer_asked_for_later_begins_at_once(server, session, supervisor):
    server.on("GET", "/api/v1/nodes", stream(bookmark(2, initial_end=True), end="silence"))
    informers = Informers(session, settings=QUICK)
    informers.start(supervisor)
    nodes = informers.informer(NODES)
    await informers.wait_for_sync(5)
    assert nodes.has_synced


async def test_what_can_not_be_listed_in_time_is_named_with_the_reason(server, session, supervisor):
    server.on("GET", "/api/v1/pods", status(403, "Forbidden", "pods is forbidden: no such right"))
    informers = Informers(session, settings=QUICK)
    informers.informer(PODS)
    informers.informer(DEVICE_CLASSES, optional=True)
    informers.start(supervisor)
    with pytest.raises(SyncTimeoutError) as failure:
        await informers.wait_for_sync(0.3)
    assert str(failure.value) == "not listed within 0.3 s: /api/v1/pods: pods is forbidden: no such right"


@pytest.fixture
def pods(server):
    return PodCollection(server)


@pytest.fixture
def start(session, supervisor, pods):
    """Start informers for pods and for an optional resource that the server lacks."""

    async def started(on_repair=None, **settings):
        informers = Informers(session, settings=WatchSettings(**settings), on_repair=on_repair)
        informers.informer(PODS)
        informers.informer(DEVICE_CLASSES, optional=True)
        assert informers.staleness() == {}
        informers.start(supervisor)
        await informers.wait_for_sync(10)
        return informers

    return started


class TestWaitUntilCurrent:
    @pytest.mark.parametrize("fault", ["black hole", "lag", "loss"])
    async def test_does_not_depend_on_the_watch(self, start, pods, fault):
        pods.put("deleted")
        informers = await start()
        if fault == "black hole":
            pods.black_hole()
        pods.lag = 3600 if fault == "lag" else 0
        pods.put("new", lose=fault == "loss")
        pods.delete("deleted", lose=fault == "loss")
        await asyncio.sleep(0.05)
        assert not pods.matches(informers.informer(PODS))
        await informers.wait_until_current()
        assert pods.matches(informers.informer(PODS))

    async def test_does_not_accept_a_list_that_started_earlier(self, start, pods):
        informers = await start()
        pods.put("first", lose=True)
        later = []

        def call_during_the_list(_old, _new):
            if not later:
                pods.put("second", lose=True)
                later.append(asyncio.create_task(informers.wait_until_current()))

        informers.informer(PODS).add_handler(call_during_the_list)
        await informers.wait_until_current()
        await later[0]
        assert pods.matches(informers.informer(PODS))

    async def test_waits_through_failures(self, server, start, pods):
        informers = await start(backoff_base=0.005)
        server.on("GET", "/api/v1/pods", *[status(500)] * 3, pods.respond)
        pods.put("a", lose=True)
        await informers.wait_until_current()
        assert pods.matches(informers.informer(PODS))


async def test_a_black_holed_watch_is_reported_and_replaced(server, start, pods, eventually):
    informers = await start(shortest=1, longest=1, margin=2, stale_after=2, backoff_base=60)
    await eventually(lambda: len(server.seen("GET", "/api/v1/pods")) > 1)
    pods.black_hole()
    pods.put("a")
    await eventually(lambda: informers.stale_reason() == "no working watch for over 2 s: pods")
    await eventually(lambda: pods.matches(informers.informer(PODS)))
    assert informers.stale_reason() is None


def test_by_default_a_dead_watch_is_replaced_within_30_seconds_and_a_quiet_one_is_not_stale():
    settings = WatchSettings()
    assert settings.longest + settings.margin <= 30
    assert settings.longest < settings.stale_after <= settings.idle


async def test_idle_cuts_cause_neither_backoff_nor_staleness(server, start, pods, eventually, caplog):
    caplog.set_level("INFO")
    pods.cut_after = 1.2
    informers = await start()
    await eventually(lambda: len(server.seen("GET", "/api/v1/pods")) >= 4)
    await eventually(lambda: informers.staleness()["pods"] < 1)
    assert "next attempt in" not in caplog.text


async def test_lost_events_are_repaired_periodically_and_counted_from_zero(start, pods, eventually):
    counts = []
    informers = await start(lambda *count: counts.append(count), reconcile_period=0.05)
    assert ("pods", "missing", 0) in counts
    pods.put("a", lose=True)
    await eventually(lambda: pods.matches(informers.informer(PODS)))
    assert [count for count in counts if count[2]] == [("pods", "missing", 1)]


async def test_a_period_of_zero_disables_reconciliation(start, supervisor):
    await start(reconcile_period=0)
    assert not any("reconciler" in name for name in supervisor.running)
