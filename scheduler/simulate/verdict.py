"""The verdict of a simulation: whether its end state has failures, and which checks fail."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from scheduler.simulate.findings import FindingKind, abbreviated, counted

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.simulate.failures import Failures
    from scheduler.simulate.findings import Finding
    from scheduler.simulate.outcomes import WorkloadOutcome


class CheckResult(msgspec.Struct, frozen=True):
    """The result of a check, which is named by its flag ("--fail-on pending"). `reason` is empty if it passed."""

    check: str
    passed: bool
    reason: str = ""

    @classmethod
    def of(cls, check: str, reason: str) -> CheckResult:
        """Return a result that passes unless there is a reason."""
        return cls(check, not reason, reason)


class Verdict(msgspec.Struct, frozen=True):
    """`ok` means that the end state has no failure and that every check passed. `summary` says so in one line."""

    ok: bool
    summary: str
    checks: tuple[CheckResult, ...] = ()

    @classmethod
    def of(
        cls,
        failures: Sequence[Failures],
        findings: Sequence[Finding] = (),
        checks: Sequence[CheckResult] = (),
        workloads: Sequence[WorkloadOutcome] = (),
    ) -> Verdict:
        """Return the verdict on one simulation, or on both sides of a comparison, given each one's failures."""
        problems = describe(failures)
        failed = [each.check for each in checks if not each.passed]
        sentences = [f"Failures: {problems}." if problems else "No failures."]
        if failed:
            sentences.append(f"Failed: {', '.join(failed)}.")
        if short := len(short_workloads(workloads)):
            sentences.append(f"{counted(short, 'workload is', 'workloads are')} short of replicas.")
        if unknown := sum(each.kind is FindingKind.NOT_SIMULATED for each in findings):
            sentences.append(f"{counted(unknown, 'item was', 'items were')} not simulated.")
        return cls(not (problems or failed), " ".join(sentences), tuple(checks))


def describe(failures: Sequence[Failures]) -> str:
    """Return the failures in one line, grouped by kind, or "" if there are none."""
    pods = list(dict.fromkeys(pod for side in failures for pod in pods_without_finding(side)))
    subjects: dict[FindingKind, dict[str, None]] = {}
    for finding in (finding for side in failures for finding in side.findings):
        subjects.setdefault(finding.kind, {})[finding.subject or "the input"] = None
    parts = [f"{counted(len(pods), 'pod')} without a node ({abbreviated(pods)})"] if pods else []
    parts += [f"{label(kind)} ({abbreviated(list(names))})" for kind, names in subjects.items()]
    return "; ".join(parts)


def pods_without_finding(failures: Failures) -> list[str]:
    """Return the failed pods, except those that a finding of their own already reports, such as lost ones."""
    reported = {finding.subject for finding in failures.findings}
    return [pod for pod in failures.pods if f"Pod {pod}" not in reported]


def label(kind: FindingKind) -> str:
    """Return a finding's kind in lower-case words: "blocked drain"."""
    return kind.name.lower().replace("_", " ")


def short_workloads(workloads: Sequence[WorkloadOutcome]) -> list[WorkloadOutcome]:
    """Return the workloads that have fewer available pods than they want."""
    return [each for each in workloads if each.available < each.desired]
