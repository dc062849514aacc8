"""Converts a fresh or recorded decision to its API view."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import msgspec
import numpy as np
import numpy.typing as npt
from msgspec.structs import replace

from scheduler.explain.record import post_filter_record
from scheduler.explain.views import Decision, Feasible, Rejected, ScoreColumn, Step, Summary

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.cycle import algorithm
    from scheduler.cycle.outcome import Failure
    from scheduler.framework.diagnosis import Rejections
    from scheduler.framework.runtime.pre_filter import PreFilterOutcome
    from scheduler.framework.runtime.scoring import PluginScores
    from scheduler.framework.status import Status

Rows = npt.NDArray[np.intp]
Names = npt.NDArray[np.object_]
"""Node names by row; None for an unused row."""

SCHEDULED: Final = "Scheduled"
UNSCHEDULABLE: Final = "Unschedulable"
ERROR: Final = "Error"
GATED: Final = "Gated"


class LeftOut(msgspec.Struct, frozen=True):
    """The nodes that PreFilter excluded, with the plugins responsible and their status.

    `refused` is true if PreFilter rejected the pod, which excludes all nodes.
    """

    plugin: str
    status: Status
    rows: Rows
    refused: bool


class Picture(msgspec.Struct, frozen=True, kw_only=True):
    """The per-node results of a fresh or recorded decision, as arrays.

    - `names`: object[N] over rows. `feasible`: the feasible rows; `totals` (int64) and `scores` follow their order.
      `totals` is None if scoring was skipped. `best`: the rows with the highest total.
    - `groups`: (status, rows) for each distinct rejection.
    - `not_evaluated`: the number of nodes that were not evaluated.
    """

    names: Names
    feasible: Rows
    totals: npt.NDArray[np.int64] | None = None
    best: Rows
    scores: Sequence[PluginScores] = ()
    groups: Sequence[tuple[Status, Rows]] = ()
    left_out: LeftOut | None = None
    not_evaluated: int = 0


def result_of(failure: Failure | None) -> str:
    """Return an attempt's result: Scheduled, Unschedulable or Error."""
    if failure is None:
        return SCHEDULED
    return UNSCHEDULABLE if failure.rejected else ERROR


def of_decision(
    decision: algorithm.Decision | None,
    failure: Failure | None,
    summary: Summary,
    *,
    steps: Sequence[Step] = (),
) -> Decision:
    """Return the view of a decision just made with details. The state must not have changed since.

    `decision` is None, or not begun, if the attempt ended before evaluating nodes. `summary` supplies everything except
    the node counts and the information in `failure`.
    """
    summary = replace(
        summary,
        result=result_of(failure),
        message=failure.message if failure is not None else summary.message,
        nominated_node=(failure.nominated_node or "") if failure is not None else summary.nominated_node,
    )
    if decision is None or not decision.begun:
        return Decision(summary=summary, steps=tuple(steps))
    summary = replace(
        summary,
        nodes=len(decision.cycle.state.nodes),
        evaluated=decision.evaluated,
        feasible=len(decision.feasible),
    )
    timed = [Step(point=point, code=str(code), seconds=seconds) for point, code, seconds in decision.timings]
    return replace(
        of_picture(picture(decision), summary),
        nominated_path=decision.nominated,
        skipped_filters=tuple(sorted(decision.pre_filter.skipped)),
        skipped_scores=tuple(sorted(decision.pre_score_skipped)),
        post_filter=post_filter_record(decision.cycle.post_filter),
        steps=(*timed, *steps),
    )


def of_picture(picture: Picture, summary: Summary) -> Decision:
    """Return the view of a decision, with its per-node results filled in from `picture`."""
    return Decision(
        summary=summary,
        feasible=_feasible(picture, summary.node),
        rejected=tuple(_rejected(picture)),
        not_evaluated=picture.not_evaluated,
        ties=tuple(sorted(picture.names[picture.best].tolist())),
    )


def picture(decision: algorithm.Decision) -> Picture:
    """Return the per-node results of a live decision."""
    nodes, rejections = decision.cycle.state.nodes, decision.rejections
    assert nodes.names.vector is not None
    names = nodes.names.vector[: nodes.size].copy()
    left_out = None if decision.nominated else left_out_by(rejections, decision.pre_filter, names)
    return Picture(
        names=names,
        feasible=decision.feasible,
        totals=decision.totals,
        best=decision.best,
        scores=decision.scores,
        groups=list(rejections.groups()),
        left_out=left_out,
        not_evaluated=not_evaluated(rejections, left_out),
    )


def left_out_by(rejections: Rejections, outcome: PreFilterOutcome, names: Names) -> LeftOut | None:
    """Return the nodes that PreFilter excluded, or None if it did not restrict the nodes.

    The pod's nominated node is evaluated even if PreFilter excludes it, but it still counts as excluded.
    """
    absent = rejections.absent
    if absent is None:
        return None
    if outcome.status is not None:
        return LeftOut(absent.plugin, absent, np.flatnonzero(rejections.live & ~rejections.evaluated), refused=True)
    wanted = outcome.names or frozenset()
    mask = rejections.live.copy()
    mask[[row for row, name in enumerate(names.tolist()) if name in wanted]] = False
    return LeftOut(absent.plugin, absent, np.flatnonzero(mask), refused=False)


def not_evaluated(rejections: Rejections, left_out: LeftOut | None) -> int:
    """Return the number of nodes that were neither evaluated nor excluded."""
    seen = rejections.evaluated & rejections.live
    if left_out is not None:
        seen[left_out.rows] = True
    return int(np.count_nonzero(rejections.live)) - int(np.count_nonzero(seen))


def _feasible(picture: Picture, chosen: str) -> Feasible:
    names = picture.names[picture.feasible].tolist()
    totals = [0] * len(names) if picture.totals is None else picture.totals.tolist()
    order = sorted(range(len(names)), key=lambda index: (-totals[index], names[index] != chosen, names[index]))
    indexes = np.array(order, np.intp)

    def in_order(values: npt.NDArray[Any]) -> tuple[int, ...]:
        return tuple(values[indexes].tolist())

    return Feasible(
        names=tuple(names[index] for index in order),
        totals=() if picture.totals is None else in_order(picture.totals),
        columns=tuple(
            ScoreColumn(
                plugin=scores.name,
                weight=scores.weight,
                raw=in_order(scores.raw),
                normalized=in_order(scores.normalized),
                weighted=in_order(scores.weighted),
            )
            for scores in picture.scores
        ),
    )


def _rejected(picture: Picture) -> list[Rejected]:
    """Return the rejected nodes grouped by plugin and status, largest group first."""
    found: dict[tuple[str, Status, bool], list[str]] = {}
    for status, rows in picture.groups:
        found.setdefault((status.plugin, status, False), []).extend(picture.names[rows].tolist())
    left = picture.left_out
    if left is not None and len(left.rows):
        names = picture.names[left.rows].tolist()
        if not left.refused:
            # The nominated node was evaluated separately; do not list it twice.
            excluded = set(names)
            for key, others in found.items():
                found[key] = [name for name in others if name not in excluded]
        found.setdefault((left.plugin, left.status, not left.refused), []).extend(names)
    groups = [
        Rejected(
            plugin=plugin,
            code=str(status.code),
            reasons=tuple(sorted(status.reasons)),
            nodes=tuple(sorted(names)),
            left_out=left_out,
        )
        for (plugin, status, left_out), names in found.items()
        if names
    ]
    return sorted(groups, key=lambda group: (-len(group.nodes), group.plugin, group.reasons))
