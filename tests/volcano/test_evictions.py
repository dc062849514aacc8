"""Victims are evicted as Volcano does it, and only once."""

import asyncio

from scheduler.volcano import evictions
from tests.cycle.group.rig import PREEMPTING, GroupRig, member, preempting_rig


async def test_a_victim_gets_conditions_and_an_event():
    rig = preempting_rig()
    await rig.turn()
    assert {(one.type, one.status, one.reason) for one in rig.pod("low0").status.conditions} == {
        ("Ready", "False", "Evict"),
        ("DisruptionTarget", "True", "PreemptionByScheduler"),
    }
    assert rig.notes("Evict") == ["Pod is evicted, because of preempt"]


async def test_an_eviction_in_flight_is_not_repeated():
    rig = preempting_rig()
    await rig.turn()
    result = await rig.runner.step()
    await rig.scheduler.settle()
    assert (result.evictions, rig.writer.deleted, rig.bound()) == ({}, ["low0"], {"low0"})
    rig.delete(member("low", 0))
    await rig.turn()
    assert (rig.bound(), rig.runner.evicting) == ({"g0", "g1"}, set())


async def test_a_failed_eviction_is_retried():
    rig = preempting_rig()
    rig.writer.failing.add("low0")
    await rig.turn()
    assert rig.runner.retries.reason("default/g") == "evicting pod default/low0 failed: denied"
    rig.writer.failing.clear()
    await rig.turn()
    assert rig.writer.deleted == ["low0"]


async def test_a_victim_that_stays_is_not_marked_and_the_group_is_told(caplog):
    rig = preempting_rig()
    rig.put(member("low", 0).on("n0").set("status.phase", "Running").condition("Ready", "True"))
    rig.writer.failing.add("low0")
    await rig.turn()
    conditions = {one.type: one.status for one in rig.pod("low0").status.conditions}
    assert (conditions, rig.notes("Evict")) == ({"Ready": "True", "DisruptionTarget": "False"}, [])
    (event,) = [one for one in rig.cluster.events if one.reason == "PreemptionFailed"]
    assert (event.regarding.kind, event.regarding.name) == ("PodGroup", "g")
    assert event.note == "evicting pod default/low0 failed: denied"
    assert [(one.levelname, one.exc_info) for one in caplog.records] == [("WARNING", None)]


async def test_repeated_failures_back_off(caplog):
    rig = preempting_rig()
    rig.writer.failing.add("low0")
    for _ in range(150):
        await rig.turn(0.1)
    assert 2 <= len(caplog.records) <= 6


async def test_only_a_successful_eviction_is_logged_with_its_group(caplog):
    caplog.set_level("INFO")
    rig = preempting_rig()
    rig.writer.failing.add("low0")
    await rig.turn()
    assert "evicted pod" not in caplog.text
    rig.writer.failing.clear()
    await rig.turn()
    assert f"Group default/g evicted pod default/low0 on node {rig.pod('low0').spec.node_name} (preempt)" in caplog.text


async def test_a_group_evicts_a_window_at_a_time(monkeypatch):
    monkeypatch.setattr(evictions, "WINDOW", 2)
    rig, started, done = GroupRig(4, conf=PREEMPTING), [], asyncio.Event()
    rig.add_gang("low", 4, minMember=0)
    rig.put(*(member("low", index).on("n0").set("status.phase", "Running") for index in range(4)))
    rig.add_gang("g", 1, cpu=4, priorityClassName="high")

    async def delete_pod(namespace, name, uid):
        started.append(name)
        return await done.wait()

    rig.writer.delete_pod = delete_pod
    await rig.runner.step()
    await asyncio.sleep(0)
    assert len(started) == 2
    done.set()
    await rig.scheduler.settle()
    assert len(started) == 4
