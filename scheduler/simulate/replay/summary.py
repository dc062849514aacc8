"""The results of a command's replays, and the rows in which the terminal and the HTML report compare them."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from scheduler.explain.text.ages import span
from scheduler.simulate.findings import counted
from scheduler.simulate.replay.player import Result  # noqa: TC001 - msgspec resolves annotations at run time

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from scheduler.simulate.replay.meter import Level
    from scheduler.simulate.replay.waits import Waiting


class Replayed(msgspec.Struct, frozen=True):
    """One workload under each configuration. Means and peaks cover the first `period` seconds."""

    pods: int
    period: float
    replays: list[Result]

    @property
    def headline(self) -> str:
        """A sentence on the workload."""
        return f"Replayed {counted(self.pods, 'pod')}. Means and peaks cover the first {span(self.period)}."

    def levels(self) -> Iterator[tuple[str, bool, list[Level | None]]]:
        """Yield the title of each measure, whether it is a fraction, and its level in each replay."""
        measures = [each.measures for each in self.replays]
        for field in ("allocated", "stranded"):
            for name in dict.fromkeys(name for each in measures for name in getattr(each, field)):
                yield f"{name} {field}", True, [getattr(each, field).get(name) for each in measures]
        yield "nodes in use", False, [each.nodes_in_use for each in measures]
        yield "pending pods", False, [each.pending for each in measures]

    def rows(self) -> list[list[str]]:
        """Return the comparison: a label, and a cell for each replay."""

        def row(label: str, cell: Callable[[Result], str]) -> list[str]:
            return [label, *map(cell, self.replays)]

        return [
            row("nodes", lambda each: f"{each.measures.nodes:,}"),
            *(
                [f"{title}, mean / peak", *(_level(level, is_fraction=is_fraction) for level in levels)]
                for title, is_fraction, levels in self.levels()
            ),
            row("wait, median / p95 / max", lambda each: _waits(each.waiting)),
            row("never started", lambda each: f"{each.waiting.never_started:,}"),
            row("preemptions", lambda each: f"{each.preemptions:,}"),
            row("last change after", lambda each: span(each.end)),
        ]

    def size_rows(self) -> list[list[str]]:
        """Return the waits by the pods' devices: a label, and a cell for each replay."""
        return [
            [
                f"{size} ({counted(first.pods, 'pod')})",
                *(_waits(each.waiting_by_size.get(size)) for each in self.replays),
            ]
            for size, first in self.replays[0].waiting_by_size.items()
        ]


def _level(level: Level | None, *, is_fraction: bool) -> str:
    if level is None:
        return "-"
    return f"{level.mean:.1%} / {level.peak:.1%}" if is_fraction else f"{level.mean:,.1f} / {level.peak:,.0f}"


def _waits(waiting: Waiting | None) -> str:
    if waiting is None:
        return "-"
    return " / ".join("never" if each is None else span(each) for each in (waiting.median, waiting.p95, waiting.max))
