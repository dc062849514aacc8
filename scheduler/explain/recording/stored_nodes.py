"""The stored per-node results of a decision (see `capture`), and their exact restoration.

Vectors that the cycle caches are referenced as `Version`s, and per-cycle vectors are packed. Derived data (feasible
nodes, normalized scores, totals, messages) is computed on request.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, TypeAlias

import msgspec
import numpy as np
import numpy.typing as npt

from scheduler.explain.decision_view import Picture, left_out_by, not_evaluated
from scheduler.framework.diagnosis import Rejections
from scheduler.framework.runtime.filtering import feasible_mask
from scheduler.framework.runtime.scoring import PluginScores

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from scheduler.cache.versions import Version
    from scheduler.explain.recording.packing import Packed
    from scheduler.framework.interface import FilterPlugin, ScorePlugin, Scores
    from scheduler.framework.resultcache.row_cache import RowCache
    from scheduler.framework.runtime.pre_filter import PreFilterOutcome
    from scheduler.framework.status import Status

    Vector = npt.NDArray[Any]
    Source = Version | Packed
    Normalizer = Callable[[Scores], Scores] | None

StoredVerdicts: TypeAlias = "tuple[str, Mapping[int, Status], Source]"
"""A filter plugin's name, the status for each of its codes, and its code for each row."""

MadeScores: TypeAlias = "tuple[str, int, Packed, Normalizer, Packed | None]"
"""Scores computed for one cycle: plugin, weight, raw scores of the feasible nodes, normalizer, and the weighted scores
if no normalizer is available.
"""


class ScorePlan(msgspec.Struct, frozen=True):
    """The scores of a shape that are cached by row, as (plugin, weight, normalizer) with their caches.

    `loose` scores are stored for each cycle although their raw values are cached, because they cannot be normalized
    later. `order` gives the position of every plugin.
    """

    order: tuple[str, ...]
    kept: tuple[tuple[str, int, Normalizer], ...]
    rows: tuple[RowCache, ...]
    loose: tuple[tuple[ScorePlugin, int], ...]


class _StoredFilter:
    """Replaces a filter plugin after its cycle has ended, returning the statuses that were stored."""

    def __init__(self, name: str, statuses: Mapping[int, Status]) -> None:
        self.name = name
        self._statuses = statuses

    def status(self, _cycle: object, code: int) -> Status:
        return self._statuses[code]


class Details(msgspec.Struct, gc=False, eq=False):
    """The per-node results of one decision.

    `bytes` is the memory used, excluding what is shared through the ledger. `evaluated` is a bitmap, or None if all
    nodes were evaluated. `feasible` is None if it follows from the verdicts. `plan` and `versions` hold the scores
    cached by row, and `made` those computed for this cycle. If `scored`, there are totals, which start from `least`.
    """

    names: Version
    size: int
    nominated: bool
    absent: Status | None
    pre_filter: PreFilterOutcome
    overrides: dict[int, Status] | None
    evaluated: Vector | None
    feasible: Vector | None
    verdicts: list[StoredVerdicts]
    scored: bool
    least: int
    plan: ScorePlan | None
    versions: list[Version]
    made: list[MadeScores]
    bytes: int

    def restore(self) -> Picture:
        """Rebuild the decision's per-node results."""
        names = self.names.restore()[: self.size]
        live = np.array([name is not None for name in names.tolist()], np.bool_)
        rejections = self._rejections(live)
        feasible: npt.NDArray[np.intp]
        if self.feasible is not None:
            feasible = self.feasible.astype(np.intp)
        elif self.pre_filter.status is not None:
            feasible = np.empty(0, np.intp)
        else:
            feasible = np.flatnonzero(feasible_mask(rejections))
        left_out = None if self.nominated else left_out_by(rejections, self.pre_filter, names)
        totals, best, scores = None, feasible, self._scores(feasible)
        if self.scored:
            totals = np.full(len(feasible), self.least, np.int64)
            for given in scores:
                totals += given.weighted
            best = feasible[totals == totals.max()]
        return Picture(
            names=names,
            feasible=feasible,
            totals=totals,
            best=best,
            scores=scores,
            groups=list(rejections.groups()),
            left_out=left_out,
            not_evaluated=not_evaluated(rejections, left_out),
        )

    def _rejections(self, live: npt.NDArray[np.bool_]) -> Rejections:
        evaluated = live.copy()
        if self.evaluated is not None:
            evaluated = np.unpackbits(self.evaluated, count=self.size).astype(np.bool_)
        verdicts: list[tuple[FilterPlugin, Any]] = []
        for name, statuses, codes in self.verdicts:
            plugin: Any = _StoredFilter(name, statuses)
            verdicts.append((plugin, codes.restore()[: self.size]))
        rejections = Rejections.of(live, evaluated, verdicts, self.overrides or {})
        rejections.absent = self.absent
        return rejections

    def _scores(self, feasible: npt.NDArray[np.intp]) -> list[PluginScores]:
        """Return each plugin's scores, in the order in which they are summed."""
        if self.plan is None:
            return []
        kept: dict[str, PluginScores] = {}
        for (name, weight, normalizer), version in zip(self.plan.kept, self.versions, strict=True):
            raw = version.restore()[feasible]
            kept[name] = PluginScores(name, raw, (raw if normalizer is None else normalizer(raw)) * weight, weight)
        for name, weight, packed, normalizer, weighted in self.made:
            raw = packed.restore()
            if weighted is not None:
                kept[name] = PluginScores(name, raw, weighted.restore(), weight)
            else:
                kept[name] = PluginScores(name, raw, (raw if normalizer is None else normalizer(raw)) * weight, weight)
        known = set(self.plan.order)
        return [kept[name] for name in self.plan.order] + [kept[name] for name in kept if name not in known]
