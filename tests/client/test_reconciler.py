"""Reconciliation finds lost events, and nothing else."""

from __future__ import annotations

import asyncio
import random

import pytest

from scheduler.client.informer import Informer
from scheduler.client.kinds import PODS
from scheduler.client.reconciler import Reconciler
from scheduler.client.reflector import Reflector, WatchSettings
from scheduler.client.supervise import stop_task
from tests.fakes.apiserver import gated, page, reply, status
from tests.fakes.watchserver import PodCollection


@pytest.fixture
def pods(server):
    collection = PodCollection(server)
    collection.put("a")
    collection.put("b")
    return collection


@pytest.fixture
def informer():
    return Informer(PODS)


@pytest.fixture
async def reflector(session, pods, informer):
    reflector = Reflector(session, PODS, informer)
    task = asyncio.create_task(reflector.run())
    await reflector.relist()
    yield reflector
    assert not task.done()
    await stop_task(task)


@pytest.fixture
def reconciler(reflector, informer):
    return Reconciler(reflector, informer, WatchSettings())


async def test_a_correct_cache_costs_one_metadata_only_request(server, reconciler):
    server.requests.clear()
    assert await reconciler.reconcile() == {}
    (request,) = server.requests
    assert "as=PartialObjectMetadataList" in request.headers["Accept"]


@pytest.mark.parametrize("quiet", [True, False])
async def test_lost_events_are_classified_and_repaired(pods, informer, reconciler, quiet):
    pods.put("a", lose=True)
    pods.delete("b", lose=True)
    pods.put("c", lose=True)
    if not quiet:
        pods.put("d")
    assert await reconciler.reconcile() == {("ns", "a"): "outdated", ("ns", "b"): "deleted", ("ns", "c"): "missing"}
    assert pods.matches(informer)
    assert await reconciler.reconcile() == {}


async def test_late_events_are_not_counted_as_lost(pods, reconciler):
    pods.lag = 1.5
    pods.put("a")
    pods.delete("b")
    pods.put("c")
    assert await reconciler.reconcile() == {}


@pytest.mark.parametrize("relist", [False, True])
async def test_a_slow_comparison_does_not_undo_later_changes(
    server, pods, informer, reflector, reconciler, eventually, relist
):
    pods.put("short-lived", lose=relist)
    release = asyncio.Event()
    server.on("GET", "/api/v1/pods", gated(release, reply(page(pods.version, *pods.pods.values()))), pods.respond)
    server.requests.clear()
    comparison = asyncio.create_task(reconciler.reconcile())
    await eventually(lambda: server.requests)
    pods.delete("short-lived", lose=relist)
    pods.put("a")
    pods.put("c")
    if relist:
        await reflector.relist()
    await eventually(lambda: pods.matches(informer))
    release.set()
    assert await comparison == {}
    assert pods.matches(informer)


@pytest.mark.parametrize("seed", range(3))
async def test_under_churn_exactly_the_lost_events_are_found(pods, reconciler, seed):
    rng = random.Random(seed)

    async def churn():
        while True:
            name = f"p{rng.randrange(8)}"
            (pods.delete if name in pods.pods and rng.random() < 0.5 else pods.put)(name)
            await asyncio.sleep(0.001)

    pods.lag = 0.02
    task = asyncio.create_task(churn())
    for _ in range(8):
        lose = rng.random() < 0.5
        pods.put("a", lose=lose)
        assert await reconciler.reconcile() == ({("ns", "a"): "outdated"} if lose else {})
    await stop_task(task)


async def test_an_undecodable_object_is_not_a_lost_event(pods, reflector, reconciler, eventually):
    pods.put("bad", spec={"containers": "not a list"})
    await eventually(lambda: reflector.resource_version == str(pods.version))
    assert await reconciler.reconcile() == {}


@pytest.mark.parametrize("response", [status(500), reply("<html>"), reply(page(9, {"metadata": 1}))])
async def test_a_failed_list_is_logged_and_changes_nothing(server, pods, informer, reconciler, caplog, response):
    server.on("GET", "/api/v1/pods", response)
    assert await reconciler.reconcile() == {}
    assert "cannot compare the cache of pods" in caplog.text
    assert pods.matches(informer)
