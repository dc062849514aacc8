"""Renders the result of a preemption dry run."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.explain.text.ages import age
from scheduler.explain.text.grid import Grid, Styled
from scheduler.framework.explain.wording import listed

if TYPE_CHECKING:
    from scheduler.explain.text.grid import Part
    from scheduler.explain.views import Preemption, PreemptionCandidate

_MAX_CANDIDATES: Final = 6
_MAX_VICTIMS: Final = 2


def parts(answer: Preemption, now: str) -> list[Part]:
    """Render the summary and, if there are several candidate nodes, a table that shows why the others rank lower."""
    output: list[Part] = [Styled(f"{answer.sentence}.", "green" if answer.helps else "")]
    if len(answer.candidates) > 1:
        rows = [_row(one, now) for one in answer.candidates[:_MAX_CANDIDATES]]
        output.append(Grid(("NODE", "WOULD EVICT", "PRIORITY", "PDB", "AGE", "WORSE BY"), rows, frozenset((2, 3))))
        more = answer.candidate_count - len(rows)
        output += [Styled(f"and {more} more", "dim")] if more else []
    for one in answer.candidates[:1]:
        if one.cleared_nominations:
            output.append(Styled(f"{listed(one.cleared_nominations)} would no longer be nominated to {one.node}."))
    return [
        *output,
        *(Styled(f"  ({name} was not called: it may make room as well)", "dim") for name in answer.not_asked),
    ]


def _row(candidate: PreemptionCandidate, now: str) -> tuple[str | Styled, ...]:
    victims = listed([victim.pod for victim in candidate.victims], most=_MAX_VICTIMS)
    running = age(candidate.started, now)
    worse = candidate.words or Styled("-", "green")
    return candidate.node, victims, str(candidate.highest_priority), str(candidate.pdb_violations), running, worse
