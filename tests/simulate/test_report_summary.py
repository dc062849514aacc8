"""The sections of the HTML report's summary."""

from __future__ import annotations

import pytest

from scheduler.explain.record import DecisionRecord
from scheduler.simulate.decisions import PodDecision
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.outcomes import WorkloadOutcome
from scheduler.simulate.report_summary import FailedPods, summarize


def decision(pod: str, status: str, node: str | None = None) -> PodDecision:
    return PodDecision(pod=pod, node=node, status=status, message=status.lower(), record=DecisionRecord())


@pytest.mark.parametrize("kind", FindingKind)
@pytest.mark.parametrize("hides_pods", [False, True])
def test_each_finding_is_in_one_section(kind: FindingKind, *, hides_pods: bool) -> None:
    finding = Finding(kind, "subject", "message", hides_pods=hides_pods)
    summary = summarize([], [finding], [], notes=["message"])
    assert len(summary.failures) + len(summary.not_simulated) + len(summary.notes) == 1
    assert bool(summary.failures) == finding.is_failure != summary.verdict.ok
    assert summary.changes == []


def test_groups_failed_pods_by_cause_and_counts_final_statuses() -> None:
    pending = [decision(pod, "Unschedulable") for pod in ("a/1", "a/2")]
    summary = summarize([decision("a/0", "Scheduled", "n1"), *pending, decision("a/3", "Gated")], [], [])
    assert summary.failed_pods == [FailedPods("Unschedulable", "unschedulable", ["a/1", "a/2"])]
    assert summary.statuses == {"Scheduled": 1, "Unschedulable": 2, "Gated": 1}


def test_lists_only_the_workloads_that_are_short_of_replicas() -> None:
    short = WorkloadOutcome("Deployment a/short", 3, 2)
    assert summarize([], [], [WorkloadOutcome("Deployment a/full", 3, 3), short]).short_workloads == [short]
