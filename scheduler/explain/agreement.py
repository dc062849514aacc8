"""Checks whether a decision agrees with that of another scheduler or profile on the same pod.

kube-scheduler breaks ties at random, so two decisions agree if the node chosen by one is among the other's top-scoring
nodes.
"""

from __future__ import annotations

import enum
from typing import TYPE_CHECKING, Final

import msgspec
import numpy as np

from scheduler.framework.runtime.scoring import detailed_scores

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.cycle.algorithm import Decision
    from scheduler.explain.record import DecisionRecord
    from scheduler.framework.runtime.profile import Profile

SAMPLING: Final = "percentageOfNodesToScore"
"""The name that is reported in place of a plugin when node sampling skipped the chosen node."""

_MAX_BEST_NODES: Final = 5
"""The maximum number of top-scoring nodes that an `Agreement` names."""


class Verdict(enum.StrEnum):
    """How a decision compares with the other scheduler's choice.

    - Same: the chosen node is among the best, or neither found a feasible node.
    - Elsewhere: the chosen node is feasible, but other nodes score higher.
    - Refused: the chosen node is infeasible, but other nodes are feasible.
    - NotLookedAt: the chosen node was not evaluated, because the search ended first or the node is unknown.
    - Unplaced: the other scheduler chose a node, but no node is feasible.
    - Placed: the other scheduler chose no node, but some are feasible.
    """

    SAME = "Same"
    ELSEWHERE = "Elsewhere"
    REFUSED = "Refused"
    NOT_LOOKED_AT = "NotLookedAt"
    UNPLACED = "Unplaced"
    PLACED = "Placed"


class Agreement(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True, rename="camel"):
    """A comparison of two decisions on one pod.

    - `chosen`: the other scheduler's node, or "".
    - `best`: names of some of the top-scoring nodes here; `ties`: their total number.
    - `lead`: the best nodes' margin over the chosen node; `points`: each plugin's part of it, negative if the plugin
      prefers the chosen node. The parts add up to `lead`.
    - `behind`: the plugins that cause the difference, most significant first; empty if there is none.
    - `reasons`: their reasons, if they rejected nodes.
    """

    verdict: Verdict
    chosen: str = ""
    best: tuple[str, ...] = ()
    ties: int = 0
    lead: int = 0
    points: Mapping[str, int] = {}
    behind: tuple[str, ...] = ()
    reasons: tuple[str, ...] = ()

    @property
    def agrees(self) -> bool:
        """Whether the two decisions agree."""
        return self.verdict is Verdict.SAME

    def __str__(self) -> str:
        """Describe the comparison in one sentence."""
        best = _format_names(self.best, self.ties)
        behind = ", ".join(self.behind)
        if self.verdict is Verdict.ELSEWHERE:
            listed = ", ".join(f"{plugin} {points:+d}" for plugin, points in self.points.items())
            return f"{best} instead of {self.chosen}, by {self.lead} point{'' if self.lead == 1 else 's'}: {listed}"
        if self.verdict is Verdict.REFUSED:
            return f"{best} instead of {self.chosen}, which {behind} rejects: {', '.join(self.reasons)}"
        if self.verdict is Verdict.NOT_LOOKED_AT:
            return f"{best} instead of {self.chosen}, which was not evaluated ({behind})"
        if self.verdict is Verdict.UNPLACED:
            return f"no node instead of {self.chosen}: {', '.join(self.reasons)}"
        if self.verdict is Verdict.PLACED:
            return f"{best} instead of no node, where {behind} rejected nodes"
        return f"{self.chosen or 'no node'} as well"


