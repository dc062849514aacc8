"""Runs the Filter plugins, taking nominated pods into account (RunFilterPluginsWithNominatedPods)."""

from __future__ import annotations

from functools import lru_cache, partial
from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np
import numpy.typing as npt

from scheduler.cache.nodes import NodeView
from scheduler.framework.diagnosis import Rejections
from scheduler.framework.plugin_metrics import FILTER
from scheduler.framework.runtime.batch_filter import by_amounts_only, consider_nominated_pods
from scheduler.framework.runtime.filter_timing import call_filter
from scheduler.framework.status import Code, PluginError

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

    from scheduler.cache.pods import PodInfo
    from scheduler.cache.what_if import WhatIf
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.interface import Codes, FilterPlugin
    from scheduler.framework.resultcache.shape_cache import ShapeCache
    from scheduler.framework.runtime.profile import Profile
    from scheduler.framework.status import Status

Mask = npt.NDArray[np.bool_]

_FEW: Final = 8
"""Up to this many allowed nodes are filtered directly, without the cache."""


def active_filters(profile: Profile, skipped: frozenset[str]) -> list[FilterPlugin]:
    """Return the filters that were not skipped."""
    return [plugin for plugin in profile.filter if plugin.name not in skipped]


def filter_nodes(profile: Profile, cycle: Cycle, filters: list[FilterPlugin], allowed: Mask | None) -> Rejections:
    """Run the filters on the `allowed` rows (None for all). `feasible_mask` gives the nodes that passed."""
    rejections = Rejections(cycle)
    rejections.evaluated = rejections.live if allowed is None else rejections.live & allowed
    cache = profile.caches.of(cycle.shape)
    few = allowed is not None and np.count_nonzero(rejections.evaluated) <= _FEW
    for plugin in filters:
        if few or plugin.feasible_only:
            codes = call_filter(rejections, plugin, _filter_remaining, plugin, rejections)
        elif plugin.per_cycle:
            codes = call_filter(rejections, plugin, plugin.filter, cycle, cycle.nodes)
        else:
            codes = call_filter(rejections, plugin, cache.verdicts, plugin, cycle)
        if codes is not None:
            rejections.verdicts.append((plugin, codes))
    if len(cycle.state.nominations):
        apply_nominations(cycle, filters, rejections)
    return rejections


def apply_nominations(cycle: Cycle, filters: list[FilterPlugin], rejections: Rejections) -> None:
    """Refilter the nodes with competing nominations. A new rejection replaces `verdicts` or adds an override."""
    consider = consider_nominated_pods if by_amounts_only(filters) else _consider_nominations
    consider(cycle, filters, rejections)


def feasible_mask(rejections: Rejections) -> Mask:
    """Return a mask of the rows that were evaluated and passed."""
    fits = rejections.evaluated.copy()
    for _, codes in rejections.verdicts:
        fits &= codes == 0
    for row, status in rejections.overrides.items():
        fits[row] = status.code is Code.SUCCESS and bool(rejections.evaluated[row])
    return fits


class Selection(NamedTuple):
    """The feasible rows in ascending order, and the number of nodes that each filter evaluated.

    It is valid while the `versions` of the node table and the filter caches are unchanged.
    """

    versions: list[object]
    feasible: npt.NDArray[np.intp]
    asked: list[int]

    def vectors(self) -> tuple[npt.NDArray[np.intp]]:
        """Return the vector, for `Footprint`."""
        return (self.feasible,)


def rows_in(mask: Mask) -> npt.NDArray[np.intp]:
    """Return the rows in a mask, read-only. Most shapes fit on the same nodes, and then share one array."""
    return _rows_in(mask.tobytes())


@lru_cache(maxsize=8)
def _rows_in(mask: bytes) -> npt.NDArray[np.intp]:
    rows = np.frombuffer(mask, np.bool_).nonzero()[0]
    rows.flags.writeable = False
    return rows


def select(cycle: Cycle, filters: list[FilterPlugin], rejections: Rejections, cache: ShapeCache) -> Selection:
    """Return the feasible nodes, cached until a filter result changes. All nodes must have been evaluated."""
    versions: list[object] = [cycle.state.nodes.version, filters]
    cacheable = not rejections.overrides and rejections.evaluated is rejections.live
    for plugin, codes in rejections.verdicts:
        rows = cache.filter_cache(plugin.name)
        if rows is None or rows.vector is not codes:
            cacheable = False
            break
        versions += (plugin, rows.version)
    known: Selection | None = cache.memo.get(Selection) if cacheable else None
    if known is None or known.versions != versions:
        known = selection_of(filters, rejections, versions)
        if cacheable:
            cache.memo[Selection] = known
    return known


def selection_of(filters: list[FilterPlugin], rejections: Rejections, versions: list[object]) -> Selection:
    """Compute the selection from the verdicts and overrides."""
    asked, left = apply_in_order(filters, rejections)
    return Selection(versions, rows_in(feasible_mask(rejections) if rejections.overrides else left), asked)


