"""Scores nodes by their distance from the tasks of a sub-group."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

from scheduler.volcano.topology.tree import NO_DOMAIN

if TYPE_CHECKING:
    from collections.abc import Collection, Mapping

    from scheduler.volcano.model.task import Task
    from scheduler.volcano.nodes.fit import Rows
    from scheduler.volcano.topology.tree import Tree
    from scheduler.volcano.topology.usage import Amounts


class Anchor:
    """The location of a sub-group, and the number of its tasks in each domain of the lowest tier."""

    def __init__(self, tree: Tree, rows: Mapping[str, int], tasks: Collection[Task], location: int) -> None:
        self._tree, self._rows, self._size, self._location = tree, rows, len(tasks), location
        self._closeness: Amounts | None = None
        self._counts = np.zeros(len(tree.names) + 1)  # The last entry is that of NO_DOMAIN, and stays 0.
        for task in tasks:
            self._count(task.node)

    def add(self, node: str) -> None:
        """Account for a task that was just placed."""
        location = self._tree.join(self._location, self._count(node))
        if location != self._location:
            self._location, self._closeness = location, None

    def scores(self, rows: Rows) -> Amounts | None:
        """Return 0 to 1 for each row's closeness, plus its domain's part of the tasks if it is among several best.

        Return None before the first task is placed.
        """
        if self._location == NO_DOMAIN:
            return None
        if self._closeness is None:
            self._closeness = self._measure()
        leaves = self._tree.leaves[rows]
        scores = self._closeness[leaves]
        best = scores == scores.max()
        if np.count_nonzero(best) > 1:
            scores += self._counts[leaves] / self._size * best
        return scores

    def _count(self, node: str) -> int:
        leaf: int = self._tree.leaves.item(self._rows[node]) if node in self._rows else NO_DOMAIN
        self._counts[leaf] += leaf != NO_DOMAIN
        return leaf

    def _measure(self) -> Amounts:
        """Rate each domain by the tier of its lowest common ancestor with the location."""
        tree = self._tree
        lowest, *_, highest = (*tree.by_tier, max(tree.by_tier))
        closeness = np.zeros(len(tree.names) + 1)
        for domain in reversed(list(tree.lineage(self._location))):
            closeness[domain : tree.ends[domain]] = (highest - tree.tiers[domain]) / max(highest - lowest, 1)
        closeness[self._location] = 1
        return closeness
