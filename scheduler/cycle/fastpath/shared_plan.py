"""The per-row part of the fast path, shared by all shapes with the same filter and score vectors.

Two templates often differ only in labels, which few plugins read. They then share their cached vectors, and with them
the feasible nodes, the score sums and the top-scoring nodes.
"""

from __future__ import annotations

import time
from collections import deque
from functools import partial
from operator import is_
from typing import TYPE_CHECKING, Any, Final, NamedTuple

import numpy as np
import numpy.typing as npt

from scheduler.cycle.fastpath.nominated import NominatedNodes
from scheduler.cycle.fastpath.top_scores import TopNodes
from scheduler.framework.interface import FilterPlugin, ScorePlugin
from scheduler.framework.resultcache.footprint import Vector, vectors_in
from scheduler.framework.runtime.filtering import Selection, selection_of
from scheduler.framework.runtime.scoring import add_scores, cached_total, normalized_total

if TYPE_CHECKING:
    from collections.abc import Callable, Hashable, Iterator

    from scheduler.cache.nodes import NodeView
    from scheduler.cycle.decision import TopScores
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.diagnosis import Codes, Rejections
    from scheduler.framework.resultcache.row_cache import RowCache
    from scheduler.framework.resultcache.shape_cache import ShapeCache
    from scheduler.framework.runtime.profile import Profile
    from scheduler.framework.runtime.scoring import Plan

Int64s = npt.NDArray[np.int64]

_CONSTANT: Final = (FilterPlugin.epoch, ScorePlugin.epoch)
"""The default `epoch` methods, whose value never changes."""


_RECENT_SELECTIONS: Final = 4


class _CachedPlugin(NamedTuple):
    """A plugin with its row cache. `compute` evaluates many rows, and `compute_at` evaluates one."""

    plugin: FilterPlugin | ScorePlugin
    cache: RowCache
    compute: Callable[[Cycle, NodeView], npt.NDArray[Any] | None]
    compute_at: Callable[[Cycle, int], int | None]

    def refresh(self, cycle: Cycle, epoch: Hashable, spent: dict[str, float]) -> None:
        """Bring the cache up to date."""
        start = time.perf_counter() if cycle.sampled else 0.0
        self.cache.refresh(cycle.state.nodes, partial(self.compute, cycle), epoch, partial(self.compute_at, cycle))
        if cycle.sampled:
            self.add_time(time.perf_counter() - start, spent)

    def add_time(self, seconds: float, spent: dict[str, float]) -> None:
        """Add `seconds` to the plugin's entry in `spent`."""
        name = self.plugin.name
        spent[name] = spent.get(name, 0.0) + seconds


class _CacheGroup:
    """Row caches that are refreshed together, with one read of the change log."""

    __slots__ = ("_by_mask", "_position", "_variable_epoch", "caches")

    def __init__(self, parts: list[_CachedPlugin], cycle: Cycle) -> None:
        self.caches = [part.cache for part in parts]
        by_mask: dict[int, list[_CachedPlugin]] = {}
        for part in parts:
            by_mask.setdefault(part.cache.mask, []).append(part)
        self._by_mask = list(by_mask.items())
        self._variable_epoch = [
            part
            for part in parts
            if getattr(part.plugin.epoch, "__func__", None) not in _CONSTANT
            and not part.plugin.epoch_is_constant(cycle)
        ]
        self._position = -1

    def catch_up(self, cycle: Cycle, spent: dict[str, float]) -> list[int]:
        """Refresh all caches and return their versions. In a timed cycle, add each plugin's seconds to `spent`."""
        for part in self._variable_epoch:
            epoch = part.plugin.epoch(cycle)
            if epoch != part.cache.epoch:
                part.refresh(cycle, epoch, spent)
        log = cycle.state.nodes.log
        end = log.end
        if end != self._position:
            kinds = log.kinds(self._position)
            for mask, parts in self._by_mask:
                if kinds & mask:
                    self._follow(mask, parts, cycle, spent)
                else:
                    for part in parts:
                        part.cache.position = end
            self._position = end
        return [cache.version for cache in self.caches]

    def _follow(self, mask: int, parts: list[_CachedPlugin], cycle: Cycle, spent: dict[str, float]) -> None:
        """Refresh the caches that depend on the changes in `mask`."""
        table = cycle.state.nodes
        end = table.log.end
        row = table.log.only_row(self._position, mask)  # the usual case after placing one pod
        changed = table.changed(self._position, mask) if row is None else None
        for part in parts:
            cache = part.cache
            if cache.position == end:  # already refreshed for a pod of another shape
                continue
            start = time.perf_counter() if cycle.sampled else 0.0
            if row is not None:
                done = cache.follow(row, part.compute_at(cycle, row), end)
            elif changed is not None and cache.can_take(changed, self._position):
                cache.take(changed, part.compute(cycle, changed), end)
                done = True
            else:
                done = False
            if not done:
                part.refresh(cycle, cache.epoch, spent)
            elif cycle.sampled:
                part.add_time(time.perf_counter() - start, spent)


