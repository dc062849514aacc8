"""Berth's decisions equal the recorded decisions of kube-scheduler."""

from __future__ import annotations

import json

import pytest

from e2e.oracle import recorded
from e2e.oracle.compare import Verdict
from e2e.oracle.conformance import check


@pytest.mark.parametrize("profile", recorded.CASES)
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


def test_an_allocation_of_another_device_fails():
    case, decision, node, claim = next(
        (case, decision, node, claim)
        for case, line in zip(*recorded.load("dra"), strict=True)
        for decision in [json.loads(line)]
        for node, held in decision.get("reserve", {}).items()
        for claim, allocation in held.get("claims", {}).items()
        if allocation["devices"]
    )
    decision["reserve"][node]["claims"][claim]["devices"]["results"][0]["device"] = "another"
    (failure,) = check("dra", [case], [json.dumps(decision).encode()]).failures
    assert [difference.path for difference in failure.differences] == [f"reserve.{node}.claims.{claim}.results"]


@pytest.mark.parametrize(
    "field",
    [
        "<extended-resources>",
        "FromClaim",
        "FromClass",
        "SchedulerError",
        "SchedulingGated",
        "adminAccess",
        "bindingConditions",
        "consumedCapacity",
        "deallocatedClaims",
        "invalid resource pools were encountered",
        "r0/s1",
        "resource.k8s.io/ResourceClaimUpdate",
        "tolerations",
    ],
)
def test_the_recorded_decisions_about_devices_include(field: str):
    assert any(f'"{field}"' in json.dumps(json.loads(line)) for line in recorded.load("dra").decisions)
