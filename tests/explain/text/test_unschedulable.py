"""Rendering a recorded attempt that found no node."""

from __future__ import annotations

from msgspec.structs import replace

from scheduler.explain.record import PostFilterRecord
from scheduler.explain.text.unschedulable import refused
from scheduler.explain.views import Rejected
from tests.explain.text.test_placement import text
from tests.fakes.decisions import REFUSAL


def test_shows_the_message_and_then_the_rejections_largest_first():
    taint = Rejected(plugin="TaintToleration", code="Unschedulable", reasons=("untolerated taint",), nodes=("cp",))
    lines = text(refused(replace(REFUSAL, rejected=(taint, *REFUSAL.rejected)))).splitlines()
    assert lines[0] == "0/3 nodes are available: 3 Insufficient cpu."
    assert [line.split()[:2] for line in lines[2:4]] == [["3", "NodeResourcesFit"], ["1", "TaintToleration"]]


def test_lists_preemption_victims():
    made = PostFilterRecord("Success", "", "a", ("shop/old", "shop/older"), ("shop/old",))
    assert "preemption on a evicts shop/old, shop/older" in text(refused(replace(REFUSAL, post_filter=made)))


def test_shows_the_message_if_preemption_found_no_victims():
    vain = PostFilterRecord("Unschedulable", "preemption: 0/3 nodes help", None, (), ())
    assert "preemption: 0/3 nodes help" in text(refused(replace(REFUSAL, post_filter=vain)))
