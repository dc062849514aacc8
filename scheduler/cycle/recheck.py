"""Checks a chosen node again after the cluster changed during a suspended attempt."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

from scheduler.cache.nodes import NodeView
from scheduler.framework.cycle import Cycle
from scheduler.framework.interface import PreFilterPlugin, ReservePlugin
from scheduler.framework.status import Code, Status

if TYPE_CHECKING:
    from scheduler.framework.interface import FilterPlugin
    from scheduler.framework.runtime.profile import Profile


def recheck(profile: Profile, decided: Cycle) -> str:
    """Return why the assumed pod no longer fits on its node, or "" if it still does."""
    state = decided.state
    placed = state.assumed.get(decided.pod.uid)
    if placed is None:
        return ""  # The pod was deleted or bound meanwhile, so the API server rejects the bind.
    row = state.nodes.rows.get(placed.node_name)
    if row is None:
        return "it was deleted"
    with state.what_if() as trial:
        trial.remove(placed)
        cycle = Cycle(decided.pod, state, profile.name)
        node = NodeView(state.nodes, np.array([row], np.intp))
        for plugin in profile.filter:
            if _is_rechecked(plugin) and (status := _rejection(plugin, cycle, node)) is not None:
                return status.message
    return ""


def _is_rechecked(plugin: FilterPlugin) -> bool:
    if plugin.rechecked is not None:
        return plugin.rechecked
    return not plugin.out_of_tree and not isinstance(plugin, ReservePlugin)


def _rejection(plugin: FilterPlugin, cycle: Cycle, node: NodeView) -> Status | None:
    result = plugin.pre_filter(cycle) if isinstance(plugin, PreFilterPlugin) else None
    if isinstance(result, Status):
        return None if result.code is Code.SKIP else result
    codes = plugin.filter(cycle, node)
    return plugin.status(cycle, int(codes[0])) if codes is not None and codes[0] else None
