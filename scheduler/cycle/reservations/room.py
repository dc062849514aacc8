"""Checks whether a pod could use a node once some of its pods have left."""

from __future__ import annotations

import logging
from typing import TYPE_CHECKING, Final

import numpy as np

from scheduler.cache.nodes import NodeView
from scheduler.cycle.recheck import rejection
from scheduler.cycle.rivals.contention import admits, places_on
from scheduler.framework import names
from scheduler.framework.cycle import Cycle

if TYPE_CHECKING:
    from collections.abc import Collection, Container

    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.framework.runtime.profile import Profile

log = logging.getLogger(__name__)

COMMON_FILTERS: Final = frozenset(
    {
        names.NODE_PORTS,
        names.VOLUME_RESTRICTIONS,
        names.NODE_VOLUME_LIMITS,
        names.VOLUME_BINDING,
        names.VOLUME_ZONE,
        names.POD_TOPOLOGY_SPREAD,
        names.INTER_POD_AFFINITY,
    }
)
"""The filters that enforce a pod's own spec, and so are taken to apply in every scheduler."""


def could_use(
    state: ClusterState, profile: Profile, pod: PodInfo, node: str, *, leaving: Collection[PodInfo], by: Container[str]
) -> bool:
    """Return whether a pending pod fits on a node without the `leaving` pods, by its spec and the plugins in `by`."""
    row = state.nodes.rows.get(node)
    if row is None or not admits(state.nodes.node(row), pod) or places_on(state, pod, row, without=leaving) <= 0:
        return False
    plugins = [plugin for plugin in dict.fromkeys((*profile.pre_filter, *profile.filter)) if plugin.name in by]
    try:
        with state.what_if() as trial:
            for other in leaving:
                trial.remove(other)
            cycle, view = Cycle(pod, state, profile.name), NodeView(state.nodes, np.array([row], np.intp))
            return all(rejection(plugin, cycle, view) is None for plugin in plugins)
    except Exception as exc:  # The pod's own attempt reports the error.
        log.debug("Evaluating node %s for pod %s failed: %s", node, pod.key, exc)
        return False


def own_plugins(profile: Profile) -> set[str]:
    """Return the plugins that decide about Berth's own pod. A pod that leaves in a trial does not free its devices."""
    return profile.plugins.keys() - {names.DYNAMIC_RESOURCES}
