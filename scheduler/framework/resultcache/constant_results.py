"""Caches PreFilter and PreScore results that are constant for a shape.

Most plugins skip most pods (no volumes, ports or affinity). Calling them for every pod costs a fifth of a decision.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Generic, NamedTuple, TypeVar

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

    from scheduler.framework.cycle import Cycle
    from scheduler.framework.resultcache.shape_cache import ShapeCache

P = TypeVar("P")


class PluginResult(NamedTuple, Generic[P]):
    """One plugin's result: whether it skipped, its `Cycle.data` entries, and whether it is constant (`settled`)."""

    plugin: P
    name: str
    skipped: bool
    left: dict[str, Any]
    settled: bool


class Step(NamedTuple, Generic[P]):
    """A plugin to call or, if `plugin` is None, the cached results of adjacent plugins.

    `left` holds their `Cycle.data` entries. `skipped` names those that returned Skip, and `counted` the others.
    """

    plugin: P | None
    left: dict[str, Any]
    skipped: tuple[str, ...]
    counted: tuple[str, ...]

    def replay(self, cycle: Cycle, point: str) -> tuple[str, ...]:
        """Apply the cached results to a cycle, and return the names of the plugins that skip."""
        if self.left:
            cycle.data.update(self.left)
        if cycle.recorder is not None:
            for name in self.counted:
                cycle.recorder.evaluated(point, name)
        return self.skipped


def steps(asked: Iterable[PluginResult[P]]) -> list[Step[P]]:
    """Return the steps for later pods, in plugin order."""
    found: list[Step[P]] = []
    for one in asked:
        if not one.settled:
            found.append(Step(one.plugin, {}, (), ()))
            continue
        if not found or found[-1].plugin is not None:
            found.append(Step(None, {}, (), ()))
        _, left, skipped, counted = found[-1]
        if one.skipped:
            skipped += (one.name,)
        else:
            counted += (one.name,)
        found[-1] = Step(None, left | one.left, skipped, counted)
    return found


def cached_steps(cache: ShapeCache | None, cycle: Cycle, point: str) -> list[Step[Any]] | None:
    """Return an extension point's cached steps, or None if all plugins must run, as in timed cycles."""
    return None if cache is None or cycle.sampled else cache.answers.get(point)


class ResultCollector(Generic[P]):
    """Collects an extension point's results for later pods of the shape.

    It does nothing for a shape's first pod, since that may be the only one.
    """

    __slots__ = ("_before", "_cache", "_cycle", "_point", "_recorded")

    def __init__(self, cache: ShapeCache | None, cycle: Cycle, point: str) -> None:
        self._cache = cache if cache is not None and cache.seen_before(point) else None
        self._cycle = cycle
        self._point = point
        self._recorded: list[PluginResult[P]] = []
        self._before = set(cycle.data) if self._cache is not None else set()

    def add(self, plugin: P, name: str, *, skipped: bool, settled: Callable[[Cycle], bool] | None) -> None:
        """Record a result. `settled` reports whether it is constant, and is None if it cannot be."""
        if self._cache is None:
            return
        data, left = self._cycle.data, {}
        if len(data) != len(self._before):
            left = {key: value for key, value in data.items() if key not in self._before}
            self._before.update(left)
        holds = settled is not None and settled(self._cycle)
        self._recorded.append(PluginResult(plugin, name, skipped, left, holds))

    def store(self) -> None:
        """Store the steps, after all plugins have run."""
        if self._cache is not None:
            self._cache.answers[self._point] = steps(self._recorded)
