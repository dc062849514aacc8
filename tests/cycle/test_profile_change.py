"""Handing work over to a profile's successor."""

from __future__ import annotations

from scheduler.cycle.profile_change import hand_over
from scheduler.framework.interface import Plugin
from scheduler.framework.waiting import WaitingPods
from scheduler.metrics.scheduler_metrics import SchedulerMetrics
from tests.cycle.rig import profile_of


class Heir(Plugin):
    name = "Heir"
    former = None

    def take_over(self, former):
        self.former = former


class Broken(Plugin):
    name = "Broken"

    def take_over(self, former):
        raise RuntimeError


def test_a_plugin_that_fails_to_take_over_does_not_stop_the_others():
    old, new, metrics = Heir(), Heir(), SchedulerMetrics()
    hand_over(profile_of(Broken(), old), profile_of(Broken(), new), WaitingPods(), metrics)
    assert new.former is old
    assert metrics.plugin_errors.labels("Broken", "TakeOver").value == 1
