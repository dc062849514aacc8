"""Formats a comparison of two simulations as tables, JSON or YAML."""

from __future__ import annotations

import re
import sys
from typing import TYPE_CHECKING, Final

from scheduler.cli.simulate.findings import print_structured
from scheduler.cli.simulate.groups import comparison_parts, differing
from scheduler.cli.simulate.output import STRUCTURED
from scheduler.explain.text.grid import Grid, Part, Styled, show
from scheduler.simulate.compare import RUNNING
from scheduler.simulate.decisions import SCHEDULED

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.simulate.balance import ResourceBalance
    from scheduler.simulate.compare import Comparison, Moved, Place, Side, Verdicts
    from scheduler.simulate.findings import Finding
    from scheduler.simulate.verdict import Verdict

_MAX_PODS_SHOWN: Final = 50
"""The number of pods in the table. Wide and JSON output list all of them."""


def print_comparison(
    output: str,
    comparison: Comparison,
    changes: Sequence[str],
    findings: Sequence[Finding] = (),
    verdict: Verdict | None = None,
) -> None:
    """Print a comparison in the format that `-o` selects."""
    if output in STRUCTURED:
        print_structured(output, comparison, changes, findings, verdict)
    else:
        _table(comparison, changes, wide=output == "wide")


def _table(comparison: Comparison, changes: Sequence[str], *, wide: bool = False) -> None:
    from scheduler.cli.simulate.decisions import print_changes

    print_changes(changes, sys.stdout)
    parts: list[Part] = [_summary(comparison)]
    moved = comparison.moved
    if moved:
        shown = moved if wide else moved[:_MAX_PODS_SHOWN]
        parts += [
            Styled(""),
            Styled(differing(len(moved), len(moved) + comparison.alike, "pod"), "bold"),
        ]
        parts.append(Grid(("POD", "A", "B", "WHY"), [_row(each) for each in shown]))
        if len(shown) < len(moved):
            parts.append(Styled(f"and {len(moved) - len(shown)} more (-o wide or -o json shows all)", "dim"))
        for each in moved if wide else ():
            parts += _score_table(each)
    else:
        alike = f"All {comparison.alike} pods have" if comparison.alike != 1 else "The one pod has"
        parts += [Styled(""), Styled(f"{alike} the same result.", "bold")]
    if comparison.a.volcano is not None and comparison.b.volcano is not None:
        parts += comparison_parts(comparison.a.volcano, comparison.b.volcano)
    show(sys.stdout, parts)


def _summary(comparison: Comparison) -> Grid:
    a, b = comparison.a, comparison.b
    rows: list[tuple[str, str, str]] = [
        ("scheduled", str(a.scheduled), str(b.scheduled)),
        ("pending", str(a.pending), str(b.pending)),
    ]
    if a.gated or b.gated:
        rows.append(("gated", str(a.gated), str(b.gated)))
    if a.lost or b.lost:
        rows.append(("lost", str(a.lost), str(b.lost)))
    if a.evicted or b.evicted:
        rows.append(("evicted", str(a.evicted), str(b.evicted)))
    nodes = [f"{side.balance.in_use}, {side.balance.empty}" for side in (a, b)]
    rows.append(("nodes in use, empty", nodes[0], nodes[1]))
    for name in a.balance.resources:
        rows += _resource_rows(name, a, b)
    return Grid(("", f"A: {a.name}", f"B: {b.name}"), rows)


def _resource_rows(name: str, a: Side, b: Side) -> list[tuple[str, str, str]]:
    sides: list[ResourceBalance] = [side.balance.resources[name] for side in (a, b)]
    rows = (
        (f"{name} requested", [_percent(each.share) for each in sides]),
        (f"{name} requested of nodes in use", [_percent(each.of_nodes_in_use) for each in sides]),
        (f"{name} deviation between nodes", [_percent(each.deviation) for each in sides]),
        (
            f"{name} fullest nodes",
            [", ".join(f"{s.node} {_percent(s.share)}" for s in each.most_loaded) for each in sides],
        ),
    )
    return [(title, texts[0], texts[1]) for title, texts in rows]


def _percent(share: float) -> str:
    return f"{share * 100:.1f}%"


def _row(moved: Moved) -> tuple[str, str, str, str]:
    why = [text for text in (_why("A", moved.under_a, moved), _why("B", moved.under_b, moved)) if text]
    if not why:
        why = [place.message for place in (moved.a, moved.b) if place is not None and place.node is None][:1]
    return moved.pod, _where(moved.a), _where(moved.b), "; ".join(why)


def _where(place: Place | None) -> str:
    if place is None:
        return "-"
    status = re.sub(r"(?<=.)([A-Z])", r" \1", place.status).lower()
    if place.node is None:
        return status
    return place.node if _runs(place) else f"{place.node} ({status})"


def _runs(place: Place) -> bool:
    return place.status in (SCHEDULED, RUNNING)


def _why(side: str, verdicts: Verdicts, moved: Moved) -> str:
    """Explain one side's choice between the two nodes: the score difference, or why the other node was rejected."""
    this_side, other_side = (moved.a, moved.b) if side == "A" else (moved.b, moved.a)
    if this_side is None or this_side.node is None or not _runs(this_side):
        return f"{side}: {this_side.message}" if this_side is not None and this_side.message else ""
    own = verdicts.points.get(this_side.node)
    if other_side is None or other_side.node is None or other_side.node == this_side.node or own is None:
        return ""
    other = verdicts.points.get(other_side.node)
    if other is None:
        rejection = verdicts.rejected.get(other_side.node)
        if rejection is None:
            return ""
        by = f" ({rejection.plugin})" if rejection.plugin else ""
        return f"{side}: not {other_side.node}: {', '.join(rejection.reasons)}{by}"
    lead = own.total - other.total
    parts = [(plugin, points - other.plugins.get(plugin, 0)) for plugin, points in own.plugins.items()]
    listed = ", ".join(f"{plugin} {points:+d}" for plugin, points in sorted(parts, key=lambda p: -abs(p[1])) if points)
    if not lead:
        return f"{side}: {this_side.node} and {other_side.node} tie, one was chosen at random" + (
            f" ({listed})" if listed else ""
        )
    return f"{side}: {this_side.node} leads {other_side.node} by {lead}: {listed}"


def _score_table(moved: Moved) -> list[Part]:
    """Return a table of each plugin's scores for both nodes on both sides."""
    columns = [
        (f"{side} {node}", score)
        for side, verdicts in (("A", moved.under_a), ("B", moved.under_b))
        for node, score in verdicts.points.items()
    ]
    if not columns:
        return []
    plugins = list(dict.fromkeys(plugin for _, score in columns for plugin in score.plugins))
    rows = [
        (plugin, *(str(score.plugins.get(plugin, 0)) for _, score in columns))
        for plugin in plugins
        if any(score.plugins.get(plugin) for _, score in columns)
    ]
    rows.append(("total", *(str(score.total) for _, score in columns)))
    heads = ("PLUGIN", *(name for name, _ in columns))
    return [Styled(f"\n{moved.pod}", "bold"), Grid(heads, rows, frozenset(range(1, len(heads))))]
