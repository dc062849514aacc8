"""A profile's cached filter codes and raw scores, by shape and node row."""

from __future__ import annotations

from collections import OrderedDict
from functools import partial
from typing import TYPE_CHECKING, Any, Final, TypeVar
from weakref import WeakValueDictionary

import numpy as np
import numpy.typing as npt

from scheduler.cache.shapes import PinnedShape, PodBody, PodShape, SinglePodShape
from scheduler.framework.plugin_metrics import FILTER, PRE_FILTER, PRE_SCORE, SCORE
from scheduler.framework.resultcache.footprint import Footprint, Vector, vectors_in
from scheduler.framework.resultcache.row_cache import RowCache
from scheduler.framework.resultcache.score_sum import ScoreSum

if TYPE_CHECKING:
    from collections.abc import Callable, Hashable, Iterator

    from scheduler.framework.cycle import Cycle
    from scheduler.framework.interface import FilterPlugin, ScorePlugin

Int64s = npt.NDArray[np.int64]
T = TypeVar("T")

MAX_BYTES: Final = 24 << 20
"""The default memory limit of a profile's `ShapeCaches`."""


class Shared:
    """Objects that several shapes share, held by weak reference."""

    __slots__ = ("_found",)

    def __init__(self) -> None:
        self._found: WeakValueDictionary[Hashable, Any] = WeakValueDictionary()

    def get(self, key: Hashable, make: Callable[[], T]) -> T:
        """Return the object for a key, and create it if needed."""
        found: T | None = self._found.get(key)
        if found is None:
            found = self._found[key] = make()
        return found


class ShapeCache:
    """The row caches of one shape. Some are `shared` with other shapes.

    `memo` holds other values that are valid for this profile and shape. `answers` holds constant results by extension
    point; pinned shapes of one template share it.
    """

    __slots__ = ("_filters", "_scores", "_sum", "answers", "memo", "shared", "users")

    def __init__(self, shared: Shared | None = None, answers: dict[str, Any] | None = None) -> None:
        self.users = 0
        """The number of shapes that use this cache, maintained by `ShapeCaches`."""
        self.shared = shared or Shared()
        self.answers: dict[str, Any] = {} if answers is None else answers
        self._filters: dict[str, RowCache] = {}
        self._scores: dict[str, RowCache] = {}
        self._sum: ScoreSum | None = None
        self.memo: dict[Any, Any] = {}

    def verdicts(self, plugin: FilterPlugin, cycle: Cycle) -> npt.NDArray[Any] | None:
        """Return a filter's codes for all rows, or None if the pod fits everywhere."""
        cache = self._filters.get(plugin.name)
        if cache is None:
            cache = self._filters[plugin.name] = self._rows(plugin, FILTER, plugin.filter_key(cycle))
        table, epoch = cycle.state.nodes, plugin.epoch(cycle)
        if cache.is_current(table, epoch):
            return cache.vector
        return cache.refresh(table, partial(plugin.filter, cycle), epoch, partial(plugin.code_at, cycle))

    def filter_cache(self, name: str) -> RowCache | None:
        """Return a filter's cache, or None if it has none yet."""
        return self._filters.get(name)

    def score_cache(self, name: str) -> RowCache | None:
        """Return a score plugin's cache, or None if it has none yet."""
        return self._scores.get(name)

    def seen_before(self, point: str) -> bool:
        """Mark an extension point as seen for this shape, and return whether it already was."""
        if point in self.answers:
            return True
        self.answers[point] = None
        return False

    def close(self) -> None:
        """Release the row caches. Recorded versions copy the vectors that lose their last user."""
        for cache in (*self._filters.values(), *self._scores.values()):
            cache.users -= 1
            if not cache.users:
                cache.before_change()
        self.memo.clear()  # a plan refers back to this cache, which would keep the vectors until garbage collection

    def vectors(self) -> Iterator[Vector]:
        """Yield the vectors that this cache keeps alive."""
        for cache in (*self._filters.values(), *self._scores.values()):
            if cache.vector is not None:
                yield cache.vector
        yield from vectors_in((self._sum, *self.memo.values()))

    def raw_scores(self, plugin: ScorePlugin, cycle: Cycle) -> Int64s:
        """Raw scores over all rows; read only."""
        return _scores(self._refreshed(plugin, cycle))

    def scores_version(self, plugin: ScorePlugin, cycle: Cycle) -> int:
        """Return a number that increases when any raw score changes."""
        return self._refreshed(plugin, cycle).version

    def static_total(self, plugins: list[tuple[ScorePlugin, int]], cycle: Cycle) -> Int64s | None:
        """The weighted sum over all rows of plugins whose raw scores are final; read only. None for no plugins."""
        if not plugins:
            return None
        caches = [self._refreshed(plugin, cycle) for plugin, _ in plugins]
        return self.sum_of(plugins, caches).total(cycle.nodes.size)

    def sum_of(self, plugins: list[tuple[ScorePlugin, int]], caches: list[RowCache]) -> ScoreSum:
        """Return the sum behind `static_total`. `plugins` must not be empty."""
        key = ScoreSum, tuple(plugins), tuple(map(id, caches))
        self._sum = self.shared.get(key, lambda: ScoreSum(plugins, caches))  # `shared` holds only a weak reference
        return self._sum

    def _rows(self, plugin: FilterPlugin | ScorePlugin, point: str, key: Hashable) -> RowCache:
        rows = (
            RowCache(plugin.depends)
            if key is None
            else self.shared.get((plugin, point, key), lambda: RowCache(plugin.depends))
        )
        rows.users += 1
        return rows

    def _refreshed(self, plugin: ScorePlugin, cycle: Cycle) -> RowCache:
        cache = self._scores.get(plugin.name)
        if cache is None:
            cache = self._scores[plugin.name] = self._rows(plugin, SCORE, plugin.score_key(cycle))
        table, epoch = cycle.state.nodes, plugin.epoch(cycle)
        if not cache.is_current(table, epoch):
            cache.refresh(table, partial(plugin.score, cycle), epoch, partial(plugin.score_at, cycle))
        return cache


