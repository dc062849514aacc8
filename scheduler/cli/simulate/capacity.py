"""Formats the output of `berth simulate --fill`."""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING, Final

from scheduler.api.quantity_display import exact_quantity
from scheduler.cli.simulate.findings import print_structured
from scheduler.cli.simulate.groups import waiting_parts
from scheduler.cli.simulate.output import STRUCTURED
from scheduler.explain.text.grid import Grid, Part, Styled, show
from scheduler.simulate.capacity import DEVICES
from scheduler.simulate.findings import counted

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.simulate.capacity import Filling, Reason, Room
    from scheduler.simulate.findings import Finding
    from scheduler.simulate.verdict import Verdict

_MAX_NODES_SHOWN: Final = 10
"""The number of nodes in the table. Wide and JSON output list all of them."""


def print_filling(
    output: str,
    filling: Filling,
    changes: Sequence[str],
    findings: Sequence[Finding] = (),
    verdict: Verdict | None = None,
) -> None:
    """Print a capacity estimate in the format that `-o` selects."""
    if output in STRUCTURED:
        print_structured(output, filling, changes, findings, verdict)
    else:
        _table(filling, changes, wide=output == "wide")


def _table(filling: Filling, changes: Sequence[str], *, wide: bool = False) -> None:
    from scheduler.cli.simulate.decisions import print_changes

    print_changes(changes, sys.stdout)
    parts: list[Part] = [Styled(_headline(filling), "bold")]
    if filling.pods_per_copy:
        failure = f" The next fails: {filling.message}" if filling.ended and not filling.rejected else ""
        failure = failure if filling.group is None else " The next fails:"
        parts.append(Styled(f"A copy has {counted(filling.pods_per_copy, 'pod')}.{failure}"))
    if filling.group is not None:
        parts += waiting_parts([filling.group], wide=wide)
    if filling.room and filling.fitted_at_first:
        parts += [Styled(""), _room(filling.room)]
    if filling.reasons:
        rows = [(str(r.nodes), r.plugin, ", ".join(r.reasons), _node_names(r)) for r in filling.reasons]
        parts += [Styled(""), Grid(("NODES", "REJECTED BY", "REASON", "NAMES"), rows, frozenset((0,)))]
    if filling.where:
        shown = list(filling.where.items())[: None if wide else _MAX_NODES_SHOWN]
        heads = ("NODE", "PODS" if filling.pods_per_copy else "COPIES")
        parts += [Styled(""), Grid(heads, [(node, str(n)) for node, n in shown], frozenset((1,)))]
        if len(shown) < len(filling.where):
            parts.append(
                Styled(f"and {counted(len(filling.where) - len(shown), 'more node')} (-o wide shows all)", "dim")
            )
    if filling.where_estimated:
        parts.append(Styled("The total is exact. The copies per node are one placement that fits.", "dim"))
    show(sys.stdout, parts)


def _headline(filling: Filling) -> str:
    copies, nodes = filling.copies, len(filling.where)
    count = f"{copies:,} cop{'y' if copies == 1 else 'ies'} of {filling.pod} fit{'s' if copies == 1 else ''}"
    if filling.rejected:
        return f"{count}. Admission rejects the next: {filling.message}"
    if not copies:
        where = "the only node" if filling.nodes == 1 else f"any of {filling.nodes:,} nodes"
        return f"No copy of {filling.pod} fits on {where}."
    text = f"{count}, on {nodes:,} of {counted(filling.nodes, 'node')}"
    if not filling.ended:
        return f"At least {text}; stopped at the limit (see --fill-limit)."
    if not filling.binds:
        return f"{text}." if filling.pods_per_copy else f"{text}. Resources are not the limit."
    short = next(each.short_on for each in filling.room if each.resource == filling.binds)
    share = f"{short:,} of the {filling.fitted_at_first:,} nodes {'has' if short == 1 else 'have'}"
    if filling.fitted_at_first == 1:
        share = "that node has"
    if filling.binds == DEVICES:
        return f"{text}. Devices run out first: {share} too few left."
    return f"{text}. {filling.binds} runs out first: {share} too little left."


def _node_names(reason: Reason) -> str:
    more = reason.nodes - len(reason.which)
    return ", ".join(reason.which) + (f", and {more} more" if more else "")


def _room(room: Sequence[Room]) -> Grid:
    rows = [
        (
            each.resource,
            _amount(each.resource, each.a_copy),
            _amount(each.resource, each.free_before),
            _amount(each.resource, each.free_after),
            f"{each.enough_for:,}",
            f"{each.short_on:,}",
        )
        for each in sorted(room, key=lambda each: (-each.short_on, each.enough_for))
    ]
    heads = ("RESOURCE", "A COPY", "FREE BEFORE", "FREE AFTER", "ENOUGH FOR", "NODES SHORT")
    return Grid(heads, rows, frozenset(range(1, len(heads))))


def _amount(resource: str, amount: int) -> str:
    return exact_quantity(resource, amount, grouped=True)
