"""Formats the groups, queues and evictions of a simulation as tables."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.explain.text.grid import Grid, Part, Styled
from scheduler.explain.text.groups import group_parts, queue_parts
from scheduler.explain.views import QueueList
from scheduler.simulate.findings import counted

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.explain.views import GroupExplanation
    from scheduler.simulate.group_report import GroupOutcome, GroupReport


def report_parts(report: GroupReport) -> list[Part]:
    """Return the tables of one simulation."""
    rows = [
        (g.group, g.queue or "-", g.phase or "-", str(g.min_member), str(g.placed), str(g.pending), g.message)
        for g in report.groups
    ]
    columns = ("PODGROUP", "QUEUE", "PHASE", "MIN", "PLACED", "PENDING", "MESSAGE")
    groups: list[Part] = [Styled(""), Grid(columns, rows, frozenset({3, 4, 5}))] if rows else []
    return [*groups, Styled(""), *_queues_and_evictions(report)]


def waiting_parts(views: Sequence[GroupExplanation], *, wide: bool) -> list[Part]:
    """Return the explanation of each waiting gang. Only `wide` has the tables of its members and domains."""
    shown = (replace(view, queue=None) if wide else replace(view, queue=None, members=(), domains=()) for view in views)
    return [part for view in shown for part in (Styled(""), *group_parts(view))]


def comparison_parts(a: GroupReport, b: GroupReport) -> list[Part]:
    """Return the groups whose outcomes differ, then each side's queues and evictions."""
    first, second = ({group.group: _outcome(group) for group in report.groups} for report in (a, b))
    rows = [(name, first.get(name, "-"), second.get(name, "-")) for name in sorted(first | second)]
    different = [row for row in rows if row[1] != row[2]]
    parts: list[Part] = [Styled(f"\n{differing(len(different), len(rows), 'group')}", "bold")]
    if different:
        parts.append(Grid(("PODGROUP", "A", "B"), different))
    for side, report in (("A", a), ("B", b)):
        parts += [Styled(f"\nSide {side}", "bold"), *_queues_and_evictions(report)]
    return parts


def differing(count: int, total: int, noun: str) -> str:
    """Return a heading such as "2 of 5 pods have different results"."""
    return f"{count:,} of {counted(total, noun)} {'has a different result' if count == 1 else 'have different results'}"


def _outcome(group: GroupOutcome) -> str:
    return f"{group.phase or 'missing'}, {group.placed} placed, {group.pending} pending"


def _queues_and_evictions(report: GroupReport) -> list[Part]:
    # Only the table: the hint below it is a command for a running scheduler.
    parts = queue_parts(QueueList(time="", queues=report.queues))[:1]
    if rows := [(each.pod, each.node, each.group, each.action) for each in report.evictions]:
        parts += [Styled(""), Grid(("EVICTED", "NODE", "PODGROUP", "ACTION"), rows)]
    return parts