def _scores(cache: RowCache) -> Int64s:
    assert cache.vector is not None
    return cache.vector


class ShapeCaches:
    """An LRU cache of `ShapeCache` objects, for at most `limit` shapes with `max_bytes` of vectors.

    Shapes are measured a few at a time, so the newest may exceed `max_bytes`. A few always stay, whatever their size.

    Shapes that differ only in labels share one, unless a plugin `sees_labels`. With `by_content`, for cached
    out-of-tree plugins, only pods with equal `content_key` do. `memo` holds values that are valid for the whole
    profile.
    """

    __slots__ = (
        *("_by_body", "_by_content", "_by_shape", "_footprint", "_limit", "_lookups", "_max_bytes", "_pinned"),
        *("_sees_labels", "_shared", "_used", "is_repeated", "memo"),
    )

    def __init__(
        self, limit: int, *, sees_labels: bool = True, by_content: bool = False, max_bytes: int = MAX_BYTES
    ) -> None:
        self._limit = limit
        self._max_bytes = max_bytes
        self._footprint: Footprint[PodShape | ShapeCache] = Footprint()
        self._used: dict[PodShape, ShapeCache] = {}
        """The shapes that were looked up since they were last measured."""
        self._lookups = 0
        self._sees_labels = sees_labels or by_content
        self._by_content: WeakValueDictionary[bytes, PodShape] | None = WeakValueDictionary() if by_content else None
        """The shape whose cache serves all pods with the same `content_key`."""
        self._shared = Shared()
        self.memo: dict[Any, Any] = {}
        self.is_repeated: Callable[[PodShape], bool] = lambda _shape: False
        """Whether more pods of a shape are known to follow, so that the results of its first pod are worth keeping."""
        self._by_shape: _Latest = OrderedDict()
        self._by_body: dict[PodBody, ShapeCache] = {}
        self._pinned: _Latest = OrderedDict()
        """Pinned shapes have their own LRU: most are used once and must not evict the others."""

    def close(self) -> None:
        """Close all caches."""
        for latest in (self._by_shape, self._pinned):
            while latest:
                self._drop(latest)

    def of(self, shape: PodShape) -> ShapeCache:
        """Return a shape's cache, which is empty if it is new or was evicted."""
        cache = self._by_shape.get(shape)
        if cache is not None:
            self._by_shape.move_to_end(shape)
            self._lookups += 1
            if self._lookups > _LOOKUPS_PER_TRIM:  # vectors also grow when nodes are added
                self._trim()
            self._used[shape] = cache
            return cache
        if isinstance(shape, PinnedShape):
            return self._of_pinned(shape)
        if isinstance(shape, SinglePodShape):
            owners = self._by_content
            owner = shape.shared if owners is None else owners.setdefault(shape.content_key(), shape)
            if owner is not shape:
                return self.of(owner)
        if len(self._used) >= _SHAPES_PER_TRIM:
            self._trim()
        cache = None if self._sees_labels else self._by_body.get(shape.body)
        if cache is None:
            cache = ShapeCache(
                self._shared, dict.fromkeys((PRE_FILTER, PRE_SCORE)) if self.is_repeated(shape) else None
            )
            if not self._sees_labels:
                self._by_body[shape.body] = cache
        self._used[shape] = cache
        return self._add(self._by_shape, self._limit, shape, cache)

    def _trim(self) -> None:
        """Measure the shapes that were used, and evict the oldest until the rest fit."""
        for shape in self._used:
            self._footprint.set(shape, list(vectors_in(shape.shared_memo.values())))
        for cache in set(self._used.values()):
            self._footprint.set(cache, list(cache.vectors()))
        self._used, self._lookups = {}, 0
        while self._footprint.bytes > self._max_bytes and len(self._by_shape) > _FEWEST:
            self._drop(self._by_shape)

    def _of_pinned(self, shape: PinnedShape) -> ShapeCache:
        cache = self._pinned.get(shape)
        if cache is None:
            results = self.of(shape.template).memo.setdefault(_PINNED, {})
            cache = self._add(self._pinned, _MOST_PINNED, shape, ShapeCache(self._shared, results))
        return cache

    def _add(self, latest: _Latest, limit: int, shape: PodShape, cache: ShapeCache) -> ShapeCache:
        latest[shape] = cache
        cache.users += 1
        if len(latest) > limit:
            self._drop(latest)
        return cache

    def _drop(self, latest: _Latest) -> None:
        """Evict the least recently used shape."""
        shape, cache = latest.popitem(last=False)
        self._used.pop(shape, None)
        self._footprint.remove(shape)
        shape.shared_memo.clear()
        cache.users -= 1
        if not cache.users:
            if self._by_body.get(shape.body) is cache:
                del self._by_body[shape.body]
            self._footprint.remove(cache)
            cache.close()


_Latest = OrderedDict[PodShape, ShapeCache]

_FEWEST: Final = 4
_SHAPES_PER_TRIM: Final = 8
_LOOKUPS_PER_TRIM: Final = 4096
_MOST_PINNED: Final = 8
_PINNED: Final = "pinned"
