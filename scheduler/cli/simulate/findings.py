"""Prints findings and notes."""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING, Any

import msgspec

from scheduler.cli import structured
from scheduler.cli.errors import note, warn

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.simulate.findings import Finding
    from scheduler.simulate.inputs.manifests import Manifests


def preamble(changes: Sequence[str], findings: Sequence[Finding]) -> dict[str, Any]:
    """Return the `changes` and `findings` keys of JSON and YAML output, omitting empty ones."""
    fields = {"changes": list(changes), "findings": msgspec.to_builtins(list(findings))}
    return {key: value for key, value in fields.items() if value}


def print_structured(output: str, result: object, changes: Sequence[str], findings: Sequence[Finding]) -> None:
    """Print a struct as "json" or "yaml", after the preamble."""
    value = preamble(changes, findings) | msgspec.to_builtins(result)
    sys.stdout.write(structured.as_yaml(value) if output == "yaml" else structured.as_json(value))


def print_findings(manifests: Manifests, findings: Sequence[Finding]) -> None:
    """Print on standard error the findings that are not also notes, with failures last."""
    notes = set(manifests.notes)
    for finding in sorted(findings, key=lambda finding: finding.is_failure):
        if finding.message not in notes:
            warn(str(finding))


def print_notes(manifests: Manifests) -> None:
    """Print on standard error the ignored kinds and the notes."""
    if ignored := manifests.skipped - manifests.unsupported:
        kinds = ", ".join(f"{count} {kind}" for kind, count in sorted(ignored.items()))
        note(f"Ignored because scheduling does not read them: {kinds}.")
    for text in dict.fromkeys(manifests.notes):
        note(text)