def agreement(
    decision: Decision, profile: Profile, chosen: str, *, refused_by: tuple[str, ...] = (), scores: bool = True
) -> Agreement:
    """Compare a decision that `profile` has just made with the node chosen elsewhere ("" for none).

    `refused_by` lists the plugins that rejected nodes in the other decision, if it chose none. Without `scores`, the
    difference is not split by plugin. The state must not have changed since the decision.
    """
    nodes = decision.cycle.state.nodes
    row = nodes.rows.get(chosen)
    if not len(decision.feasible):
        if not chosen:
            return Agreement(verdict=Verdict.SAME)
        behind = tuple(sorted(decision.rejections.rejecting_plugins()))
        message = decision.rejections.message()
        return Agreement(verdict=Verdict.UNPLACED, chosen=chosen, behind=behind, reasons=(message,))
    if row is not None and bool(np.any(decision.best == row)):
        return Agreement(verdict=Verdict.SAME, chosen=chosen, ties=len(decision.best))
    ties = len(decision.best)
    best = tuple(nodes.name(other) for other in decision.best[:_MAX_BEST_NODES].tolist())
    if not chosen:
        return Agreement(verdict=Verdict.PLACED, best=best, ties=ties, behind=refused_by)
    matches = np.flatnonzero(decision.feasible == row) if row is not None else np.empty(0, np.intp)
    if not len(matches):
        verdict, behind, reasons = _explain_infeasible(decision, row)
        return Agreement(verdict=verdict, chosen=chosen, best=best, ties=ties, behind=behind, reasons=reasons)
    lead, points = _lead(decision, profile, int(matches[0])) if scores else (0, {})
    behind = tuple(plugin for plugin, value in points.items() if value > 0)
    return Agreement(
        verdict=Verdict.ELSEWHERE, chosen=chosen, best=best, ties=ties, lead=lead, points=points, behind=behind
    )


def agreement_of(record: DecisionRecord, chosen: str, *, refused_by: tuple[str, ...] = ()) -> Agreement:
    """Compare a recorded decision with the node chosen elsewhere, like `agreement`."""
    if not record.feasible:
        if not chosen:
            return Agreement(verdict=Verdict.SAME)
        behind = record.unschedulable_plugins
        return Agreement(verdict=Verdict.UNPLACED, chosen=chosen, behind=behind, reasons=(record.message,))
    ties = len(record.best)
    if chosen in record.best:
        return Agreement(verdict=Verdict.SAME, chosen=chosen, ties=ties)
    best = record.best[:_MAX_BEST_NODES]
    if not chosen:
        return Agreement(verdict=Verdict.PLACED, best=best, ties=ties, behind=refused_by)
    if chosen not in record.feasible:
        refusal = record.infeasible.get(chosen)
        verdict = Verdict.NOT_LOOKED_AT if refusal is None else Verdict.REFUSED
        blamed = SAMPLING if refusal is None else refusal.plugin
        reasons = () if refusal is None else refusal.reasons
        return Agreement(verdict=verdict, chosen=chosen, best=best, ties=ties, behind=(blamed,), reasons=reasons)
    first, other = record.feasible[record.best[0]], record.feasible[chosen]
    points = _by_magnitude({plugin: value - other.plugins.get(plugin, 0) for plugin, value in first.plugins.items()})
    return Agreement(
        verdict=Verdict.ELSEWHERE,
        chosen=chosen,
        best=best,
        ties=ties,
        lead=first.total - other.total,
        points=points,
        behind=tuple(plugin for plugin, value in points.items() if value > 0),
    )


def _explain_infeasible(decision: Decision, row: int | None) -> tuple[Verdict, tuple[str, ...], tuple[str, ...]]:
    """Return the verdict, the responsible plugins and their reasons for a row that is not feasible."""
    rejections = decision.rejections
    if row is None:
        return Verdict.NOT_LOOKED_AT, (), ()
    if rejections.evaluated[row]:
        status = rejections.status_of(row)
    else:
        status = rejections.absent
    if status is None:
        return Verdict.NOT_LOOKED_AT, (SAMPLING,), ()
    return Verdict.REFUSED, tuple(status.plugin.split(",")) if status.plugin else (), tuple(sorted(status.reasons))


def _lead(decision: Decision, profile: Profile, index: int) -> tuple[int, Mapping[str, int]]:
    """Return the best node's lead over the feasible node at `index`, in total and by plugin."""
    totals = decision.totals
    assert totals is not None
    first = int(np.argmax(totals))
    scores = decision.scores or detailed_scores(profile, decision.cycle, decision.pre_score_skipped)
    points = {part.name: int(part.weighted[first]) - int(part.weighted[index]) for part in scores}
    return int(totals[first]) - int(totals[index]), _by_magnitude(points)


def _by_magnitude(points: Mapping[str, int]) -> dict[str, int]:
    """Return the nonzero points, sorted by descending absolute value."""
    differing = (part for part in points.items() if part[1])
    return dict(sorted(differing, key=lambda part: (-abs(part[1]), part[0])))


def _format_names(names: tuple[str, ...], count: int) -> str:
    more = count - len(names)
    listed = ", ".join(names)
    return f"{listed} or {more} more" if more > 0 else " or ".join(names)
