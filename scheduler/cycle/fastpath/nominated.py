"""Corrects a cached selection for the nodes that have nominated pods."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from scheduler.framework.runtime.batch_filter import by_amounts_only, nominated_pods_of
from scheduler.framework.runtime.filtering import apply_nominations, selection_of

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.cache.changes import ChangeLog
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.diagnosis import Codes, Rejections
    from scheduler.framework.interface import FilterPlugin
    from scheduler.framework.resultcache.footprint import Vector
    from scheduler.framework.runtime.filtering import Selection


class _Result(NamedTuple):
    """The `verdicts` and `selection` that follow from `base` and the nominations in `key`, which are on `rows`."""

    base: Selection
    key: tuple[object, ...]
    rows: frozenset[int]
    verdicts: list[tuple[FilterPlugin, Codes]]
    selection: Selection


class NominatedNodes:
    """Refilters the nominated nodes, with the code of the full path.

    If pods affect the filters only through their requests, the result is reused until one of those nodes, a nomination
    or a filter result changes.
    """

    __slots__ = ("_cacheable", "_last", "_position")

    def __init__(self, filters: list[FilterPlugin]) -> None:
        self._cacheable = by_amounts_only(filters)
        self._last: _Result | None = None
        self._position = 0

    def select(self, cycle: Cycle, rejections: Rejections, base: Selection) -> Selection:
        """Update `rejections`, and return the nodes of `base` on which the pod also fits with the nominated pods."""
        if not self._cacheable:
            return _refiltered(cycle, rejections, base)
        state, last = cycle.state, self._last
        nominations, log = state.nominations, state.nodes.log
        key = nominations.version, cycle.pod.priority, nominations.exempt(cycle.pod, state.pods)
        if last is not None and last.base is base and last.key == key and self._unchanged(log, last.rows):
            rejections.verdicts = list(last.verdicts)
        else:
            selection = _refiltered(cycle, rejections, base)
            rows = frozenset(nominated_pods_of(cycle).rows.tolist())
            last = self._last = _Result(base, key, rows, list(rejections.verdicts), selection)
        self._position = log.end
        return last.selection

    def vectors(self) -> Iterator[Vector]:
        """Yield the vectors, for `Footprint`."""
        if self._last is not None:
            yield from (self._last.base.feasible, self._last.selection.feasible)
            yield from (codes for _, codes in self._last.verdicts)

    def _unchanged(self, log: ChangeLog, rows: frozenset[int]) -> bool:
        entries = log.entries(self._position)
        return entries is not None and rows.isdisjoint(entries[0])


def _refiltered(cycle: Cycle, rejections: Rejections, base: Selection) -> Selection:
    verdicts = rejections.verdicts
    apply_nominations(cycle, cycle.filters, rejections)
    if rejections.verdicts is verdicts and not rejections.overrides:
        return base
    return selection_of(cycle.filters, rejections, [])
