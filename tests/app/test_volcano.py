"""A Volcano profile inside `berth run`, on a fake API server."""

import asyncio
import logging
import subprocess
import sys
from functools import partial

import msgspec

from scheduler.app.service import SchedulerService
from scheduler.assembly.volcano_settings import VolcanoSettings
from scheduler.client.kinds import resource_for_kind
from scheduler.config.volcano.load import load_conf
from scheduler.operator.config_reload import poll_file
from scheduler.volcano.kinds import POD_GROUPS, QUEUES, WATCHES
from tests.app.live import accept_bindings, bindings, serve, settings
from tests.builders import node, pod
from tests.fakes.apiserver import bookmark, reply, stream

GROUP = {
    "metadata": {"name": "g", "namespace": "default", "uid": "g", "resourceVersion": "1"},
    "spec": {"minMember": 2, "queue": "default"},
}
QUEUE = {"metadata": {"name": "default", "uid": "q", "resourceVersion": "1"}, "status": {"state": "Open"}}
GROUP_PATH = resource_for_kind(POD_GROUPS).path("default", "g")
BAD_ARGUMENT = "actions: allocate\ntiers: [{plugins: [{name: predicates, arguments: {volumebinding.shape: [1]}}]}]"


def serve_gang(server, queue=QUEUE):
    pods = [msgspec.to_builtins(pod(name).uid(name).cpu("1").scheduler("batch").build()) for name in "ab"]
    for member in pods:
        member["metadata"]["annotations"] = {"scheduling.k8s.io/group-name": "g"}
    serve(server, nodes=[node("n").build()], pods=pods)
    for kind in WATCHES:
        items = {POD_GROUPS.key: [GROUP], QUEUES.key: [queue]}.get(kind.key, [])
        events = [{"type": "ADDED", "object": item} for item in items]
        server.on("GET", resource_for_kind(kind).path(), stream(*events, bookmark(1, initial_end=True), end="silence"))
    server.on("GET", GROUP_PATH, reply(GROUP))
    server.on("PATCH", GROUP_PATH, reply(GROUP))
    accept_bindings(server, "a", "b")


async def test_only_a_valid_conf_replaces_the_active_one(server, kubeconfig, eventually, tmp_path, monkeypatch, caplog):
    caplog.set_level(logging.INFO)
    monkeypatch.setattr("scheduler.app.volcano.poll_file", partial(poll_file, period=0.01))
    serve_gang(server)
    file = tmp_path / "scheduler.conf"
    file.write_text("actions: enqueue")
    volcano = VolcanoSettings(conf=load_conf(file), source=str(file), name="batch", operator="false")
    service = SchedulerService(settings(kubeconfig(server), volcano=volcano))
    task = asyncio.create_task(service.run())
    try:
        file.write_text(BAD_ARGUMENT)
        await eventually(lambda: "last good Volcano conf stays active" in caplog.text)
        await eventually(lambda: "Inqueue" in str([seen.body for seen in server.seen("PATCH", GROUP_PATH)]))
        assert not bindings(server)
        file.write_text("actions: enqueue, allocate\ntiers: [{plugins: [{name: gang}]}]")
        await eventually(lambda: bindings(server) == ["n", "n"])
    finally:
        service.stop()
        assert await task == 0


async def test_the_operator_shares_the_watch_of_queues_and_writes_only_their_status(
    server, kubeconfig, eventually, tmp_path
):
    queues = resource_for_kind(QUEUES)
    queue = {"metadata": {**QUEUE["metadata"], "finalizers": ["kopf.zalando.org/KopfFinalizerMarker"]}}
    serve_gang(server, queue)
    server.on("PATCH", queues.path("", "default", "status"), reply(queue))
    file = tmp_path / "scheduler.conf"
    file.write_text("actions: enqueue")
    volcano = VolcanoSettings(conf=load_conf(file), source=str(file), name="batch", operator="true")
    service = SchedulerService(settings(kubeconfig(server), volcano=volcano))
    task = asyncio.create_task(service.run())
    try:
        await eventually(lambda: server.seen("PATCH", queues.path()))
    finally:
        service.stop()
        assert await task == 0
    assert [seen.body["status"] for seen in server.seen("PATCH", queues.path())] == [{"state": "Open", "pending": 1}]
    assert len(server.seen("GET", queues.path())) == 1


def test_volcano_is_not_imported_unless_enabled():
    code = (
        "import sys, scheduler.cli.run, scheduler.app.process, scheduler.assembly.volcano_settings; print(*sys.modules)"
    )
    modules = subprocess.run([sys.executable, "-c", code], check=True, capture_output=True, text=True).stdout.split()
    assert "scheduler.app.service" in modules
    assert "scheduler.volcano" not in modules