def apply_in_order(filters: list[FilterPlugin], rejections: Rejections) -> tuple[list[int], Mask]:
    """Return how many nodes reached each filter, and a mask of those that passed all."""
    left = rejections.evaluated & rejections.live
    count = int(np.count_nonzero(left))
    asked = []
    verdicts = iter(rejections.verdicts)
    following = next(verdicts, None)
    for plugin in filters:
        asked.append(count)
        if following is not None and following[0] is plugin:
            left &= following[1] == 0
            count = int(np.count_nonzero(left))
            following = next(verdicts, None)
    return asked, left


def count_evaluations(cycle: Cycle, filters: list[FilterPlugin], asked: list[int]) -> None:
    """Record how many nodes each filter evaluated."""
    if cycle.recorder is not None:
        for plugin, count in zip(filters, asked, strict=True):
            cycle.recorder.evaluated(FILTER, plugin.name, count)


def raise_for_errors(rejections: Rejections, looked_at: Mask) -> None:
    """Raise PluginError if a node in `looked_at` has a status other than a rejection."""
    if not rejections.overrides and not any(plugin.can_fail(rejections.cycle) for plugin, _ in rejections.verdicts):
        return
    for status, rows in rejections.groups():
        if not status.rejected and looked_at[rows].any():
            raise PluginError(f'running "{status.plugin}" filter plugin: {status.message}')


def filter_row(cycle: Cycle, filters: Iterable[FilterPlugin], row: int) -> Status | None:
    """Filter one node without caches. Return the first rejection, or None if the pod fits."""
    for plugin in filters:
        code = code_of_row(plugin, cycle, row)
        if code:
            return plugin.status(cycle, code).by(plugin.name)
    return None


def code_of_row(plugin: FilterPlugin, cycle: Cycle, row: int) -> int:
    """Return one filter's uncached code for one node, from `code_at` if possible."""
    code = plugin.code_at(cycle, row)
    if code is None:
        codes = plugin.filter(cycle, NodeView(cycle.state.nodes, np.array([row], np.intp)))
        code = 0 if codes is None else int(codes[0])
    return code


def _filter_remaining(plugin: FilterPlugin, rejections: Rejections) -> Codes | None:
    """Filter only the remaining nodes. Return codes for all rows, with 0 for the others."""
    cycle = rejections.cycle
    left = rejections.evaluated.copy()
    for _, codes in rejections.verdicts:
        left &= codes == 0
    rows = np.flatnonzero(left)
    if not len(rows):
        return None
    part: Codes | None
    if len(rows) == 1:
        code = code_of_row(plugin, cycle, rows.item())
        part = np.array([code], np.min_scalar_type(code)) if code else None
    else:
        part = plugin.filter(cycle, NodeView(cycle.state.nodes, rows))
    if part is None:
        return None
    whole: Codes = np.zeros(cycle.nodes.size, part.dtype)
    whole[rows] = part
    return whole


def _consider_nominations(cycle: Cycle, filters: list[FilterPlugin], rejections: Rejections) -> None:
    """Refilter each node with competing nominations. The pod must fit with and without them."""
    state = cycle.state
    for name in state.nominations.nodes():
        row = state.nodes.rows.get(name)
        if row is None or not rejections.evaluated[row]:
            continue
        others = competing_nominations(cycle, name)
        if not others:
            continue
        with state.what_if() as trial:
            for other in others:
                trial.add(other, name)
            status = _in_trial(cycle, trial, partial(filter_row, cycle, filters, row))
        if status is not None:
            rejections.overrides[row] = status


def _in_trial(cycle: Cycle, trial: WhatIf, verdict: Callable[[], Status | None]) -> Status | None:
    """Evaluate a node while `trial` is the cycle's current trial."""
    outer, cycle.trial = cycle.trial, trial
    try:
        return verdict()
    finally:
        cycle.trial = outer


def _with_nominated(
    cycle: Cycle, trial: WhatIf, nominated: list[PodInfo], node_name: str, verdict: Callable[[], Status | None]
) -> Status | None:
    """Evaluate a node with its nominated pods added, then remove them from the trial."""
    placed = [trial.add(pod, node_name) for pod in nominated]
    try:
        return _in_trial(cycle, trial, verdict)
    finally:
        for pod in placed:
            trial.remove(pod)


def try_row(
    cycle: Cycle, trial: WhatIf, rivals: list[PodInfo], row: int, verdict: Callable[[], Status | None]
) -> Status | None:
    """Evaluate a node in a trial. The pod must fit with and without the nominated pods in `rivals`."""
    if rivals:
        status = _with_nominated(cycle, trial, rivals, cycle.state.nodes.name(row), verdict)
        if status is not None:
            return status
    return _in_trial(cycle, trial, verdict)


def competing_nominations(cycle: Cycle, node_name: str) -> list[PodInfo]:
    """Return the other pods of equal or higher priority that are nominated to a node."""
    pod = cycle.pod
    return [
        other
        for other in cycle.state.nominations.on_node(node_name)
        if other.priority >= pod.priority and other.uid != pod.uid and cycle.state.pods.get(other.uid) is None
    ]
