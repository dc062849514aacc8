"""When sessions run, and what happens when they fail."""

import asyncio
import time
from concurrent.futures import Future

import pytest

from scheduler.assembly.build import assemble
from scheduler.concurrency.suspension import wait_for
from scheduler.config.errors import ConfigError
from scheduler.config.features import FeatureGates
from scheduler.config.load import default_config
from scheduler.config.volcano.load import parse_conf
from scheduler.cycle.group.transaction import Transaction
from scheduler.volcano.kinds import POD_GROUPS
from tests.builders import node, pod
from tests.cycle.group.rig import CONF, GroupRig, member


def after_commit(monkeypatch, action):
    commit = Transaction.commit
    monkeypatch.setattr(Transaction, "commit", lambda *args: (commit(*args), action()))


def test_the_name_must_differ_from_the_profiles():
    gates = FeatureGates.parse()
    volcano = {"volcano": parse_conf(CONF, "test"), "volcano_name": "default-scheduler"}
    with pytest.raises(ConfigError, match="must differ from the Volcano scheduler name"):
        assemble(default_config(feature_gates=gates), registry={}, gates=gates, writer=None, **volcano)


async def test_the_loop_notices_a_new_gang():
    rig, published = GroupRig(2), asyncio.Queue()
    rig.runner.listeners += [lambda _: 1 / 0, published.put_nowait]
    running = asyncio.create_task(rig.scheduler.run())
    await published.get()
    rig.add_gang("g", 2)
    rig.clock.advance(1)
    await published.get()
    rig.scheduler.stop()
    await running
    await rig.scheduler.settle()
    assert rig.bound() == {"g0", "g1"}


@pytest.mark.parametrize(
    "change",
    [
        lambda rig: rig.put(node("n1").capacity(cpu="1")),
        lambda rig: rig.delete(pod("other")),
        lambda rig: rig.put(pod("other").cpu("1").on("n0").set("status.phase", "Failed")),
        lambda rig: rig.put(member("g", 1).on("n0").set("status.phase", "Succeeded")),
        lambda rig: rig.add_gang("g", 1),
        lambda rig: rig.runner.set_conf(parse_conf(CONF.replace("gang", "drf"), "test")),
    ],
)
async def test_a_waiting_gang_causes_no_session_until_something_changes(change):
    rig = GroupRig(2)
    rig.put(pod("other").cpu("1").on("n0"))
    rig.add_gang("g", 2)
    await rig.turn()
    await rig.turn()
    rig.sessions.clear()
    await rig.turn(100)
    assert (rig.sessions, rig.bound()) == ([], {"other"})
    change(rig)
    await rig.turn()
    assert "g0" in rig.bound()


async def test_an_sla_deadline_causes_a_session():
    rig = GroupRig(1, conf=CONF.replace("conformance", "sla, arguments: {sla-waiting-time: 200s}"))
    rig.add_gang("g", 0, minMember=2, minResources={"cpu": "2"})
    await rig.turn()
    remaining = rig.runner.last.wake_at - time.time()
    await rig.turn(remaining / 2)
    assert len(rig.sessions) == 1
    await rig.turn(remaining / 2 + 60)
    assert len(rig.sessions) == 2


async def test_no_session_runs_while_paused_or_without_the_crds():
    rig = GroupRig(2)
    rig.add_gang("g", 1)
    rig.scheduler.paused = lambda: True
    await rig.turn()
    rig.scheduler.paused = lambda: False
    rig.state.objects.set_error(POD_GROUPS.key, "not installed")
    rig.put(pod("plain"))
    await rig.turn()
    assert (rig.bound(), rig.runner.last.skipped[""].message) == ({"plain"}, "not installed")
    rig.state.objects.set_error(POD_GROUPS.key, "")
    await rig.turn()
    assert rig.bound() == {"plain", "g0"}


async def test_a_long_session_makes_way_for_ordinary_pods(monkeypatch):
    rig, renewals = GroupRig(3), []
    rig.add_gang("a", 1)
    rig.add_gang("b", 1)
    rig.put(pod("plain"))
    after_commit(monkeypatch, lambda: rig.clock.advance(5))
    rig.scheduler.lock.renew = lambda: renewals.append(rig.clock())
    await rig.turn()
    assert (rig.bound(), renewals[-1]) == ({"a0", "plain"}, rig.clock())
    await rig.turn()
    assert "b0" in rig.bound()


async def test_a_failed_session_leaves_no_trace_and_is_retried(monkeypatch):
    rig = GroupRig(2)
    rig.add_gang("g", 2)
    monkeypatch.setattr(Transaction, "commit", lambda *_: 1 / 0)
    await rig.turn()
    assert (rig.bound(), list(rig.state.pods)) == (set(), [])
    monkeypatch.undo()
    await rig.turn()
    assert rig.bound() == {"g0", "g1"}


async def test_stopping_abandons_a_suspended_session(monkeypatch):
    rig, reached = GroupRig(2), asyncio.Event()
    rig.add_gang("g", 2)
    after_commit(monkeypatch, lambda: (reached.set(), wait_for(Future())))
    running = asyncio.create_task(rig.scheduler.run())
    await reached.wait()
    rig.scheduler.stop()
    await running
    assert (list(rig.state.pods), rig.scheduler.binding, rig.scheduler.lock.held) == ([], 0, False)
