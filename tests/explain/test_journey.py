"""Rendering a pod's state, queue history and steps."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from scheduler.explain.journey import describe_state, history, steps
from scheduler.explain.views import QueueEvent, Step
from tests.explain.text.test_placement import text
from tests.fakes.decisions import BIG, WEB

NOW = "2026-01-02T03:14:05Z"


def test_a_placed_pod_is_on_its_node():
    assert describe_state(WEB, NOW) == "shop/web-1 is on a"


def test_describes_the_age_plugins_and_next_retry_of_a_pending_pod():
    view = replace(BIG, next_try="2026-01-02T03:15:05Z", queue="backoff")
    assert describe_state(view, NOW) == (
        "shop/big is pending and in backoff, for 10m, after 3 attempts; "
        "events for NodeResourcesFit requeue it; next automatic retry in 1m"
    )


@pytest.mark.parametrize(
    ("event", "told"),
    [
        (QueueEvent(time=NOW, what="Added", event="PodAdd", queue="active"), "added"),
        (QueueEvent(time=NOW, what="Gated", plugin="SchedulingGates"), "gated by SchedulingGates"),
        (
            QueueEvent(time=NOW, what="Woken", event="NodeAdd", object="n1", plugin="Fit"),
            "requeued by NodeAdd (n1, hint from Fit)",
        ),
        (QueueEvent(time=NOW, what="Kept", event="NodeAdd", plugin="Fit"), "not requeued by NodeAdd (hint from Fit)"),
        (QueueEvent(time=NOW, what="Failed", count=3, until=NOW), "found no node, 3 times"),
        (QueueEvent(time=NOW, what="Something"), "Something"),
    ],
)
def test_describes_each_queue_event(event, told):
    assert told in text(history([event], NOW)).splitlines()[-1]


def test_only_the_newest_events_are_shown():
    events = [QueueEvent(time=NOW, what="Popped")] * 20
    lines = text(history(events, NOW)).splitlines()
    assert (lines[2], len(lines)) == ("5 earlier events omitted", 19)
    assert history([], NOW) == []


def test_steps_have_durations_and_outcomes():
    shown = text(steps([Step(point="Bind", plugin="DefaultBinder", seconds=0.002, code="Error", error="conflict")]))
    assert shown.splitlines()[-1].split("   ") == ["Bind", "DefaultBinder", "2.0ms", "Error: conflict"]
    assert steps([]) == []
