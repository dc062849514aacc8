"""Prints the results of `berth simulate --replay`."""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING, Final

from scheduler.cli.simulate.decisions import print_changes
from scheduler.cli.simulate.findings import print_structured
from scheduler.cli.simulate.output import COMPACT_JSON, STRUCTURED
from scheduler.explain.text.grid import Grid, Part, Styled, show

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.simulate.findings import Finding
    from scheduler.simulate.replay.summary import Replayed
    from scheduler.simulate.verdict import Verdict

_EXAMPLES: Final = 3


def print_replay(
    output: str,
    replayed: Replayed,
    changes: Sequence[str],
    findings: Sequence[Finding],
    verdict: Verdict,
    notes: Sequence[str],
) -> None:
    """Print the results in the format that `-o` selects. Only the HTML report includes `notes`."""
    if output in STRUCTURED:
        print_structured(
            output, _without_series(replayed) if output == COMPACT_JSON else replayed, changes, findings, verdict
        )
    elif output == "html":
        from scheduler.simulate.replay.report import html_report

        sys.stdout.flush()
        sys.stdout.buffer.write(html_report(replayed, verdict, [*changes, *notes, *map(str, findings)]))
        print("Wrote a report of the replay: open it in a browser.", file=sys.stderr)
    else:
        print_changes(changes, sys.stdout)
        show(sys.stdout, _tables(replayed, wide=output == "wide"))


def _without_series(replayed: Replayed) -> Replayed:
    for _, _, levels in replayed.levels():
        for level in filter(None, levels):
            level.series.clear()
    for result in replayed.replays:
        result.measures.times.clear()
    return replayed


def _tables(replayed: Replayed, *, wide: bool) -> list[Part]:
    names = [each.name for each in replayed.replays]
    numbers = frozenset(range(1, len(names) + 1))
    parts: list[Part] = [Styled(f"{replayed.headline}\n", "bold"), Grid(["", *names], replayed.rows(), numbers)]
    if len(sizes := replayed.size_rows()) > 1:
        parts += [Styled(""), Grid(["WAIT, MEDIAN / P95 / MAX", *names], sizes, numbers)]
    for result in replayed.replays:
        if shown := result.never_started[: None if wide else _EXAMPLES]:
            parts.append(Styled(f"\nNever started with {result.name}:", "bold"))
            parts += [Styled(f"  {each.pod}: {each.message}") for each in shown]
            if more := result.waiting.never_started - len(shown):
                parts.append(Styled(f"  and {more:,} more", "dim"))
    return parts
