"""A Volcano profile inside `berth run`, on a fake API server."""

import asyncio
import contextlib
import json
import logging
import subprocess
import sys
from functools import partial

import msgspec
import pytest

from scheduler.app.service import SchedulerService
from scheduler.assembly.volcano_settings import VolcanoSettings
from scheduler.client.kinds import resource_for_kind
from scheduler.config.volcano.load import DEFAULT_CONF, load_conf
from scheduler.operator.config_reload import poll_file
from scheduler.volcano.kinds import POD_GROUPS, QUEUES, WATCHES
from tests.app.live import accept_bindings, bindings, serve, settings
from tests.builders import node, pod
from tests.fakes.apiserver import bookmark, reply, status, stream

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


PLUGINS = {
    "network-topology-aware": ("      - name: network-topology-aware\n", "/apis/topology.volcano.sh/"),
    "deviceshare": (
        "      - {name: deviceshare, arguments: {deviceshare.VGPUEnable: true}}\n",
        "/api/v1/namespaces/kube-system/configmaps",
    ),
    "usage": ("      - name: usage\nmetrics: {type: prometheus_adaptor}\n", "/apis/custom.metrics.k8s.io/"),
}
"""Each plugin's lines in the conf, and the path that it reads."""
ADAPTER_PATHS = [f"v1beta2/nodes/*/node_{name}_usage_avg" for name in ("cpu", "memory")]


@pytest.fixture
def running(server, kubeconfig, tmp_path, monkeypatch):
    """Return a context manager that runs Berth with a conf, and gives its file."""
    monkeypatch.setattr("scheduler.app.volcano.poll_file", partial(poll_file, period=0.01))
    monkeypatch.setattr("scheduler.client.polling._RESCAN", 0.01)
    serve_gang(server)

    @contextlib.asynccontextmanager
    async def run(conf):
        file = tmp_path / "scheduler.conf"
        file.write_text(conf)
        volcano = VolcanoSettings(conf=load_conf(file), source=str(file), name="batch", operator="false")
        service = SchedulerService(settings(kubeconfig(server), volcano=volcano))
        task = asyncio.create_task(service.run())
        try:
            yield file
        finally:
            service.stop()
            assert await task == 0

    return run


@pytest.mark.parametrize("plugin", PLUGINS)
async def test_a_plugin_reads_only_while_the_conf_lists_it(server, running, eventually, plugin):
    lines, path = PLUGINS[plugin]
    open_requests = []

    async def hang(request):
        open_requests.append(request.transport)
        return await stream(end="silence")(request)

    for suffix in ("", "v1alpha1/hypernodes", *ADAPTER_PATHS):
        server.on("GET", path + suffix, hang)
    async with running(DEFAULT_CONF) as file:
        await eventually(lambda: bindings(server))
        assert not [each for _, other in PLUGINS.values() for each in server.seen("GET", other)]
        for _ in range(2):
            open_requests.clear()
            file.write_text(DEFAULT_CONF + lines)
            await eventually(lambda: open_requests)
            file.write_text(DEFAULT_CONF)
            await eventually(lambda: all(each.is_closing() for each in open_requests))


@pytest.mark.parametrize("plugin", PLUGINS)
async def test_a_reload_without_the_permission_names_the_fix_and_holds_no_plain_gang(
    server, running, eventually, caplog, plugin
):
    lines, path = PLUGINS[plugin]
    for suffix in ("", "v1alpha1/hypernodes", *ADAPTER_PATHS):
        server.on("GET", path + suffix, status(403, "Forbidden", "forbidden"))
    async with running("actions: enqueue") as file:
        await eventually(lambda: server.seen("PATCH", GROUP_PATH))
        file.write_text(DEFAULT_CONF + lines)
        await eventually(lambda: "berth config rbac" in caplog.text and bindings(server) == ["n", "n"])


async def test_the_watch_follows_the_name_of_the_config_map(server, running, eventually):
    lines, path = PLUGINS["deviceshare"]
    server.on("GET", path, stream(bookmark(1, initial_end=True), end="silence"))

    def selectors():
        return list(dict.fromkeys(each.query["fieldSelector"] for each in server.seen("GET", path)))

    async with running(DEFAULT_CONF + lines) as file:
        await eventually(selectors)
        file.write_text(DEFAULT_CONF + lines.replace("true", "true, deviceshare.KnownGeometriesCMName: mine"))
        await eventually(lambda: selectors() == ["metadata.name=volcano-vgpu-device-config", "metadata.name=mine"])


def test_a_plugin_that_is_not_listed_costs_no_import_or_permission(tmp_path):
    code = (
        "import sys, scheduler.app.process, scheduler.app.volcano; from scheduler.cli.main import main;"
        "main(['config', 'rbac', '-o=json', *sys.argv[1:]]); print('@', *sys.modules)"
    )

    def costs(conf):
        (tmp_path / "conf").write_text(conf)
        command = [sys.executable, "-c", code, f"--volcano-conf={tmp_path / 'conf'}"]
        rules, _, modules = subprocess.run(command, check=True, capture_output=True, text=True).stdout.partition("@")
        resources = (name for rule in json.loads(rules)["rbac"]["extraRules"] for name in rule["resources"])
        return {*resources, *modules.split()}

    names = ("network_topology", "deviceshare", "usage", "cdp", "task_topology", "resource_strategy_fit")
    optional = {"hypernodes", "configmaps", "nodes/node_cpu_usage_avg", "scheduler.volcano.vgpu"}
    optional |= {f"scheduler.volcano.plugins.{name}" for name in names}
    others = "".join(f"      - name: {name}\n" for name in ("cdp", "task-topology", "resource-strategy-fit"))
    assert not costs(DEFAULT_CONF) & optional
    assert costs(DEFAULT_CONF + others + "".join(lines for lines, _ in PLUGINS.values())) >= optional
