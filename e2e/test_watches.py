"""The cache follows a real API server through dead connections, idle cuts, lost events and an old etcd."""

from __future__ import annotations

import asyncio
import time
from collections import Counter
from contextlib import asynccontextmanager

import pytest

from e2e.berth import Berth, grant, placements, pod
from e2e.controlplane import ControlPlane, Options, wait_until
from e2e.haproxy import Haproxy
from scheduler.client.auth import connect
from scheduler.client.informers import Informers
from scheduler.client.kinds import DEVICE_CLASSES, NODES, PODS, UNFINISHED_PODS
from scheduler.client.reflector import WatchSettings
from scheduler.client.supervise import Supervisor
from scheduler.client.transport.lines import LineStream
from scheduler.client.transport.session import Session


@asynccontextmanager
async def synced(kubeconfig, **options):
    supervisor = Supervisor()
    async with Session(await connect(str(kubeconfig))) as session:
        informers = Informers(session, **options)
        informers.informer(PODS, selection=UNFINISHED_PODS)
        informers.informer(NODES)
        informers.informer(DEVICE_CLASSES, optional=True)
        informers.start(supervisor)
        try:
            await informers.wait_for_sync(60)
            yield informers
        finally:
            await supervisor.stop()
            await supervisor.wait()


def cached(informers, namespace):
    pods = list(informers.informer(PODS).objects())
    return {one.metadata.name: one.spec.node_name for one in pods if one.metadata.namespace == namespace}


def schedule(cluster, namespace, name, timeout=30):
    cluster.api.create(pod(name, namespace))
    return wait_until(f"{name} is bound", lambda: placements(cluster, namespace)[name], timeout=timeout, interval=0.2)


def create_two_pods(cluster, namespace):
    cluster.api.create_all([pod("bound", namespace), pod("deleted", namespace)])


def bind_delete_and_add(cluster, namespace):
    pods = PODS.path(namespace)
    cluster.api.request("POST", f"{pods}/bound/binding", {"metadata": {"name": "bound"}, "target": {"name": "n"}})
    cluster.api.delete(f"{pods}/deleted", grace=0)
    cluster.api.create(pod("added", namespace))


@pytest.mark.usefixtures("rights")
async def test_the_cache_is_current_at_takeover_despite_black_holed_watches(control_plane, emptied):
    with Haproxy(control_plane) as proxy:
        async with synced(proxy.kubeconfig, settings=WatchSettings(shortest=600, longest=600, idle=600)) as informers:
            create_two_pods(control_plane, emptied)
            await asyncio.to_thread(wait_until, "the watch works", lambda: len(cached(informers, emptied)) == 2)
            proxy.black_hole()
            bind_delete_and_add(control_plane, emptied)
            await asyncio.sleep(0.5)
            assert cached(informers, emptied) == {"bound": "", "deleted": ""}
            await informers.wait_until_current()
            assert cached(informers, emptied) == {"bound": "n", "added": ""}


async def test_the_cache_is_current_right_after_each_write_and_in_a_quiet_cluster(control_plane, emptied):
    async with synced(control_plane.kubeconfig()) as informers:
        for number in range(10):
            if number % 2:
                control_plane.api.create(pod(f"web-{number}", emptied))
            await informers.wait_until_current()
            assert cached(informers, emptied) == placements(control_plane, emptied)


async def test_lost_events_are_counted_and_repaired(control_plane, emptied, monkeypatch):
    create_two_pods(control_plane, emptied)
    read, repairs, to_drop = LineStream.read, Counter(), []

    async def lossy_read(stream):
        lines = await read(stream)
        for line in list(lines or ()):
            if to_drop and to_drop[0] in line:
                lines.remove(line)
                del to_drop[0]
        return lines

    def count(resource, difference, number):
        repairs[resource, difference] += number

    monkeypatch.setattr(LineStream, "read", lossy_read)
    settings = WatchSettings(reconcile_period=2, page_size=2)
    async with synced(control_plane.kubeconfig(), settings=settings, on_repair=count) as informers:
        to_drop += [b'"name":"bound"', b'{"type":"DELETED"', b'"name":"added"']
        bind_delete_and_add(control_plane, emptied)
        control_plane.api.create(pod("later", emptied))  # or a resumed watch would deliver the lost events again
        expected = {"bound": "n", "added": "", "later": ""}
        await asyncio.to_thread(wait_until, "the cache is repaired", lambda: cached(informers, emptied) == expected)
    assert +repairs == {("pods", "outdated"): 1, ("pods", "deleted"): 1, ("pods", "missing"): 1}


@pytest.mark.usefixtures("rights", "nodes")
def test_scheduling_resumes_within_45_seconds_of_a_black_hole(control_plane, emptied):
    with Haproxy(control_plane) as proxy, Berth(control_plane, kubeconfig=proxy.kubeconfig) as berth:
        schedule(control_plane, emptied, "before")
        time.sleep(WatchSettings().shortest + 2)  # the worst moment: the first regular watches have just started
        proxy.black_hole()
        assert schedule(control_plane, emptied, "after", timeout=45)
        wait_until("Berth is ready", berth.ready)


@pytest.mark.usefixtures("rights")
def test_idle_cuts_do_not_hide_a_cordon(control_plane, emptied, add_nodes):
    (preferred,), (other,) = add_nodes(1, cpu="64"), add_nodes(1, cpu="1")
    with (
        Haproxy(control_plane, idle=4) as proxy,
        Berth(control_plane, name="berth-idle-cuts", kubeconfig=proxy.kubeconfig) as berth,
    ):
        assert schedule(control_plane, emptied, "before") == preferred
        wait_until("the fourth cut", lambda: berth.log.count("watch of nodes broke") >= 4, timeout=60)
        control_plane.api.patch(f"/api/v1/nodes/{preferred}", {"spec": {"unschedulable": True}})
        time.sleep(2)
        assert schedule(control_plane, emptied, "after") == other
        assert "watch of nodes broke, next attempt in" not in berth.log
        assert berth.ready()


def test_berth_schedules_on_an_etcd_without_progress_requests():
    with ControlPlane(Options(programs={"etcd": "etcd-3.4"})) as cluster:
        grant(cluster)
        (node,) = cluster.add_nodes(1)
        with Berth(cluster) as berth:
            assert schedule(cluster, "default", "web") == node
            assert "streamed list of pods failed" in berth.log
