"""Renders a placement: the chosen node compared with the runner-up and any requested nodes."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.explain.comparison import contrast
from scheduler.explain.text.grid import Grid, Styled

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from scheduler.explain.text.grid import Cell, Part
    from scheduler.explain.views import Decision, NodeComparison, ScoreColumn

_LONGEST_HEADING: Final = 12
"""Longer node names are replaced by a letter so that the table fits a terminal."""
_MAX_TIED_NAMES: Final = 3


def chosen_node(decision: Decision) -> str:
    """Return the chosen node, or the best node if none is chosen yet, or "" if no node is feasible."""
    return decision.summary.node or (decision.feasible.names[0] if decision.feasible.names else "")


def comparisons(
    decision: Decision, asked: Sequence[str] = (), compare: Callable[[Decision, str], NodeComparison | None] = contrast
) -> tuple[NodeComparison, ...]:
    """Compare the chosen node with the runner-up, and with each node in `asked` that the decision includes."""
    chosen = chosen_node(decision)
    others = dict.fromkeys([_next_best(decision, chosen), *asked])
    found = (compare(decision, other) for other in others if other and other != chosen)
    return tuple(one for one in found if one is not None)


def placement(
    decision: Decision, compared: Sequence[NodeComparison], *, asked: Sequence[str] = (), bound: bool = True
) -> list[Part]:
    """Say why the chosen node is the best, and how others compare. `bound` is false while the bind waits."""
    parts: list[Part] = [Styled(sentence(decision, compared, bound=bound), "bold")]
    scored = [one for one in compared if one.other and one.rejected is None]
    if decision.feasible.totals and chosen_node(decision) in decision.feasible.names:
        parts += _table(decision, scored)
    for index, one in enumerate(compared):
        if one.rejected is not None:
            parts.append(Styled(one.sentence, "yellow"))
        elif index or not decision.feasible.totals:
            parts.append(Styled(f"{one.sentence}{_rank(decision, one.other)}"))
    parts += [Styled(note, "yellow") for note in dict.fromkeys(note for one in compared for note in one.notes)]
    known = {chosen_node(decision), *(one.other for one in compared)}
    parts += [
        Styled(_describe_missing_node(decision, name), "yellow") for name in dict.fromkeys(asked) if name not in known
    ]
    return parts


def sentence(decision: Decision, compared: Sequence[NodeComparison], *, bound: bool = True) -> str:
    """Summarize a placement: the chosen node, its lead over the runner-up, and the number of feasible nodes."""
    summary, feasible = decision.summary, decision.feasible
    chosen = chosen_node(decision)
    recorded = bool(summary.node and summary.id)  # an evaluation has no id
    prefix = f"{summary.pod} {'is on' if recorded and bound else 'would go to'} {chosen}"
    if decision.nominated_path:
        prefix += ", its nominated node"
    counts = _counts(decision)
    other = _next_best(decision, chosen)
    first = next((one for one in compared if other and one.other == other), None)
    if first is None or not feasible.totals:
        only = "the only node that fits" if len(feasible.names) == 1 else "one of the nodes that fit"
        return f"{prefix}: {only}{counts}"
    points = f"{feasible.totals[feasible.names.index(chosen)]} points"
    if first.lead:
        margin = f"{abs(first.lead)} {'more' if first.lead > 0 else 'less'} than {other}, the next best"
    else:
        margin = f"as many as {_tied_names(decision, chosen)}, chosen at random" if recorded else f"as many as {other}"
    listed = ", ".join(f"{part.plugin} {part.points:+d}" for part in first.parts)
    return f"{prefix}: {points}, {margin}{counts}" + (f": {listed}" if first.lead and listed else "")


def _next_best(decision: Decision, chosen: str) -> str:
    return next((name for name in decision.feasible.names if name != chosen), "")


def _tied_names(decision: Decision, chosen: str) -> str:
    others = [name for name in decision.ties if name != chosen]
    if not others:
        return _next_best(decision, chosen)
    if len(others) <= _MAX_TIED_NAMES:
        return " and ".join([", ".join(others[:-1]), others[-1]] if len(others) > 1 else others)
    return f"{', '.join(others[:_MAX_TIED_NAMES])} and {len(others) - _MAX_TIED_NAMES} more"


def _counts(decision: Decision) -> str:
    nodes = decision.summary.nodes
    if not nodes:
        return ""
    skipped = f", {decision.not_evaluated} not evaluated" if decision.not_evaluated else ""
    return f" ({len(decision.feasible.names)} of {nodes} node{'' if nodes == 1 else 's'} fit{skipped})"


def _rank(decision: Decision, name: str) -> str:
    names = decision.feasible.names
    return f" ({name} is number {names.index(name) + 1} of {len(names)})" if name in names else ""


def _describe_missing_node(decision: Decision, name: str) -> str:
    reason = "it was not evaluated" if decision.not_evaluated else "there was no such node"
    return f"{name} is not among the nodes that this decision knows: {reason}"


def _table(decision: Decision, others: Sequence[NodeComparison]) -> list[Part]:
    feasible = decision.feasible
    nodes = [chosen_node(decision), *(one.other for one in others)]
    indexes = [feasible.names.index(name) for name in nodes]
    letters = max(map(len, nodes)) > _LONGEST_HEADING
    headings = [chr(ord("A") + index) for index in range(len(nodes))] if letters else nodes
    words = {part.plugin: part.words for part in others[0].parts} if len(others) == 1 else {}
    columns: list[Cell] = ["PLUGIN", "WEIGHT", Styled(headings[0], "green")]
    for heading in headings[1:]:
        columns += [heading, f"{headings[0]}-{heading}"]
    numbers = frozenset(range(1, len(columns)))
    nonzero = [column for column in feasible.columns if any(column.weighted[index] for index in indexes)]
    rows = [[*_row(column, indexes), *_cause_cell(words, column.plugin)] for column in nonzero]
    rows.append([*_totals([feasible.totals[index] for index in indexes]), *_cause_cell(words, "")])
    columns += ["CAUSE"] if any(words.values()) else []
    parts: list[Part] = []
    if letters:
        parts += [Styled(f"{letter} = {name}") for letter, name in zip(headings, nodes, strict=True)]
    parts.append(Grid(columns, rows, numbers))
    zero_plugins = [
        column.plugin for column in feasible.columns if not any(column.weighted[index] for index in indexes)
    ]
    zero_plugins += decision.skipped_scores
    if zero_plugins:
        parts.append(Styled(f"0 for {'it' if len(nodes) == 1 else 'all of these'}: {', '.join(zero_plugins)}", "dim"))
    return parts


def _cause_cell(words: dict[str, str], plugin: str) -> list[Cell]:
    return [words.get(plugin, "")] if any(words.values()) else []


def _totals(totals: Sequence[int]) -> list[Cell]:
    cells: list[Cell] = [Styled("total", "bold"), "", Styled(str(totals[0]), "bold green")]
    for total in totals[1:]:
        cells += [Styled(str(total), "bold"), _difference(totals[0] - total)]
    return cells


def _row(column: ScoreColumn, indexes: Sequence[int]) -> list[Cell]:
    first = column.weighted[indexes[0]]
    cells: list[Cell] = [column.plugin, f"x{column.weight}", Styled(str(first), "green")]
    for index in indexes[1:]:
        cells += [str(column.weighted[index]), _difference(first - column.weighted[index])]
    return cells


def _difference(points: int) -> Styled:
    return Styled(f"{points:+d}" if points else "0", "green" if points > 0 else "red" if points < 0 else "dim")
