"""Groups as preemptors and as victims."""

from __future__ import annotations

import itertools
import time
from types import SimpleNamespace

import pytest

from scheduler.client.memory import MemoryWriter
from scheduler.gangs import preemption
from tests.builders import pod_term
from tests.gangs.rig import IN_ONE_RACK, TOGETHER, GangRig, machine, member, members, plain


class Graceful(MemoryWriter):
    """Leaves deleted pods terminating."""

    def __init__(self, cluster):
        super().__init__(cluster)
        self.deleted = []

    async def delete_pod(self, namespace, name, uid):
        self.deleted.append(name)
        return True


async def test_a_gang_evicts_only_the_pods_that_it_needs_the_room_of():
    rig = GangRig()
    rig.group("train", 2, priority=9)
    rig.put(machine("a", 3), plain("x", 1).on("a"), plain("y", 3).on("a"), plain("z", 2).on("a"))
    rig.put(*members("train", 2, 9))
    await rig.run()
    assert rig.verdict("train")[2].endswith(
        "pod group preemption: found a placement for podgroup, preempting 2 victims"
    )
    assert rig.pod("train-1").status.nominated_node_name == "a"
    assert rig.notes("Preempted") == ["Preempted by podgroup uid-train on node cluster"] * 2
    related = {(event.related.kind, event.related.name) for event in rig.cluster.events if event.reason == "Preempted"}
    assert related == {("PodGroup", "train")}
    assert rig.sample("scheduler_workload_preemption_victims_sum") == 2
    await rig.retry()
    assert set(rig.bound()) == {"y", "train-0", "train-1"}


async def test_nothing_is_evicted_for_a_gang_that_would_still_not_fit():
    rig = GangRig()
    rig.group("train", 2, priority=9)
    rig.put(machine("a"), plain("x").on("a"), *members("train", 2, 9))
    await rig.run()
    assert rig.bound() == {"x": "a"}
    assert rig.verdict("train")[2] == (
        "minCount (2) cannot be satisfied: 0 scheduled, 1 remaining, "
        "deallocation and deletion of ResourceClaims completed, "
        "pod group preemption: minCount (2) cannot be satisfied: 1 scheduled, 0 remaining"
    )


async def test_a_slow_fruitless_search_is_paused_until_the_group_changes(monkeypatch):
    monkeypatch.setattr(preemption, "_SLOW", 0.0)
    monkeypatch.setattr(preemption, "_PAUSE", float("inf"))
    rig = GangRig()
    rig.group("train", 2, priority=9)
    rig.put(machine("a"), plain("x").on("a"), *members("train", 2, 9))
    await rig.run()
    verdict = rig.verdict("train")
    await rig.retry()
    labels = {"preemptor": "podgroup", "result": "Unschedulable"}
    assert rig.sample("scheduler_preemption_evaluation_duration_seconds_count", **labels) == 1
    assert rig.verdict("train") == verdict
    rig.group("train", 1, priority=9)
    await rig.retry()
    assert "x" not in rig.bound()


async def test_a_search_is_never_slow_on_a_virtual_clock(monkeypatch):
    """Otherwise the result of a simulation would depend on the speed of the machine."""
    slow_machine = SimpleNamespace(time=time.time, perf_counter=itertools.count(step=100).__next__)
    monkeypatch.setattr(preemption, "time", slow_machine)
    rig = GangRig()
    rig.group("train", 2, priority=9)
    rig.put(machine("a"), plain("x").on("a"), *members("train", 2, 9))
    await rig.run()
    rig.put(machine("b"), plain("y").on("b"))
    await rig.retry()
    assert not {"x", "y"} & set(rig.bound())


async def test_a_gang_with_policy_never_evicts_nothing():
    rig = GangRig()
    rig.group("train", 1, priority=9)
    rig.put(machine("a"), plain("x").on("a"), member("train-0", 9).set("spec.preemptionPolicy", "Never"))
    await rig.run()
    assert rig.bound() == {"x": "a"}
    assert rig.verdict("train")[2].endswith("not eligible due to preemptionPolicy=Never.")


async def test_a_gang_waits_for_its_victims_and_keeps_its_nominations():
    rig = GangRig(writer=Graceful)
    rig.group("train", 1, priority=9)
    rig.put(machine("a"), plain("x").on("a"), member("train-0", 9))
    await rig.run()
    await rig.retry()
    assert rig.where("train-0") == "gated"
    rig.put(plain("x").on("a").terminating().condition("DisruptionTarget", "True", "PreemptionByScheduler"))
    rig.queue.flush_unschedulable()
    rig.put(member("train-1", 9))
    assert (rig.where("train-0"), rig.where("train-1")) == ("gated", "gated")
    rig.clock.advance(300)
    rig.queue.flush_unschedulable()
    await rig.retry()
    assert rig.verdict("train")[2].endswith("ongoing preemption on nominated nodes")
    assert (rig.writer.deleted, rig.pod("train-0").status.nominated_node_name) == (["x"], "a")


async def test_a_pod_on_another_node_is_evicted_if_its_anti_affinity_excludes_the_gang():
    rig = GangRig()
    rig.group("train", 1, priority=9)
    hostile = plain("x").on("b").requires_pods(pod_term("example.com/rack", app="train"), anti=True)
    rig.put(machine("a", 1, "r"), machine("b", 1, "r").taint("t"), hostile, member("train-0", 9).label(app="train"))
    await rig.run()
    await rig.retry()
    assert rig.bound() == {"train-0": "a"}


async def test_a_gang_preempts_within_one_domain():
    rig = GangRig(topology=True)
    rig.group("train", 2, priority=9, **IN_ONE_RACK)
    rig.put(machine("a", 1, "r1"), machine("b", 2, "r2"), plain("x").on("b"), *members("train", 2, 9))
    await rig.run()
    await rig.retry()
    assert rig.bound() == {"train-0": "b", "train-1": "b"}


@pytest.mark.parametrize(("mode", "survivors"), [({}, {"old-1"}), (TOGETHER, set())])
@pytest.mark.parametrize("preemptor", [plain, member])
async def test_the_disruption_mode_decides_whether_peers_are_evicted(preemptor, mode, survivors):
    rig = GangRig()
    rig.group("old", 2, **mode)
    rig.group("new", 1, priority=9)
    rig.put(machine("a"), machine("b").taint("t"), member("old-0").on("a"), member("old-1").on("b"))
    rig.put(preemptor("new-0", 9))
    await rig.run()
    await rig.retry()
    assert set(rig.bound()) == {"new-0", *survivors}


async def test_a_single_preemptor_moves_only_the_pods_of_a_large_victim_that_matter():
    size, rig = 30, GangRig(checked=False)
    rig.group("old", size, **TOGETHER)
    rig.put(*(machine(f"n{index}") for index in range(size)))
    rig.put(*(pod.on(f"n{index}") for index, pod in enumerate(members("old", size))), plain("new", 9))
    before = rig.state.nodes.log.end
    rig.scheduler.schedule_next()
    assert rig.state.nodes.log.end - before <= 4 * size
    await rig.scheduler.settle()
    assert not rig.bound()
