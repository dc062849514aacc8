"""Explanations beside a running scheduler."""

import asyncio
import itertools

import pytest

from scheduler.server.explain import ExplainError
from scheduler.volcano.kinds import POD_GROUPS
from tests.builders import node
from tests.cycle.group.rig import member
from tests.volcano.explain.rig import ExplainRig


@pytest.mark.parametrize("cancel", [False, True])
async def test_a_suspended_dry_run_defers_events_and_is_undone(monkeypatch, cancel):
    monkeypatch.setattr("scheduler.concurrency.suspension._CHECKPOINT_INTERVAL", 0)
    rig = ExplainRig(1)
    rig.add_gang("g", 3)
    lock = rig.scheduler.lock
    request = asyncio.create_task(lock.between_attempts(rig.api.pod_group("default", "g")))
    for _ in itertools.takewhile(lambda _: len(rig.state.nodes) == 1 and not request.done(), itertools.count()):
        await asyncio.sleep(0)
    rig.put(node("late").capacity(cpu="100m"))
    assert lock.held
    assert "late" not in rig.state.nodes
    if cancel:
        request.cancel()
    await asyncio.wait([request])
    assert request.cancelled() if cancel else request.result().helps
    assert not await rig.starts()
    assert sorted(rig.state.nodes.rows) == ["late", "n0"]


async def test_a_missing_crd_is_reported():
    rig = ExplainRig(1)
    rig.put(member("g", 0))
    rig.state.objects.set_error(POD_GROUPS.key, "no CRD")
    with pytest.raises(ExplainError, match="cannot run: no CRD"):
        await rig.api.queues()
    assert rig.api.pending().groups[0].cause == "no CRD"
