"""Checks a chosen node again after the cluster changed, during a suspended attempt or before the bind."""

from __future__ import annotations

import abc
import logging
from typing import TYPE_CHECKING, cast

import numpy as np

from scheduler.cache.nodes import NodeView
from scheduler.devices.conflicts import find_conflict
from scheduler.devices.state import devices_of
from scheduler.framework.cycle import Cycle
from scheduler.framework.interface import FilterPlugin, PreFilterPlugin, ReservePlugin
from scheduler.framework.names import DYNAMIC_RESOURCES, POD_TOPOLOGY_SPREAD
from scheduler.framework.status import Code, Status

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

    from scheduler.api.devices import AllocationResult
    from scheduler.cache.pods import PodInfo
    from scheduler.framework.interface import Plugin
    from scheduler.framework.runtime.profile import Profile
    from scheduler.plugins.dynamic_resources import DynamicResources

log = logging.getLogger(__name__)


class RecheckedReserve(ReservePlugin):
    """A Reserve plugin whose reservation a change of the node, or another scheduler's pod, can invalidate."""

    @abc.abstractmethod
    def lost(self, placed: PodInfo) -> str:
        """Return why an assumed pod cannot keep what was reserved for it, or "" if it can."""


def recheck(profile: Profile, decided: Cycle, *, before_bind: bool = False, without: Iterable[str] = ()) -> str:
    """Return why the assumed pod no longer fits on its node, or "" if it still does.

    `without` are the UIDs of assumed pods that will not be bound. `before_bind` leaves out the out-of-tree filters,
    which may suspend, and topology spread, whose verdict stands although later pods have changed the counts.
    """
    state = decided.state
    placed = state.assumed.get(decided.pod.uid)
    if placed is None:
        return ""  # The pod was deleted or bound meanwhile, so the API server rejects the bind.
    row = state.nodes.rows.get(placed.node_name)
    if row is None:
        return "it was deleted"
    with state.what_if() as trial:
        for pod in filter(None, map(state.assumed.get, without)):
            trial.remove(pod)
        if reason := _lost_reservation(profile, placed):
            return reason
        trial.remove(placed)
        cycle = Cycle(decided.pod, state, profile.name)
        node = NodeView(state.nodes, np.array([row], np.intp))
        for plugin in profile.filter:
            if before_bind and (plugin.out_of_tree or plugin.name == POD_TOPOLOGY_SPREAD):
                continue
            if _is_rechecked(plugin) and (status := rejection(plugin, cycle, node)) is not None:
                return status.message
    return ""


def lost_node(profile: Profile, decided: Cycle, *, before_bind: bool = False, without: Iterable[str] = ()) -> str:
    """Return the result of `recheck`. If a plugin raises, the node counts as lost."""
    try:
        return recheck(profile, decided, before_bind=before_bind, without=without)
    except Exception as exc:
        log.exception("Rechecking the node of pod %s failed", decided.pod.key)
        return f"{type(exc).__name__}: {exc}"


def planned_devices(profile: Profile, decided: Cycle) -> Mapping[str, AllocationResult]:
    """Return the new allocations of a reserved pod, by claim name."""
    if decided.data.get(DYNAMIC_RESOURCES) is None:
        return {}
    return cast("DynamicResources", profile.plugins[DYNAMIC_RESOURCES]).planned(decided)


def lost_devices(profile: Profile, decided: Cycle) -> str:
    """Return which of a reserved pod's new devices another claim has got, or "" if none."""
    for name, allocation in planned_devices(profile, decided).items():
        namespace = decided.pod.namespace
        if conflict := find_conflict(devices_of(decided.state), (namespace, name), allocation):
            return f"claim {namespace}/{name} lost a race with another claim: {conflict.message}"
    return ""


def _lost_reservation(profile: Profile, placed: PodInfo) -> str:
    reasons = (plugin.lost(placed) for plugin in profile.reserve if isinstance(plugin, RecheckedReserve))
    return next(filter(None, reasons), "")


def _is_rechecked(plugin: FilterPlugin) -> bool:
    if plugin.rechecked is not None:
        return plugin.rechecked
    return not plugin.out_of_tree and not isinstance(plugin, ReservePlugin)


def rejection(plugin: Plugin, cycle: Cycle, node: NodeView) -> Status | None:
    """Run one plugin's PreFilter and Filter for a single node, without caches. Return None if the pod passes."""
    result = plugin.pre_filter(cycle) if isinstance(plugin, PreFilterPlugin) else None
    if isinstance(result, Status):
        return None if result.code is Code.SKIP else result
    if not isinstance(plugin, FilterPlugin):
        return None
    codes = plugin.filter(cycle, node)
    return plugin.status(cycle, int(codes[0])) if codes is not None and codes[0] else None
