"""Pods with a deferred resize are told that Berth does not preempt for it."""

import pytest

from scheduler.client.kinds import PODS
from scheduler.cycle.deferred_resizes import NOTE, REASON
from tests.gangs.rig import GangRig, machine, plain


def deferred(name):
    return plain(name).on("a").condition("PodResizePending", "True", "Deferred")


@pytest.mark.parametrize(("release", "warnings"), [((1, 37), 0), ((1, 38), 1)])
async def test_a_pod_is_told_once_from_1_38(release, warnings, caplog):
    rig = GangRig(release=release)
    rig.put(machine("a"), deferred("p"))
    rig.put(deferred("p").label(changed="yes"))
    await rig.run()
    assert rig.notes(REASON) == [NOTE] * warnings
    assert caplog.text.count(NOTE) == warnings


async def test_each_pod_gets_an_event_but_the_log_is_limited(caplog):
    rig = GangRig(release=(1, 38))
    rig.put(machine("a"), deferred("p"), deferred("q"))
    await rig.run()
    assert (len(rig.notes(REASON)), caplog.text.count(NOTE)) == (2, 1)


async def test_pods_that_nobody_would_preempt_for_here_are_not_told():
    rig = GangRig(release=(1, 38))
    infeasible = plain("r").on("a").condition("PodResizePending", "True", "Infeasible")
    rig.put(machine("a"), deferred("p").scheduler("other"), deferred("q").set("spec.preemptionPolicy", "Never"))
    rig.put(infeasible)
    await rig.run()
    assert rig.notes(REASON) == []


async def test_a_new_leader_repeats_only_the_events_that_still_hold():
    rig = GangRig(release=(1, 38))
    rig.put(machine("a"), deferred("stays"), deferred("resized"), deferred("deleted"))
    rig.put(plain("resized").on("a"))
    rig.cluster.delete(PODS, "default", "deleted")
    await rig.run()
    rig.handlers.errors.repeat_events()
    await rig.run()
    names = [event.regarding.name for event in rig.cluster.events if event.reason == REASON]
    assert names == ["stays", "resized", "deleted", "stays"]
