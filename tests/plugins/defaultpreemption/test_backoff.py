"""Preemption beside a scheduler that refills the freed room."""

from __future__ import annotations

import asyncio
import itertools

import pytest

from scheduler.plugins.defaultpreemption import backoff
from scheduler.plugins.defaultpreemption.explain import _no_help
from tests.builders import node, pod
from tests.cycle.rig import PROFILE, Rig
from tests.plugins.defaultpreemption.attempts import rejected

pytestmark = pytest.mark.looptime


class Contest(Rig):
    """One node with `size` pods of another scheduler, and a preemptor that needs all of it."""

    def __init__(self, size=1):
        super().__init__()
        self.size = size
        self.numbers = itertools.count()
        self.plugin = self.scheduler.profiles[PROFILE].plugins["DefaultPreemption"]
        self.put(node("n").capacity(cpu=str(size), memory="8Gi"))
        self.refill()
        self.put(pod("urgent").cpu(str(size)).priority(100))

    @property
    def evictions(self):
        return len(self.notes("Preempted"))

    def refill(self, scheduler="other"):
        for _ in range(self.size - len(self.state.pods.on_node("n"))):
            self.put(pod(f"filler-{next(self.numbers)}").on("n").cpu("1").scheduler(scheduler))

    async def compete(self, scheduler="other"):
        for _ in range(20):
            self.queue.activate([("default", "urgent")])
            await self.step()
            self.refill(scheduler)


@pytest.mark.parametrize("scheduler", ["other", PROFILE], ids=["another scheduler", "preset nodeName"])
@pytest.mark.parametrize(("size", "evictions"), [(1, 2), (2, 4), (4, 8), (5, 5), (8, 8)])
async def test_fruitless_preemption_stops_and_says_why(size, evictions, scheduler):
    rig = Contest(size)
    await rig.compete(scheduler)
    assert rig.evictions == evictions
    (note,) = rig.notes("PreemptionBackoff")
    assert note.startswith(f"Preemption is paused for 60s: {evictions} pods were evicted")
    assert rig.condition("urgent").message.endswith(backoff.BACKING_OFF)
    assert not rig.pod("urgent").status.nominated_node_name
    assert rig.metrics.preemption_backoffs.labels().value == 1


async def test_pauses_double_up_to_ten_minutes_with_one_preemption_in_between():
    rig = Contest()
    for evictions, seconds in enumerate([60, 120, 240, 480, 600, 600], start=2):
        await rig.compete()
        assert rig.evictions == evictions
        await asyncio.sleep(seconds - 1)
        assert rig.where("urgent") == "unschedulable"
        await asyncio.sleep(2)
        assert rig.where("urgent") == "active"
    await rig.run()
    assert rig.node_of("urgent") == "n"


async def test_a_paused_pod_takes_room_that_becomes_free():
    rig = Contest()
    await rig.compete()
    rig.put(node("new").capacity(cpu="1", memory="8Gi"))
    await rig.run()
    assert rig.node_of("urgent") == "new"


async def test_losing_the_room_to_more_important_pods_of_this_scheduler_causes_no_pause():
    rig = Contest()
    for number in range(4):
        await rig.step()
        rig.put(pod(f"vital-{number}").cpu("1").priority(200))
        await rig.step()
        assert rig.node_of(f"vital-{number}")
        rig.put(node(f"n{number}").capacity(cpu="1", memory="8Gi"), pod(f"low-{number}").on(f"n{number}").cpu("1"))
    await rig.run()
    assert (rig.evictions, rig.node_of("urgent")) == (5, "n3")


async def test_explain_reports_the_pause():
    rig = Contest()
    await rig.compete()
    cycle, rejections = rejected(rig.state, rig.pod("urgent"))
    assert _no_help(cycle, rig.plugin.preview(cycle, rejections)) == f"Preemption is {backoff.BACKING_OFF[:-1]}"


async def test_the_history_of_a_deleted_preemptor_expires(monkeypatch):
    rig = Contest()
    await rig.compete()
    rig.delete(pod("urgent"))
    later = backoff.monotonic() + 3601
    monkeypatch.setattr(backoff, "monotonic", lambda: later)
    rig.put(pod("next").cpu("1").priority(100))
    await rig.run()
    assert (rig.node_of("next"), len(rig.plugin._backoff)) == ("n", 1)
