"""Berth's decisions equal the recorded decisions of kube-scheduler."""

from __future__ import annotations

import json

import pytest

from e2e.oracle import recorded
from e2e.oracle.compare import Verdict
from e2e.oracle.conformance import DEFAULT_PROFILES, check


@pytest.mark.parametrize("profile", DEFAULT_PROFILES)
def test_decisions_match_the_recording(profile: str):
    report = check(profile, *recorded.load(profile))
    assert report.ok, str(report)
    assert report.verdicts == {Verdict.AGREED: recorded.CASES[profile]}


def test_a_score_that_differs_by_one_point_fails():
    cases, lines = recorded.load("scoring")
    index, decision = next((index, one) for index, one in enumerate(map(json.loads, lines)) if one.get("feasible"))
    node = next(iter(decision["feasible"]))
    decision["feasible"][node]["total"] += 1
    report = check("scoring", [cases[index]], [json.dumps(decision).encode()])
    assert not report.ok
    assert [difference.path for difference in report.failures[0].differences] == [f"feasible.{node}.total"]
