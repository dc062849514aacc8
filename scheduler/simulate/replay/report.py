"""Builds the HTML report of a replay: its tables, and a chart of each measure over time."""

from __future__ import annotations

import math
from html import escape
from typing import TYPE_CHECKING, Final

from scheduler.explain.text.ages import span
from scheduler.server.page.document import static_report

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.simulate.replay.meter import Level
    from scheduler.simulate.replay.summary import Replayed
    from scheduler.simulate.verdict import Verdict

_LEFT, _WIDTH, _TOP, _HEIGHT = 46, 344, 10, 150
_TICKS: Final = 4
_DEFINITIONS: Final = (
    "Allocated: the requests of the pods on nodes, as a share of the cluster's total.",
    "Stranded: the share that is free, but that a random pod of the workload which requests it could not use.",
    "A pod that never started counts as waiting forever.",
    "The dotted vertical line marks the end of the period that means and peaks cover.",
)


def html_report(replayed: Replayed, verdict: Verdict, notes: Sequence[str]) -> bytes:
    """Return one self-contained file."""
    names = [each.name for each in replayed.replays]
    checks = [f"{each.check} {'passed' if each.passed else f'failed: {each.reason}'}" for each in verdict.checks]
    unstarted = [f"{one.pod} ({each.name}): {one.message}" for each in replayed.replays for one in each.never_started]
    legend = (
        f'<span><svg width="26" height="10" aria-hidden="true"><path class="{_stroke(side)}" d="M0 5H26"/></svg> '
        f"{escape(name)}</span>"
        for side, name in enumerate(names)
    )
    charts = (_chart(replayed, title, levels, is_fraction=fraction) for title, fraction, levels in replayed.levels())
    parts = (
        f'<h1>Replay</h1><p class="dim">{escape(replayed.headline)} {escape(verdict.summary)}</p>',
        _list("Checks", checks),
        _table("Results", names, replayed.rows()),
        f'<p class="legend">{"".join(legend)}</p><div class="charts">{"".join(charts)}</div>',
        _table("Waiting times by size: median / p95 / max", names, replayed.size_rows()),
        _list("First pods that never started", unstarted),
        _list("Changes, notes and findings", list(dict.fromkeys(notes))),
        _list("Definitions", _DEFINITIONS),
    )
    return static_report("Replay", "\n".join(parts), "replay.css").html


def _list(title: str, items: Sequence[str]) -> str:
    listed = "".join(f"<li>{escape(item)}</li>" for item in items)
    return listed and f"<section><h2>{title}</h2><ul>{listed}</ul></section>"


def _table(title: str, names: Iterable[str], rows: Iterable[Sequence[str]]) -> str:
    head = "".join(f'<th scope="col">{escape(name)}</th>' for name in names)
    body = "".join(
        f'<tr><th scope="row">{escape(label)}</th>'
        + "".join(f'<td class="number">{escape(cell)}</td>' for cell in cells)
        for label, *cells in rows
    )
    return f"<section><h2>{title}</h2><table><thead><tr><th>{head}</thead><tbody>{body}</tbody></table></section>"


def _stroke(side: int) -> str:
    return f"series colour-{side % 4} dash-{side % 3}"


def _chart(replayed: Replayed, title: str, levels: Sequence[Level | None], *, is_fraction: bool) -> str:
    end = max(replayed.period, *(each.measures.times[-1] for each in replayed.replays)) or 1.0
    highest = max(value for level in levels if level for value in level.series) * (100 if is_fraction else 1)
    step = _round_step(highest / _TICKS)
    top = step * _TICKS / (100 if is_fraction else 1)
    shapes = [f'<path class="period" d="M{_LEFT + _WIDTH * replayed.period / end:.1f} {_TOP}v{_HEIGHT}"/>']
    for tick in range(_TICKS + 1):
        x, y = _LEFT + _WIDTH * tick / _TICKS, _TOP + _HEIGHT * (1 - tick / _TICKS)
        shapes += [
            f'<path class="rule" d="M{_LEFT} {y}h{_WIDTH}"/>',
            f'<text x="{_LEFT - 6}" y="{y + 4}" text-anchor="end">{step * tick:,}{"%" if is_fraction else ""}</text>',
            f'<text x="{x}" y="{_TOP + _HEIGHT + 18}" text-anchor="middle">{span(end * tick / _TICKS)}</text>',
        ]
    for side, (result, level) in enumerate(zip(replayed.replays, levels, strict=True)):
        if level is not None:
            points = [*zip(result.measures.times, level.series, strict=True), (end, level.series[-1])]
            path = " ".join(f"{_LEFT + _WIDTH * t / end:.1f},{_TOP + _HEIGHT * (1 - v / top):.1f}" for t, v in points)
            shapes.append(
                f'<polyline class="{_stroke(side)}" points="{path}"><title>{escape(result.name)}</title></polyline>'
            )
    return (
        f"<figure><h2>{escape(title)}</h2>"
        f'<svg viewBox="0 0 412 184" role="img" aria-label="{escape(title)} over time">{"".join(shapes)}</svg></figure>'
    )


def _round_step(least: float) -> int:
    """Return a round whole number that is at least `least`."""
    power: int = 10 ** max(math.floor(math.log10(max(least, 1))) - 1, 0)
    return next(size * power for size in (1, 2, 5, 10, 15, 20, 25, 50, 100) if size * power >= least)
