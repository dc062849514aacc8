"""Preemption when the API server does not let a victim be evicted."""

from __future__ import annotations

import asyncio

import pytest

from scheduler.client.errors import ApiError, TransportError
from scheduler.explain.evaluate import Evaluator
from tests.builders import pod
from tests.contrib.capacity_scheduling.quotas import cluster, quota
from tests.contrib.preempting import member as tenant_pod
from tests.cycle.rig import PROFILE, Rig
from tests.framework.refusing import DENIED, POLICY, Refusing, is_marked
from tests.gangs.rig import GangRig, machine, members, plain

pytestmark = pytest.mark.looptime

ERRORS = {
    "denied": DENIED,
    "throttled": ApiError(429, "TooManyRequests", "slow down"),
    "webhook down": ApiError(500, "InternalError", 'failed calling webhook "guard.example.com": refused'),
    "no response": TransportError("timed out"),
}


def contest(*victims, error=DENIED, step="delete"):
    """One node for each list of victims. The pod "urgent" needs a whole node, and "kept" cannot be evicted."""
    rig = Rig(writer=Refusing)
    rig.writer = rig.scheduler.handle.evictor
    rig.writer.errors[step, "kept"] = error
    for index, pods in enumerate(victims):
        rig.put(machine(f"n{index}", len(pods)), *(one.on(f"n{index}") for one in pods))
    rig.put(pod("urgent").cpu(str(len(victims[0]))).priority(100))
    return rig


async def run_for(rig, seconds):
    for _ in range(4 * seconds):
        for _ in range(5):
            await rig.step()
        rig.clock.advance(0.25)
        rig.scheduler.queue.flush_backoff()
        await asyncio.sleep(0.25)


@pytest.mark.parametrize("step", ["mark", "delete"])
@pytest.mark.parametrize("error", ERRORS.values(), ids=ERRORS)
async def test_a_failed_eviction_backs_off_and_says_why(error, step, caplog):
    rig = contest([plain("kept")], error=error, step=step)
    await run_for(rig, 14)
    assert rig.writer.calls.count((step, "kept")) == 4
    assert [(one.levelname, one.exc_info) for one in caplog.records] == [("WARNING", None)] * 4
    event = next(one for one in rig.cluster.events if one.reason == "PreemptionFailed")
    assert (event.regarding.name, event.type) == ("urgent", "Warning")
    assert event.note == f"Preemption is paused for 1s: evicting pod default/kept failed: {error}"
    assert str(error) in rig.condition("urgent").message
    assert not is_marked(rig.pod("kept"))
    rig.writer.errors.clear()
    await run_for(rig, 3)
    assert rig.node_of("urgent") == "n0"


@pytest.mark.parametrize(
    ("retry_after", "pauses"), [(None, [1, 2, 4, 8, 16, 32, 60, 60]), (20, [20] * 5 + [32]), (1e9, [60] * 3)]
)
async def test_pauses_double_up_to_a_minute_and_respect_retry_after(retry_after, pauses, caplog):
    await run_for(contest([plain("kept")], error=ApiError(429, retry_after=retry_after)), 130)
    assert [int(message.split("paused for ")[1].split("s")[0]) for message in caplog.messages] == pauses


async def test_the_node_is_held_through_short_failures_only():
    rig = contest([plain("kept")], error=ERRORS["throttled"])
    await run_for(rig, 2)
    assert rig.pod("urgent").status.nominated_node_name == "n0"
    await run_for(rig, 3)
    assert not rig.pod("urgent").status.nominated_node_name


async def test_a_paused_pod_takes_room_that_becomes_free():
    rig = contest([plain("kept")], error=ApiError(429, retry_after=60))
    await run_for(rig, 1)
    rig.put(machine("new"))
    await run_for(rig, 3)
    assert rig.node_of("urgent") == "new"


