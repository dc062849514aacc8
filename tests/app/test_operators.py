"""Which controllers run on a standby, and which on the leader."""

import asyncio
from unittest.mock import Mock

import pytest

from scheduler.app.service import SchedulerService
from scheduler.client.supervise import Supervisor
from scheduler.operator.watch import PATH
from tests.app.live import LEASE, settings
from tests.app.test_service import free_lease, lease
from tests.fakes.apiserver import reply

LEADER_ONLY = {"SchedulerProfiles", "statuses of SchedulerProfiles", "status of the plugins' objects"}


@pytest.mark.parametrize("leads", [True, False])
async def test_every_replica_follows_the_file_but_only_the_leader_runs_operators(
    server, kubeconfig, eventually, monkeypatch, tmp_path, leads
):
    supervisor = Supervisor()
    monkeypatch.setattr("scheduler.app.service.Supervisor", Mock(return_value=supervisor))
    free_lease(server)
    if not leads:
        server.on("GET", LEASE, reply(lease("other")))
    source = str(tmp_path / "config.yaml")
    service = SchedulerService(settings(kubeconfig(server), elects=True, scheduler_profiles=True, source=source))
    task = asyncio.create_task(service.run())
    await eventually(lambda: "scheduling" in supervisor.running if leads else server.seen("GET", LEASE))
    running = set(supervisor.running)
    service.stop()
    assert await task == 0
    assert "configuration file" in running
    assert running & LEADER_ONLY == (LEADER_ONLY if leads else set())
    assert bool(server.seen("GET", PATH)) is leads
