"""Sums the plugins' node scores and selects the best nodes."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import numpy as np
import numpy.typing as npt

if TYPE_CHECKING:
    from collections.abc import Mapping
    from random import Random

    from scheduler.volcano.nodes.fit import Rows

Scores = npt.NDArray[Any]
"""An int64 or float64 score for each candidate node."""


class Ranking:
    """Candidate rows with their `scores` by plugin. The `totals` are floats and are never rounded."""

    __slots__ = ("rows", "scores", "totals")

    def __init__(self, rows: Rows, scores: Mapping[str, Scores]) -> None:
        self.rows = rows
        self.scores = scores
        self.totals = np.zeros(len(rows))
        for part in scores.values():
            self.totals += part

    def replace(self, row: int, old: Mapping[str, float], new: Mapping[str, float]) -> None:
        """Replace a part of each plugin's score for one row. This modifies the arrays in `scores`."""
        position, total = self.rows.searchsorted(row), 0.0
        for name, part in self.scores.items():
            score = part[position] = part.item(position) - old.get(name, 0) + new.get(name, 0)
            total += score
        self.totals[position] = total

    def best(self, rng: Random) -> int:
        """Return a row with the highest total, at random among equals."""
        totals = self.totals
        ties = (totals == totals[totals.argmax()]).nonzero()[0]
        return int(self.rows[ties[rng.randrange(len(ties))]])

    def ordered(self) -> Rows:
        """Return the rows from the highest total to the lowest."""
        return self.rows[np.argsort(-self.totals, kind="stable")]

    def top(self, chosen: int, n: int = 3) -> list[tuple[int, dict[str, float]]]:
        """Return up to `n` rows with each plugin's score: the chosen row, then the best of the others."""
        remaining = self.totals.copy()
        positions = [int(self.rows.searchsorted(chosen))]
        for _ in range(min(n, len(remaining)) - 1):
            remaining[positions[-1]] = -np.inf
            positions.append(int(remaining.argmax()))
        return [
            (self.rows.item(position), {name: float(part.item(position)) for name, part in self.scores.items()})
            for position in positions
        ]
