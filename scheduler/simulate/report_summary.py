"""Builds the opening section of the HTML report: the verdict, and what it rests on."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING

import msgspec

from scheduler.simulate.failures import Failures
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.outcomes import WorkloadOutcome  # noqa: TC001 - msgspec resolves annotations at run time
from scheduler.simulate.verdict import Verdict, pods_without_finding, short_workloads

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.simulate.decisions import PodDecision


class FailedPods(msgspec.Struct, frozen=True):
    """The failed pods that have the same final status and message."""

    status: str
    message: str
    pods: list[str]


class ReportSummary(msgspec.Struct, frozen=True, rename="camel", kw_only=True):
    """The data of assets/script/summary.js. `statuses` counts the pods by their final status."""

    verdict: Verdict
    failures: list[Finding]
    failed_pods: list[FailedPods]
    short_workloads: list[WorkloadOutcome]
    not_simulated: list[Finding]
    notes: list[str]
    changes: list[str]
    statuses: dict[str, int]


def summarize(
    decisions: Sequence[PodDecision],
    findings: Sequence[Finding],
    workloads: Sequence[WorkloadOutcome],
    *,
    verdict: Verdict | None = None,
    changes: Sequence[str] = (),
    notes: Sequence[str] = (),
) -> ReportSummary:
    """Sort a result into the report's sections. `verdict` defaults to one without checks."""
    failures = Failures.of(decisions, findings)
    failed = set(pods_without_finding(failures))
    groups: dict[tuple[str, str], list[str]] = {}
    for decision in decisions:
        if decision.pod in failed:
            groups.setdefault((decision.status, decision.message), []).append(decision.pod)
    others = [each for each in findings if not each.is_failure]
    messages = {each.message for each in findings}
    remarks = [str(each) for each in others if each.kind is FindingKind.NOTE]
    return ReportSummary(
        verdict=verdict or Verdict.of([failures], findings, workloads=workloads),
        failures=list(failures.findings),
        failed_pods=[FailedPods(status, message, pods) for (status, message), pods in groups.items()],
        short_workloads=short_workloads(workloads),
        not_simulated=[each for each in others if each.kind is FindingKind.NOT_SIMULATED],
        notes=list(dict.fromkeys([*remarks, *(note for note in notes if note not in messages)])),
        changes=list(changes),
        statuses=Counter(decision.status for decision in decisions),
    )
