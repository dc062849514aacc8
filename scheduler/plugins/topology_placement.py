"""The TopologyPlacementGenerator plugin: confines a group to the nodes that share a label value."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import numpy as np

from scheduler.api.pod_groups import POD_GROUPS
from scheduler.cache.labels import ABSENT
from scheduler.framework import names
from scheduler.framework.group_points import Placement, PlacementGeneratePlugin
from scheduler.framework.pod_groups import PodGroups
from scheduler.framework.status import PluginError

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.api.pod_groups import PodGroup
    from scheduler.framework.handle import Handle


class TopologyPlacementGenerator(PlacementGeneratePlugin):
    """Source: pkg/scheduler/framework/plugins/topologyaware/topology_placement.go."""

    name = names.TOPOLOGY_PLACEMENT
    watches = (POD_GROUPS,)

    def __init__(self, handle: Handle) -> None:
        self._nodes = handle.state.nodes
        self._groups = PodGroups(handle.state)
        self._skips_empty = handle.state.release >= (1, 38)
        """Whether a label with an empty value names no domain."""

    def generate_placements(self, group: PodGroup) -> Sequence[Placement]:
        """Return a placement for each domain, by name; only the domain of the scheduled members if there are any."""
        if not group.topology_key:
            return [Placement("", None)]
        required = self._occupied_domain(group)
        column = self._nodes.labels(group.topology_key)
        ids = column.ids[: self._nodes.size]
        domains = sorted((str(column.values[id_]), id_) for id_ in np.unique(ids).tolist() if id_ != ABSENT)
        named = (domain for domain in domains if domain[0] or not self._skips_empty)
        return [Placement(name, ids == id_) for name, id_ in named if required in (None, name)]

    def _occupied_domain(self, group: PodGroup) -> str | None:
        occupied = None
        for pod in self._groups.scheduled(group.key):
            row = self._nodes.rows.get(pod.node_name)
            if row is None:
                problem = f'getting node for pod {pod.key}: nodeinfo not found for node name "{pod.node_name}"'
            elif (domain := self._nodes.node(row).metadata.labels.get(group.topology_key)) is None:
                problem = f"no topology domain found for pod {pod.key}"
            elif not domain and self._skips_empty:
                problem = f"empty topology domain found for pod {pod.key}"
            elif occupied not in (None, domain):
                both = f'"{occupied}", "{domain}"' if self._skips_empty else f"{occupied}, {domain}"
                problem = f"more than 1 domain found for pod group: {both}"
            else:
                occupied = domain
                continue
            raise PluginError(f"cannot determine domain for already scheduled pods: {problem}")
        return occupied


def make(args: Any, handle: Handle) -> TopologyPlacementGenerator:
    """Create the plugin. It takes no arguments. Raises ValueError if its feature gate is off."""
    del args
    if not handle.feature_enabled("TopologyAwareWorkloadScheduling"):
        raise ValueError("it needs --feature-gates GenericWorkload=true,TopologyAwareWorkloadScheduling=true")
    return TopologyPlacementGenerator(handle)
