"""Says in one line why each check of `berth simulate` fails."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.cli.errors import FAILED, OK
from scheduler.simulate.findings import FindingKind, abbreviated, counted
from scheduler.simulate.verdict import CheckResult, describe

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.simulate.failures import Failures
    from scheduler.simulate.findings import Finding


def fail_on_results(
    conditions: Sequence[str],
    *,
    failures: Sequence[Failures],
    new_failures: Sequence[Failures],
    findings: Sequence[Finding],
    victims: Sequence[str],
    moved: int,
) -> list[CheckResult]:
    """Return the result of each `--fail-on` condition, in command-line order."""
    new = describe(new_failures)
    unknown = [each.subject or "the input" for each in findings if each.kind is FindingKind.NOT_SIMULATED]
    reasons = {
        "pending": describe(failures),
        "new-pending": new and f"only after the change: {new}",
        "not-simulated": _listed(unknown, "item was not simulated", "items were not simulated"),
        "preemption": _listed(victims, "pod was preempted", "pods were preempted"),
        "moved": counted(moved, "pod has a different result", "pods have different results") if moved else "",
    }
    return [CheckResult.of(f"--fail-on {name}", reasons[name]) for name in dict.fromkeys(conditions)]


def expect_result(differences: Sequence[str]) -> CheckResult:
    """Return the result of `--expect`."""
    reason = f"{counted(len(differences), 'placement differs', 'placements differ')} from the file"
    return CheckResult.of("--expect", reason if differences else "")


def at_least_result(wanted: int, copies: int, *, ended: bool) -> CheckResult:
    """Return the result of `--at-least`. `ended` is false if counting stopped at a limit."""
    reason = f"{counted(copies, 'copy fits', 'copies fit')}, not {wanted:,}"
    if not ended:
        reason = f"counting stopped at the limit of {counted(copies, 'copy', 'copies')}, before {wanted:,}"
    return CheckResult.of("--at-least", reason if copies < wanted else "")


def self_check_result(failures: Sequence[str]) -> CheckResult:
    """Return the result of `--self-check`."""
    reason = f"{counted(len(failures), 'decision differs', 'decisions differ')} when made without caches"
    return CheckResult.of("--self-check", reason if failures else "")


def exit_status(results: Iterable[CheckResult]) -> int:
    """Return 1 if a check failed, and otherwise 0."""
    return OK if all(each.passed for each in results) else FAILED


def _listed(names: Sequence[str], one: str, many: str) -> str:
    return f"{counted(len(names), one, many)} ({abbreviated(list(dict.fromkeys(names)))})" if names else ""
