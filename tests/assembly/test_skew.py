"""Version skew between the cluster and the kube-scheduler release that Berth reproduces."""

from __future__ import annotations

import asyncio

import pytest

from scheduler.assembly.skew import ClusterVersion, VersionMonitor, read_version
from scheduler.client.transport.session import Session
from scheduler.version import KUBERNETES_VERSION
from tests.fakes.apiserver import reply


async def read(server, body, code=200) -> ClusterVersion:
    server.on("GET", "/version", reply(body, code))
    async with Session(server.connection, qps=0) as session:
        return await read_version(session)


@pytest.mark.parametrize("version", [KUBERNETES_VERSION, "v1.37.0", "v1.37.9-eks-4f2d1", "v1.37.1+k3s1"])
async def test_the_same_minor_release_is_no_skew(server, version):
    assert await read(server, {"gitVersion": version}) == ClusterVersion(version, "", (1, 37))


@pytest.mark.parametrize("version", ["v1.34.3", "v1.3.7", "v1.31.4-gke.1"])
async def test_an_older_release_gets_a_warning_with_both_versions(server, version):
    found = await read(server, {"gitVersion": version})
    assert found.version == version
    assert f"runs Kubernetes {version}, but Berth decides as kube-scheduler {KUBERNETES_VERSION}" in found.warning
    assert not found.is_unsupported


async def test_the_next_release_is_skew_only_if_another_is_pinned(server):
    assert await read(server, {"gitVersion": "v1.38.0-rc.0"}) == ClusterVersion("v1.38.0-rc.0", "", (1, 38))
    async with Session(server.connection, qps=0) as session:
        pinned = await read_version(session, (1, 37))
    assert f"but Berth decides as kube-scheduler {KUBERNETES_VERSION}" in pinned.warning


@pytest.mark.parametrize("version", ["v1.39.0-alpha.1", "v1.370.0", "v2.37.2"])
async def test_a_release_newer_than_the_inventory_is_unsupported(server, version):
    found = await read(server, {"gitVersion": version})
    assert found.is_unsupported
    assert "decides as kube-scheduler v1.38" in found.warning
    assert found.warning.endswith("newer than 1.38, so it may place pods wrongly. Upgrade Berth.")


async def releases_after(server, monitor, *versions):
    """Return the monitor's release after reading each version, and the number of changes that it reported."""
    changes, releases = [], []
    monitor.on_change = lambda: changes.append(monitor.release)
    async with Session(server.connection, qps=0) as session:
        for version in versions:
            server.on("GET", "/version", reply({"gitVersion": version}) if version else reply({}, 403))
            await monitor.refresh(session)
            releases.append(monitor.release[1])
    return releases, len(changes)


@pytest.mark.parametrize(
    ("versions", "releases", "changes"),
    [
        (["v1.38.1"], [38], 1),
        (["", "v1.39.0"], [37, 38], 1),
        (["v1.34.0", "v1.37.0", "v1.37.0"], [37, 37, 37], 0),
        (["v1.37.0", "v1.38.0", "", "v1.38.0"], [37, 37, 37, 38], 1),
        (["v1.37.0", "v1.38.0", "v1.37.0", "v1.38.0"], [37, 37, 37, 37], 0),  # behind a load balancer
        (["v1.38.0", "v1.37.0", "v1.37.0"], [38, 38, 37], 2),  # a rollback
    ],
)
async def test_the_release_follows_the_first_read_and_then_two_that_agree(server, versions, releases, changes):
    assert await releases_after(server, VersionMonitor(), *versions) == (releases, changes)


async def test_a_pinned_release_stays(server, caplog):
    assert await releases_after(server, VersionMonitor((1, 37)), "v1.38.0", "v1.38.0") == ([37, 37], 0)
    assert [record.levelname for record in caplog.records] == ["WARNING"]


@pytest.mark.parametrize(("version", "level"), [("v1.34.0", "INFO"), ("v1.38.0", "INFO"), ("v1.39.0", "WARNING")])
async def test_only_a_newer_server_is_logged_as_a_warning(server, caplog, version, level):
    caplog.set_level("INFO", "scheduler.assembly.skew")
    await releases_after(server, VersionMonitor(), version, version)
    assert [record.levelname for record in caplog.records] == [level]


async def test_the_emulated_release_is_the_one_compared(server):
    older = await read(server, {"gitVersion": "v1.37.2", "emulationMajor": "1", "emulationMinor": "35"})
    assert "v1.37.2 (emulating 1.35)" in older.warning
    same = await read(server, {"gitVersion": "v1.38.0", "emulationMajor": "1", "emulationMinor": "37"})
    assert same.warning == ""


@pytest.mark.parametrize(
    ("body", "code"),
    [({}, 403), ({}, 200), ([], 200), ({"gitVersion": "devel"}, 200), ({"gitVersion": "v1.37.2\x1b[2J"}, 200)],
)
async def test_an_unreadable_version_is_a_warning(server, body, code):
    found = await read(server, body, code)
    assert found.version == ""
    assert found.warning.startswith("The cluster's version could not be read")
    assert found.warning.isprintable()


async def test_the_monitor_survives_an_outage_and_follows_an_upgrade(server, eventually):
    server.on("GET", "/version", reply({"gitVersion": "v1.36.1"}), reply({}, 500))
    monitor = VersionMonitor()
    async with Session(server.connection, qps=0) as session, asyncio.TaskGroup() as tasks:
        task = tasks.create_task(monitor.run(session, interval=0.01))
        await eventually(lambda: len(server.requests) >= 3)
        assert "v1.36.1" in monitor.current.warning
        server.on("GET", "/version", reply({"gitVersion": KUBERNETES_VERSION}))
        await eventually(lambda: monitor.current == ClusterVersion(KUBERNETES_VERSION, "", (1, 37)))
        task.cancel()


@pytest.mark.parametrize(("version", "clears"), [("v1.9.0", False), ("v1.34.3", False), ("v1.35.0", True), ("", True)])
async def test_which_releases_clear_a_nomination_on_bind(server, version, clears):
    assert (await read(server, {"gitVersion": version})).clears_nomination_on_bind is clears
