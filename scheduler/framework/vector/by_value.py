"""Evaluates a rule once per distinct taint list, feature set or label value, instead of once per node."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Protocol

import numpy as np
import numpy.typing as npt

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence


class InternedColumn(Protocol):
    """A column of small integers over rows (`ids`) that stand for values (`values[id]`)."""

    @property
    def ids(self) -> npt.NDArray[np.intp]:
        """The id of each row's value."""

    @property
    def values(self) -> Sequence[Any]:
        """The value of each id."""

    @property
    def reuses(self) -> int:
        """How many times an id was given to another value."""

    def reused_since(self, reuses: int) -> list[int]:
        """Return the ids that got another value since `self.reuses` was `reuses`."""


class ByValue:
    """Caches a rule's result for each value of a column, and follows reused ids. Results must fit `dtype`."""

    __slots__ = ("_column", "_dtype", "_results", "_reuses", "_rule")

    def __init__(self, rule: Callable[[Any], Any], dtype: npt.DTypeLike = np.bool_) -> None:
        self._rule = rule
        self._dtype = dtype
        self._results: npt.NDArray[Any] = np.empty(0, dtype)
        self._column: InternedColumn | None = None
        self._reuses = 0

    def gather(self, column: InternedColumn, rows: slice | npt.NDArray[np.intp]) -> npt.NDArray[Any]:
        """Return the rule's result for each row, as a new array."""
        return self.results(column)[column.ids[rows]]

    def results(self, column: InternedColumn) -> npt.NDArray[Any]:
        """Return the rule's result for each id, read-only."""
        if column is not self._column:
            self._results = np.empty(0, self._dtype)
            self._column, self._reuses = column, column.reuses
        known, values = len(self._results), column.values
        if known < len(values):
            rule, count = self._rule, len(values) - known
            more = np.fromiter((rule(value) for value in values[known:]), self._dtype, count)
            self._results = np.concatenate([self._results, more])
        if column.reuses != self._reuses:
            for identifier in column.reused_since(self._reuses):
                self._results[identifier] = self._rule(values[identifier])
            self._reuses = column.reuses
        return self._results
