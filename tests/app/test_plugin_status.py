"""The operator of scheduler-plugins' objects follows the profiles."""

import asyncio
import subprocess
import sys
from types import SimpleNamespace

from scheduler.app.plugin_status import PluginStatus
from scheduler.client.memory import MemoryCluster
from scheduler.client.supervise import Supervisor
from scheduler.concurrency.state_lock import StateLock
from scheduler.operator.plugin_status.controller import StatusOperator


async def test_each_part_runs_while_a_profile_enables_its_plugin(monkeypatch, eventually):
    monkeypatch.setattr("scheduler.app.plugin_status.POLL", 0.001)
    for method in ("keep_groups", "keep_quotas"):
        monkeypatch.setattr(StatusOperator, method, lambda _self: asyncio.Event().wait())
    profile, supervisor = SimpleNamespace(plugins={}), Supervisor()
    scheduler = SimpleNamespace(profiles={"berth": profile}, lock=StateLock(), handle=object())
    status = PluginStatus(scheduler, MemoryCluster(), SimpleNamespace(objects=None, connection=None), lambda: None)
    supervisor.start(status.run(supervisor), "follower")
    for names in (["Coscheduling"], ["CapacityScheduling", "Coscheduling"], ["CapacityScheduling"], []):
        profile.plugins = dict.fromkeys(names)
        expected = ["follower", *(f"operator of {name}" for name in names)]
        await eventually(lambda expected=expected: sorted(supervisor.running) == expected)
    assert await supervisor.stop() == ()


def test_the_service_imports_neither_the_operator_nor_the_plugin():
    code = "import sys, scheduler.app.service; print(*sys.modules)"
    modules = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True).stdout.split()
    assert not {"kopf", "scheduler.operator.plugin_status", "scheduler.contrib.coscheduling"}.intersection(modules)


def test_only_scheduler_profiles_need_kopf():
    operators = "scheduler.operator.plugin_status.controller, scheduler.operator.volcano.controller"
    code = f"import sys, {operators}; print('kopf' in sys.modules)"
    assert subprocess.check_output([sys.executable, "-c", code], text=True) == "False\n"
