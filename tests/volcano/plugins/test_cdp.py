"""Victims under cooldown protection."""

import pytest

from scheduler.api.times import format_time
from scheduler.api.volcano import COOLDOWN_TIME
from tests.volcano.engine_harness import Bench, member, names
from tests.volcano.plugins.configured import engine_with, run

SCHEDULED = {"type": "PodScheduled", "status": "True", "lastTransitionTime": format_time(1000)}


def contest(victim, action="preempt"):
    bench = Bench(1)
    bench.queue("other", reclaimable=True)
    bench.group("a", 0, victim, queue="other" if action == "reclaim" else "default")
    bench.group("b", 1, member("b0"))
    return engine_with(bench, "cdp", actions=f"enqueue, allocate, {action}")


def cooling(annotation="10m"):
    built = member("a0", on="n0").set("status.conditions", [SCHEDULED])
    return built.merge("metadata.annotations", {COOLDOWN_TIME: annotation})


def at(engine, now):
    engine.clock = lambda: now
    return run(engine, diagnoses=0)


@pytest.mark.parametrize("action", ["preempt", "reclaim"])
def test_a_session_is_due_when_the_cooldown_ends_even_if_the_waiting_group_is_skipped(action):
    engine = contest(cooling(), action)
    for now in (1100, 1200, 1599):
        result = at(engine, now)
        assert (names(result.evictions), result.wake_at) == ([], 1600)
    assert names(at(engine, 1600).evictions) == ["a0"]


@pytest.mark.parametrize(
    ("victim", "is_protected"),
    [
        (cooling("1s").label({COOLDOWN_TIME: "1h"}), True),
        (cooling().label({COOLDOWN_TIME: "1s"}), False),
        (cooling().label({COOLDOWN_TIME: ""}), False),
        (cooling("1d"), False),
        (cooling("9" * 5000 + "h"), False),
        (cooling().set("status.phase", "Pending"), False),
        (cooling().set("status.conditions", []), False),
    ],
)
def test_only_a_running_pod_with_a_valid_time_is_protected(victim, is_protected):
    assert names(at(contest(victim), 1100).evictions) == ([] if is_protected else ["a0"])
