"""Captures the per-node results of a new decision without copying vectors that the cycle caches."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Any, Final

import numpy as np
import numpy.typing as npt
from msgspec.structs import replace

from scheduler.cache.versions import memory_of
from scheduler.explain.recording.packing import pack
from scheduler.explain.recording.stored_nodes import Details, ScorePlan
from scheduler.framework.codes import codes_in

if TYPE_CHECKING:
    from scheduler.cache.versions import Ledger, Version
    from scheduler.cycle.algorithm import Decision
    from scheduler.cycle.journal import Attempted
    from scheduler.explain.recording.packing import Packer
    from scheduler.explain.recording.stored_nodes import MadeScores, Normalizer, StoredVerdicts
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.diagnosis import Rejections
    from scheduler.framework.interface import FilterPlugin
    from scheduler.framework.resultcache.row_cache import RowCache
    from scheduler.framework.resultcache.shape_cache import ShapeCache
    from scheduler.framework.status import Status

    Vector = npt.NDArray[Any]

_DETAILS_BYTES: Final = 300
_ENTRY_BYTES: Final = 96


def details(attempt: Attempted, decision: Decision, ledger: Ledger, packer: Packer) -> Details:
    """Capture the per-node results of a decision that was just made."""
    cycle, rejections, profile = attempt.cycle, decision.rejections, attempt.profile
    nodes = cycle.state.nodes
    evaluated: Vector | None = rejections.evaluated
    feasible: Vector | None = None
    overrides = dict(rejections.overrides) if rejections.overrides else None
    size = _DETAILS_BYTES
    if evaluated is rejections.live:
        evaluated = None
    else:
        evaluated = np.packbits(rejections.evaluated)
        size += memory_of(evaluated)
    if not decision.derived:
        feasible = decision.feasible.astype(np.int32)
        size += memory_of(feasible)
    if overrides is not None:
        size += _ENTRY_BYTES * len(overrides)
    cache = profile.caches.of(cycle.shape) if rejections.verdicts or decision.scored else None
    verdicts = [] if cache is None else _verdicts(attempt, rejections, cache, ledger, packer)
    plan: ScorePlan | None = None
    versions: list[Version] = []
    made: list[MadeScores] = []
    if cache is not None and decision.scored:
        plan, caches = _plan(attempt, decision, cache)
        versions = [rows.hold(ledger) for rows in caches]
        trace = cycle.trace
        assert trace is not None
        if trace.scores or trace.given or plan.loose:
            made = _cycle_scores(attempt, decision, plan, cache, ledger, packer)
            for scores in made:
                size += _ENTRY_BYTES + held_by(scores[3])
    return Details(
        nodes.names.hold(ledger),
        cycle.nodes.size,
        decision.nominated,
        rejections.absent,
        decision.pre_filter,
        overrides,
        evaluated,
        feasible,
        verdicts,
        plan is not None,
        0 if profile.score or cycle.extenders else 1,
        plan,
        versions,
        made,
        size + _ENTRY_BYTES * len(verdicts) + 8 * len(versions),
    )


def held_by(normalizer: Normalizer) -> int:
    """Return the size in bytes of the arrays bound as a normalizer's arguments."""
    arguments = getattr(normalizer, "args", ())
    return sum(memory_of(argument) for argument in arguments if isinstance(argument, np.ndarray))


def _verdicts(
    attempt: Attempted, rejections: Rejections, cache: ShapeCache, ledger: Ledger, packer: Packer
) -> list[StoredVerdicts]:
    cycle = attempt.cycle
    found: list[StoredVerdicts] = []
    for plugin, codes in rejections.verdicts:
        name = plugin.name
        rows = cache.filter_cache(name)
        if rows is not None and rows.vector is codes:
            found.append((name, rows.words(partial(_status_of, plugin, cycle)), rows.hold(ledger)))
            continue
        present = codes_in(codes)
        if present:
            statuses = {code: _status_of(plugin, cycle, code) for code in present}
            found.append((name, statuses, packer.pack((id(cycle.shape.shared), name), codes)))
    return found


def _status_of(plugin: FilterPlugin, cycle: Cycle, code: int) -> Status:
    return plugin.status(cycle, code).by(plugin.name)


def _plan(attempt: Attempted, decision: Decision, cache: ShapeCache) -> tuple[ScorePlan, tuple[RowCache, ...]]:
    """Return the shape's plan and its row caches. The plan omits them, so that a record does not keep them alive."""
    trace = attempt.cycle.trace
    assert trace is not None
    skipped, given = decision.pre_score_skipped, tuple([scores[0].name for scores in trace.scores])
    known: tuple[ScorePlan, tuple[RowCache, ...]] | None = cache.memo.get((skipped, given))
    if known is None:
        plan = _new_plan(attempt, skipped, given, cache)
        known = cache.memo[skipped, given] = replace(plan, rows=()), plan.rows
    return known


def _new_plan(attempt: Attempted, skipped: frozenset[str], given: tuple[str, ...], cache: ShapeCache) -> ScorePlan:
    active = [pair for pair in attempt.profile.score if pair[0].name not in skipped]
    kept, rows, loose = [], [], []
    for plugin, weight in active:
        if plugin.name in given:
            continue
        normalizer = plugin.normalizer(attempt.cycle) if plugin.normalizes else None
        if plugin.normalizes and normalizer is None:
            loose.append((plugin, weight))
        else:
            known = cache.score_cache(plugin.name)
            assert known is not None
            kept.append((plugin.name, weight, normalizer))
            rows.append(known)
    return ScorePlan(tuple(plugin.name for plugin, _ in active), tuple(kept), tuple(rows), tuple(loose))


def _cycle_scores(
    attempt: Attempted, decision: Decision, plan: ScorePlan, cache: ShapeCache, ledger: Ledger, packer: Packer
) -> list[MadeScores]:
    cycle, trace = attempt.cycle, attempt.cycle.trace
    assert trace is not None
    shape = id(cycle.shape.shared)
    found: list[MadeScores] = []
    for plugin, weight, raw, weighted in trace.scores:
        name = plugin.name
        normalizer = plugin.normalizer(cycle) if plugin.normalizes else None
        packed_weighted = None
        if plugin.normalizes and normalizer is None:
            packed_weighted = packer.pack((shape, f"{name}/weighted"), weighted)
        found.append((name, weight, packer.pack((shape, name), raw), normalizer, packed_weighted))
    for plugin, weight in plan.loose:
        raw = cache.raw_scores(plugin, cycle)[decision.feasible]
        weighted = plugin.normalize(cycle, raw) * weight
        found.append((plugin.name, weight, pack(raw, ledger), None, pack(weighted, ledger)))
    found += [
        (given.name, given.weight, pack(given.raw, ledger), None, pack(given.weighted, ledger)) for given in trace.given
    ]
    return found
