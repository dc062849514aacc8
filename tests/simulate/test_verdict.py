"""The verdict of a simulation."""

from __future__ import annotations

import pytest

from scheduler.simulate.failures import Failures
from scheduler.simulate.findings import Finding, FindingKind, counted
from scheduler.simulate.outcomes import WorkloadOutcome
from scheduler.simulate.verdict import CheckResult, Verdict, describe

BLOCKED = Finding(FindingKind.BLOCKED_DRAIN, "PodDisruptionBudget a/web", "it allows no eviction")


def test_is_ok_without_failures_and_with_passed_checks() -> None:
    passed = CheckResult.of("--fail-on pending", "")
    assert Verdict.of([Failures()], checks=[passed]) == Verdict(ok=True, summary="No failures.", checks=(passed,))


def test_a_failure_is_not_ok_even_if_no_check_asks() -> None:
    verdict = Verdict.of([Failures(findings=(BLOCKED,))], [BLOCKED])
    assert verdict == Verdict(ok=False, summary="Failures: blocked drain (PodDisruptionBudget a/web).")


def test_a_failed_check_is_not_ok_even_without_failures() -> None:
    verdict = Verdict.of([Failures()], checks=[CheckResult.of("--fail-on preemption", "1 pod was preempted")])
    assert (verdict.ok, verdict.summary) == (False, "No failures. Failed: --fail-on preemption.")


def test_the_summary_counts_missing_replicas_and_what_was_not_simulated() -> None:
    findings = [Finding(FindingKind.NOT_SIMULATED, name, "unknown") for name in "ab"]
    workloads = [WorkloadOutcome("Job a/short", 2, 1), WorkloadOutcome("Job a/full", 2, 2)]
    summary = Verdict.of([Failures()], findings, workloads=workloads).summary
    assert summary == "No failures. 1 workload is short of replicas. 2 items were not simulated."


def test_describes_the_failures_of_both_sides_once() -> None:
    sides = [Failures(("a/1", "a/2"), (BLOCKED,)), Failures(("a/2", "a/3", "a/4"), (BLOCKED,))]
    assert describe(sides) == (
        "4 pods without a node (a/1, a/2, a/3 and 1 more); blocked drain (PodDisruptionBudget a/web)"
    )


@pytest.mark.parametrize(("count", "text"), [(0, "0 pods"), (1, "1 pod"), (2000, "2,000 pods")])
def test_plurals(count: int, text: str) -> None:
    assert counted(count, "pod") == text
