"""Prints notes, warnings, failures and failed checks."""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING, Any

import msgspec

from scheduler.cli import structured
from scheduler.cli.errors import note, warn
from scheduler.simulate.findings import FindingKind

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.simulate.findings import Finding
    from scheduler.simulate.inputs.manifests import Manifests
    from scheduler.simulate.verdict import Verdict


def preamble(changes: Sequence[str], findings: Sequence[Finding]) -> dict[str, Any]:
    """Return the `changes` and `findings` keys of JSON and YAML output, omitting empty ones."""
    fields = {"changes": list(changes), "findings": msgspec.to_builtins(list(findings))}
    return {key: value for key, value in fields.items() if value}


def print_structured(
    output: str, result: object, changes: Sequence[str], findings: Sequence[Finding], verdict: Verdict | None = None
) -> None:
    """Print a struct as YAML if `output` is "yaml", and otherwise as JSON, after the verdict and the preamble."""
    value = ({"verdict": verdict} if verdict else {}) | preamble(changes, findings) | msgspec.to_builtins(result)
    sys.stdout.write(structured.as_yaml(value) if output == "yaml" else structured.as_json(value))


def print_remarks(manifests: Manifests, findings: Sequence[Finding], verdict: Verdict) -> None:
    """Print the notes, findings and failed checks on standard error, after the result on standard output."""
    sys.stdout.flush()
    print_notes(manifests)
    print_findings(manifests, findings)
    print_failed_checks(verdict)


def print_findings(manifests: Manifests, findings: Sequence[Finding]) -> None:
    """Print findings on standard error: notes, then warnings, then failures. Skip those among the input's notes."""
    notes = set(manifests.notes)
    others = [each for each in findings if not each.is_failure and each.message not in notes]
    for finding in sorted(others, key=lambda each: each.kind is not FindingKind.NOTE):
        (note if finding.kind is FindingKind.NOTE else warn)(str(finding))
    for finding in findings:
        if finding.is_failure:
            note(f"berth: failure: {finding}")


def print_failed_checks(verdict: Verdict) -> None:
    """Print on standard error why each failed check failed."""
    for result in verdict.checks:
        if not result.passed:
            note(f"berth: {result.check} failed: {result.reason}")


def print_notes(manifests: Manifests) -> None:
    """Print on standard error the ignored kinds and the notes."""
    for text in input_notes(manifests):
        note(text)


def input_notes(manifests: Manifests) -> list[str]:
    """Return a sentence on the ignored kinds, if there are any, and the notes."""
    notes = list(dict.fromkeys(manifests.notes))
    if ignored := manifests.skipped - manifests.unsupported:
        kinds = ", ".join(f"{count} {kind}" for kind, count in sorted(ignored.items()))
        notes.insert(0, f"Ignored because scheduling does not read them: {kinds}.")
    return notes
