"""Filters many nodes at once with hypothetical pods, when only resource amounts matter."""

from __future__ import annotations

from enum import Enum
from typing import TYPE_CHECKING, Any, Final

import numpy as np
import numpy.typing as npt

from scheduler.cache.changes import Change
from scheduler.cache.nodes import NodeView

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.cache.nominations import NominatedPods
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.diagnosis import Rejections
    from scheduler.framework.interface import Codes, FilterPlugin

_ON_PODS: Final = int(Change.REQUESTED | Change.PODS | Change.PORTS)
_BEYOND_COLUMNS: Final = int(Change.PODS | Change.PORTS)


class PodDependence(Enum):
    """How adding or removing pods affects a filter's result on their node."""

    NONE = "none"
    BY_AMOUNTS = "by amounts"
    """By `requested`, `nonzero` and `pod_count` of the node's own row."""
    ANY = "any"


def pod_dependence(plugin: FilterPlugin) -> PodDependence:
    """Classify a filter by its declarations."""
    if plugin.per_cycle or plugin.feasible_only:
        return PodDependence.ANY
    depends = int(plugin.depends)  # operations on flags are many times as slow
    if depends & _BEYOND_COLUMNS:
        return PodDependence.ANY
    return PodDependence.BY_AMOUNTS if depends & _ON_PODS else PodDependence.NONE


def by_amounts_only(filters: Iterable[FilterPlugin]) -> bool:
    """Return whether pods affect these filters only through resource amounts."""
    return all(pod_dependence(plugin) is not PodDependence.ANY for plugin in filters)


def nominated_pods_of(cycle: Cycle) -> NominatedPods:
    """Return all other nominated pods of equal or higher priority. Cached for the cycle."""
    state = cycle.state
    version = state.nominations.version, state.nodes.version
    if cycle.rivals is None or cycle.rivals[0] != version:
        cycle.rivals = version, state.nominations.competing(cycle.pod, state.nodes, state.pods)
    return cycle.rivals[1]


def consider_nominated_pods(cycle: Cycle, filters: list[FilterPlugin], rejections: Rejections) -> None:
    """Refilter all nodes with nominated pods of equal or higher priority. The pod must fit with and without them.

    The filters must be `by_amounts_only`. Source: RunFilterPluginsWithNominatedPods in
    pkg/scheduler/framework/runtime/framework.go.
    """
    state = cycle.state
    nominated = nominated_pods_of(cycle).on(rejections.evaluated)
    if not len(nominated.rows):
        return
    contested = np.zeros(cycle.nodes.size, np.bool_)
    contested[nominated.rows] = True
    rows = np.flatnonzero(contested)
    known = {plugin.name: codes for plugin, codes in rejections.verdicts}
    view = NodeView(state.nodes, rows)
    with state.what_if_columns(rows, nominated.usages) as trial:
        trial.move_all(nominated.rows, nominated.taken, 1)
        then = {
            plugin.name: plugin.filter(cycle, view)
            for plugin in filters
            if pod_dependence(plugin) is not PodDependence.NONE
        }
    rejected = np.zeros(len(rows), np.bool_)
    for plugin in filters:
        before = known.get(plugin.name)
        codes = then[plugin.name] if plugin.name in then else None if before is None else before[rows]
        if codes is not None:
            rejected |= codes != 0
    if not np.count_nonzero(rejected):
        return
    verdicts = []
    for plugin in filters:
        merged = known.get(plugin.name)
        if plugin.name in then:
            merged = _merged(merged, then[plugin.name], rows, rejected, cycle.nodes.size)
        if merged is not None:
            verdicts.append((plugin, merged))
    rejections.verdicts = verdicts


def _merged(
    known: Codes | None, then: Codes | None, rows: npt.NDArray[np.intp], rejected: npt.NDArray[Any], size: int
) -> Codes | None:
    """Return codes for all rows: `then` on rows rejected with the nominated pods, and `known` elsewhere."""
    if known is None and then is None:
        return None
    dtypes = [codes.dtype for codes in (known, then) if codes is not None]
    merged: Codes = np.zeros(size, np.result_type(*dtypes))
    if known is not None:
        merged[:] = known
    merged[rows[rejected]] = 0 if then is None else then[rejected]
    return merged