class SharedPlan:
    """The per-row part of a `FastPlan`. `parts` pairs each filter with its row cache, or None if it has none."""

    __slots__ = (
        "__weakref__",
        "_filter_rows",
        "_final_count",
        "_recent",
        "_score_rows",
        "_sum",
        "_top_nodes",
        "_versions",
        "nominated",
        "parts",
        "plan",
    )

    def __init__(self, cycle: Cycle, cache: ShapeCache, filters: list[FilterPlugin], plan: Plan) -> None:
        self.parts = _parts(cache, filters)
        self.plan = plan
        self.nominated = NominatedNodes(filters)
        self._filter_rows = _CacheGroup(
            [
                _CachedPlugin(plugin, rows, plugin.filter, plugin.code_at)
                for plugin, rows in self.parts
                if rows is not None
            ],
            cycle,
        )
        self._score_rows = _CacheGroup(
            [_CachedPlugin(plugin, rows, plugin.score, plugin.score_at) for plugin, rows in _scored(cache, plan)], cycle
        )
        self._final_count = len(plan.final)
        self._sum = cache.sum_of(plan.final, self._score_rows.caches[: self._final_count]) if plan.final else None
        self._top_nodes = TopNodes(self._sum) if self._sum is not None else None
        self._versions: list[int] = []
        self._recent: deque[tuple[list[Codes | None], Selection]] = deque(maxlen=_RECENT_SELECTIONS)

    @classmethod
    def of(cls, cycle: Cycle, cache: ShapeCache, filters: list[FilterPlugin], plan: Plan) -> SharedPlan:
        """Return the plan for a shape that was just decided. Shapes with the same row caches get the same instance."""
        rows = [rows for _, rows in (*_parts(cache, filters), *_scored(cache, plan))]
        key = cls, tuple(filters), plan, tuple(map(id, rows))
        return cache.shared.get(key, lambda: cls(cycle, cache, filters, plan))

    def select(self, cycle: Cycle, cache: ShapeCache, rejections: Rejections, spent: dict[str, float]) -> Selection:
        """Return the feasible nodes. In a timed cycle, add each plugin's seconds to `spent`.

        A recent selection is reused if no row cache changed and the per-cycle filters return the same read-only arrays.
        """
        del cache  # part of the released signature
        versions = self._filter_rows.catch_up(cycle, spent)
        versions.append(cycle.state.nodes.version)
        results: list[Codes | None] = []
        for plugin, rows in self.parts:
            start = time.perf_counter() if cycle.sampled else 0.0
            codes = plugin.filter(cycle, cycle.nodes) if rows is None else rows.vector
            if rows is None:
                results.append(codes)
                if cycle.sampled:
                    spent[plugin.name] = time.perf_counter() - start
            if codes is not None:
                rejections.verdicts.append((plugin, codes))
        if versions != self._versions:
            self._versions = versions
            self._recent.clear()
        for recent, cached in self._recent:
            if all(map(is_, recent, results)):
                return cached
        found = selection_of(cycle.filters, rejections, [])
        if all(codes is None or not codes.flags.writeable for codes in results):
            self._recent.append((results, found))
        return found

    def score(
        self, profile: Profile, cycle: Cycle, selection: Selection, view: NodeView, spent: dict[str, float]
    ) -> TopScores | Int64s:
        """Return the feasible nodes' totals, or `TopScores` if the top nodes are cached. Raises PluginError."""
        plan = self.plan
        versions = self._score_rows.catch_up(cycle, spent)
        static = None if self._sum is None else self._sum.total(cycle.nodes.size)
        normalized = normalized_total(plan, profile, cycle, view, versions[self._final_count :])
        if self._top_nodes is not None and not plan.others and not isinstance(normalized, np.ndarray):
            assert static is not None
            return self._top_nodes.top_scores(selection, static, normalized or 0, view)
        return add_scores(plan.others, profile, cycle, view, cached_total(static, normalized, view))

    def vectors(self) -> Iterator[Vector]:
        """Yield the vectors other than the row caches and their sum, for `Footprint`."""
        for results, selection in self._recent:
            yield selection.feasible
            yield from (codes for codes in results if codes is not None)
        yield from vectors_in((self._top_nodes, self.nominated))


def _parts(cache: ShapeCache, filters: list[FilterPlugin]) -> list[tuple[FilterPlugin, RowCache | None]]:
    return [(plugin, None if plugin.per_cycle else cache.filter_cache(plugin.name)) for plugin in filters]


def _scored(cache: ShapeCache, plan: Plan) -> list[tuple[ScorePlugin, RowCache]]:
    found = [(plugin, cache.score_cache(plugin.name)) for plugin, _ in (*plan.final, *plan.by_row)]
    return [(plugin, rows) for plugin, rows in found if rows is not None]
