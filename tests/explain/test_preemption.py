"""Finding the plugin that explains preemption."""

from __future__ import annotations

from scheduler.explain.preemption import preemption
from tests.explain.whynot.descriptions import (
    NEW,
    on,
    small,
    surveyed,
)


def test_runs_the_preemption_plugin_only_if_it_is_enabled():
    survey = surveyed(NEW.priority(10), [small("a")], [on("a").cpu("2")], [])
    assert preemption(survey.profile, survey.cycle).node == "a"
    survey.profile.post_filter = []
    assert preemption(survey.profile, survey.cycle) is None