@pytest.mark.parametrize(("error", "tries"), [(DENIED, 1), (ERRORS["webhook down"], 3)], ids=["denied", "failing"])
async def test_a_pod_that_cannot_be_evicted_does_not_shield_other_nodes(error, tries):
    rig = contest([plain("kept")], [plain("dearer", 5)], error=error)
    await run_for(rig, 12)
    assert (rig.node_of("urgent"), rig.writer.calls.count(("delete", "kept"))) == ("n1", tries)


async def test_refused_victims_take_turns():
    rig = contest([plain("kept")], [plain("dearer", 5)])
    rig.writer.errors["delete", "dearer"] = DENIED
    await run_for(rig, 8)
    assert [name for step, name in rig.writer.calls if step == "delete"] == ["kept", "dearer"] * 2


async def test_a_retry_evicts_no_other_pod_until_the_refused_one_is_gone():
    rig = contest([plain("first", 5), plain("kept")])
    await run_for(rig, 5)
    rig.put(plain("replacement", 5).on("n0"))
    await run_for(rig, 30)
    assert ("mark", "replacement") not in rig.writer.calls
    rig.writer.errors.clear()
    await run_for(rig, 32)
    assert rig.node_of("urgent") == "n0"


async def test_another_namespace_is_named_only_in_the_log(caplog):
    rig = contest([plain("kept").namespace("payroll")])
    await run_for(rig, 2)
    preview = Evaluator(rig.scheduler).explain(rig.state.info(rig.pod("urgent"))).preemption
    for text in (rig.notes("PreemptionFailed")[0], rig.condition("urgent").message, preview.sentence):
        assert POLICY in text
        assert "payroll" not in text
        assert "kept" not in text
    assert f"payroll/kept failed: {DENIED}" in caplog.text


async def test_a_long_denial_fits_in_an_event():
    rig = contest([plain("kept")], error=ApiError(403, "Forbidden", "é\n" * 2000))
    await run_for(rig, 1)
    (note,) = rig.notes("PreemptionFailed")
    assert len(note.encode()) <= 1024
    assert "\n" not in note


async def test_old_failures_are_forgotten():
    rig = contest([plain("kept")])
    await run_for(rig, 1)
    failures = rig.scheduler.profiles[PROFILE].plugins["DefaultPreemption"]._executor.failures
    assert len(failures) == 2
    rig.delete(pod("urgent"))
    await run_for(rig, 1)
    rig.clock.advance(3600)
    rig.writer.errors["delete", "other"] = DENIED
    rig.put(machine("big", 2), plain("other").cpu("2").on("big"), pod("next").cpu("2").priority(100))
    await run_for(rig, 1)
    assert len(failures) == 2


async def test_a_custom_plugin_backs_off():
    rig = cluster(1, writer=Refusing)
    writer = rig.scheduler.handle.evictor
    writer.errors["delete", "kept"] = DENIED
    await rig.run(quota("a", 0), quota("b", 1), tenant_pod("a/kept", on="n1"), tenant_pod("b/p"))
    assert writer.calls.count(("delete", "kept")) == 1
    assert POLICY in rig.messages["b/p"]
    writer.errors.clear()
    await asyncio.sleep(2)
    assert await rig.run() == {"b/p"}


@pytest.mark.parametrize("alternative", [False, True], ids=["no other victim", "another victim"])
async def test_a_pod_group_backs_off_and_turns_to_other_victims(alternative):
    rig = GangRig(writer=Refusing)
    rig.writer.errors["delete", "kept"] = DENIED
    rig.group("g", 2, priority=100)
    rig.put(machine("a"), machine("b"), plain("kept").on("a"), *members("g", 2, 100))
    if alternative:
        rig.put(machine("c"), plain("dearer", 5).on("c"))
    await run_for(rig, 14)
    event = next(one for one in rig.cluster.events if one.reason == "PreemptionFailed")
    assert (event.regarding.kind, event.regarding.uid) == ("PodGroup", "uid-g")
    assert 1 <= rig.writer.calls.count(("delete", "kept")) <= 4
    assert set(rig.bound()) == ({"kept", "g-0", "g-1"} if alternative else {"kept"})
    assert not is_marked(rig.pod("kept"))
