"""`berth shadow` against a small API server: its requests, limits and errors."""

from __future__ import annotations

import asyncio

import pytest
from msgspec.structs import replace

from scheduler.assembly.errors import SettingsError, StartError
from scheduler.config.features import FeatureGates
from scheduler.config.load import default_config, load_config
from scheduler.plugins.registry import IN_TREE
from scheduler.shadow.service import Extent, ShadowService, default_profiles, observed_config
from tests.app.live import serve, settings
from tests.builders import node, pod
from tests.fakes.apiserver import reply

HEADER = {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration"}


@pytest.fixture
def observed(kubeconfig, server):
    """Settings for observing the server's `default-scheduler`, without a port."""

    def make(**changes):
        given = settings(kubeconfig(server), **changes)
        return replace(given, config=default_profiles(given.config, ["default-scheduler"]))

    return make


async def test_stops_at_the_time_limit(server, observed):
    serve(server, nodes=[node("n").build()], pods=[pod("p").scheduler("default-scheduler").build()])
    report = await ShadowService(observed(), extent=Extent(seconds=0.2)).run()
    assert (report.schedulers, report.observed) == (("default-scheduler",), 0)


async def test_reports_progress_until_stopped(server, observed, eventually):
    serve(server, nodes=[node("n").build()], pods=[pod("p").scheduler("default-scheduler").build()])
    waiting = []
    service = ShadowService(observed(), on_progress=lambda _tally, count: waiting.append(count))
    task = asyncio.create_task(service.run())
    await eventually(lambda: waiting)
    service.stop()
    assert (await task).observed == 0
    assert waiting[0] == 1


async def test_sends_only_get_requests(server, observed):
    serve(server, nodes=[node("n").build()], pods=[pod("p").scheduler("default-scheduler").build()])
    await ShadowService(observed(), extent=Extent(seconds=0.1)).run()
    assert {request.method for request in server.requests} == {"GET"}


async def test_reports_a_missing_kubeconfig(observed):
    given = observed()
    client = replace(given.config.client_connection, kubeconfig="/no/such/file")
    wrong = replace(given, config=replace(given.config, client_connection=client))
    with pytest.raises(SettingsError, match="/no/such/file"):
        await ShadowService(wrong).run()


def test_keeps_only_the_requested_profiles():
    gates = FeatureGates()
    given = {**HEADER, "profiles": [{"schedulerName": "a"}, {"schedulerName": "b"}]}
    config = load_config(given, source="test", known_plugins=IN_TREE, feature_gates=gates)
    assert [profile.scheduler_name for profile in observed_config(config, ["b"]).profiles] == ["b"]
    assert observed_config(config, []) == config
    with pytest.raises(SettingsError, match="--scheduler-name c: the configuration has no such profile; it has a, b"):
        observed_config(config, ["c"])


def test_copies_the_default_profile_under_each_name():
    config = default_profiles(default_config(feature_gates=FeatureGates()), ["volcano", "default-scheduler"])
    assert [profile.scheduler_name for profile in config.profiles] == ["volcano", "default-scheduler"]
    assert issubclass(SettingsError, StartError)


@pytest.mark.parametrize(("version", "skewed"), [("v1.34.3", True), ("v1.37.0", False)])
async def test_version_skew_is_logged_and_reported(server, observed, caplog, version, skewed):
    serve(server)
    server.on("GET", "/version", reply({"gitVersion": version}))
    report = await ShadowService(observed(), extent=Extent(seconds=0)).run()
    assert (report.cluster_version, bool(report.version_warning)) == (version, skewed)
    assert ("Version skew" in caplog.text) == skewed


async def test_inside_a_pod_the_kubeconfig_variable_is_used(server, kubeconfig, monkeypatch):
    serve(server)
    monkeypatch.setenv("KUBECONFIG", kubeconfig(server))
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1")
    monkeypatch.delenv("KUBERNETES_SERVICE_PORT", raising=False)
    await ShadowService(settings(""), extent=Extent(seconds=0)).run()
    assert "/api/v1/pods" in {request.path for request in server.requests}


@pytest.mark.parametrize(("pinned", "release"), [((), (1, 38)), ((1, 37), (1, 37))])
async def test_the_clusters_release_is_emulated_unless_another_is_pinned(server, observed, pinned, release):
    serve(server)
    server.on("GET", "/version", reply({"gitVersion": "v1.38.0"}))
    service = ShadowService(observed(emulated_version=pinned), extent=Extent(seconds=0))
    report = await service.run()
    assert (service._assemble().state.release, bool(report.version_warning)) == (release, bool(pinned))
