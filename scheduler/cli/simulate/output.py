"""Prints simulation results in the selected output format."""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING, Final

import msgspec

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence

    from scheduler.explain.views import GroupExplanation
    from scheduler.simulate.decisions import PodDecision
    from scheduler.simulate.findings import Finding
    from scheduler.simulate.group_report import GroupReport
    from scheduler.simulate.outcomes import WorkloadOutcome
    from scheduler.simulate.verdict import Verdict

COMPACT_JSON: Final = "compact-json"
STRUCTURED: Final = ("json", COMPACT_JSON, "yaml")
"""The formats for programs to read."""
WITHOUT_SCORES: Final = ("table", COMPACT_JSON)
"""The formats for which a simulation records no per-node details."""


class Outcome(msgspec.Struct, frozen=True):
    """A simulation's result: its decisions, the what-if changes, and the HTML report if one was requested."""

    decisions: Sequence[PodDecision]
    changes: Sequence[str] = ()
    html: bytes = b""
    volcano: GroupReport | None = None
    findings: Sequence[Finding] = ()
    workloads: list[WorkloadOutcome] | None = None
    """None if they were not counted, because the format does not show them."""
    verdict: Verdict | None = None
    pod_groups: Sequence[GroupExplanation] = ()
    """The explanations of the gangs that still wait."""

    @property
    def summary(self) -> dict[str, object]:
        """The first keys of the structured formats."""
        fields = {"verdict": self.verdict, "workloads": self.workloads, "podGroups": list(self.pod_groups) or None}
        return {key: value for key, value in fields.items() if value is not None}


def _table(outcome: Outcome, *, wide: bool = False) -> None:
    from scheduler.cli.simulate import decisions as printing
    from scheduler.cli.simulate.groups import report_parts, waiting_parts
    from scheduler.explain.text.grid import show

    printing.print_changes(outcome.changes, sys.stdout)
    if outcome.decisions:
        printing.print_table(outcome.decisions, sys.stdout, wide=wide)
    else:
        print("No pods to schedule.", file=sys.stderr)
    if outcome.volcano is not None:
        show(sys.stdout, report_parts(outcome.volcano))
    if outcome.pod_groups:
        show(sys.stdout, waiting_parts(outcome.pod_groups, wide=wide))


def _wide(outcome: Outcome) -> None:
    _table(outcome, wide=True)


def _json(outcome: Outcome, *, compact: bool = False) -> None:
    from scheduler.cli.simulate import decisions as printing

    sys.stdout.flush()
    header = outcome.changes, outcome.volcano, outcome.findings
    printing.print_json(outcome.decisions, sys.stdout.buffer, *header, summary=outcome.summary, compact=compact)
    sys.stdout.buffer.flush()


def _compact_json(outcome: Outcome) -> None:
    _json(outcome, compact=True)


def _yaml(outcome: Outcome) -> None:
    from scheduler.cli.simulate import decisions as printing

    header = outcome.changes, outcome.volcano, outcome.findings
    sys.stdout.write(printing.as_yaml(outcome.decisions, *header, summary=outcome.summary))


def _html(outcome: Outcome) -> None:
    from scheduler.simulate.findings import counted

    sys.stdout.flush()
    sys.stdout.buffer.write(outcome.html)
    sys.stdout.buffer.flush()
    pods, size = counted(len(outcome.decisions), "pod"), len(outcome.html) / 1e6
    print(f"Wrote a report of {pods}, {size:.1f} MB: open it in a browser.", file=sys.stderr)


OUTPUTS: Final[Mapping[str, Callable[[Outcome], None]]] = {
    "table": _table,
    "wide": _wide,
    "json": _json,
    COMPACT_JSON: _compact_json,
    "yaml": _yaml,
    "html": _html,
}
"""The printer for each `-o` format."""
