"""A scheduler process follows the release of its cluster."""

from __future__ import annotations

import asyncio
import os
import signal
from contextlib import asynccontextmanager

import pytest
import yaml

from scheduler.app import process
from scheduler.app.service import SchedulerService
from scheduler.assembly.skew import VersionMonitor
from scheduler.config.features import FeatureGates
from scheduler.operator import config_reload
from tests.app.live import accept_bindings, bindings, serve, settings
from tests.builders import node, pod
from tests.fakes.apiserver import reply


@pytest.fixture
def services(server, monkeypatch):
    """The services that the process has created, on a cluster with one node and one pending pod."""
    made = []

    def record(*arguments, **options):
        made.append(SchedulerService(*arguments, **options))
        return made[-1]

    serve(server, nodes=[node("n").build()], pods=[pod("p").scheduler("berth").build()])
    accept_bindings(server, "p")
    monkeypatch.setattr(process, "SchedulerService", record)
    monkeypatch.setattr(VersionMonitor.run, "__defaults__", (0.06,))
    return made


@asynccontextmanager
async def running(given):
    task = asyncio.create_task(process._run(given))
    try:
        yield
        assert not task.done()
        os.kill(os.getpid(), signal.SIGTERM)
        assert await task == 0
    finally:
        task.cancel()
        for number in (signal.SIGTERM, signal.SIGINT, signal.SIGUSR2):
            asyncio.get_running_loop().remove_signal_handler(number)


def version(text):
    return reply({"gitVersion": text})


def releases(services):
    return [service._settings.options.feature_gates.release[1] for service in services]


def unsupported(service):
    return service._metrics.registry.get_sample_value("berth_kubernetes_version_unsupported")


@pytest.mark.parametrize(
    ("answers", "expected", "gauge"),
    [
        ([version("v1.34.3")], [37], 0),
        ([version("v1.38.0")], [37, 38], 0),
        ([version("v1.39.0")], [37, 38], 1),
        ([reply({}, 403), version("v1.38.0")], [37, 38], 0),
        ([reply({}, 403)], [37], 0),
    ],
    ids=["older", "next", "unsupported", "known late", "never known"],
)
async def test_the_first_pod_is_scheduled_by_the_clusters_release(
    server, kubeconfig, services, eventually, answers, expected, gauge
):
    server.on("GET", "/version", *answers)
    async with running(settings(kubeconfig(server))):
        await eventually(lambda: bindings(server))
        assert (releases(services), unsupported(services[-1])) == (expected, gauge)
    assert bindings(server) == ["n"]


async def test_a_pinned_release_does_not_follow(server, kubeconfig, services, eventually):
    server.on("GET", "/version", version("v1.38.0"))
    async with running(settings(kubeconfig(server), emulated_version=(1, 37))):
        await eventually(lambda: bindings(server) and len(server.seen("GET", "/version")) > 3)
    assert releases(services) == [37]


async def test_an_upgrade_keeps_the_last_valid_configuration(
    server, kubeconfig, services, eventually, tmp_path, monkeypatch, caplog
):
    monkeypatch.setitem(config_reload.follow.__kwdefaults__, "period", 0.01)
    server.on("GET", "/version", version("v1.37.2"))
    file = tmp_path / "config.yaml"
    given = settings(kubeconfig(server), source=str(file))
    file.write_text(yaml.safe_dump({**given.document, "percentageOfNodesToScore": 42}))
    async with running(given):
        await eventually(lambda: bindings(server) and services[0]._operators.configuration.document != given.document)
        file.write_text("[")
        await eventually(lambda: "is rejected" in caplog.text)
        server.on("GET", "/version", version("v1.38.0"))
        await eventually(lambda: len(bindings(server)) == 2)  # The fake server lists the pod as pending again.
        assert releases(services) == [37, 38]
        assert services[1]._operators.configuration.config.percentage_of_nodes_to_score == 42


async def test_gates_that_the_new_release_rejects_do_not_stop_the_scheduler(
    server, kubeconfig, services, eventually, caplog
):
    server.on("GET", "/version", version("v1.38.0"))
    gates = FeatureGates({"NodeMemoryReservationPolicy": True, "MemoryQoS": False})
    async with running(settings(kubeconfig(server), feature_gates=gates)):
        await eventually(lambda: bindings(server))
    assert releases(services) == [37]
    assert "Cannot follow the cluster to Kubernetes 1.38 until a restart: NodeMemoryReservationPolicy" in caplog.text
