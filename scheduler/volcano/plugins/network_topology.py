"""The plugin network-topology-aware. Source: volcano pkg/scheduler/plugins/network-topology-aware."""

from __future__ import annotations

from functools import cached_property
from typing import TYPE_CHECKING

import numpy as np

from scheduler.api.hypernodes import HARD
from scheduler.cache.objects import NOT_LISTED
from scheduler.volcano.model.result import TOPOLOGY, Hold
from scheduler.volcano.session import plugin
from scheduler.volcano.topology.network import Network
from scheduler.volcano.topology.source import HyperNodeSource

if TYPE_CHECKING:
    from scheduler.config.volcano.types import PluginOption, VolcanoConf
    from scheduler.framework import interface
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.handle import Handle
    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.nodes.ranking import Scores


class NetworkTopologyAware(plugin.Topology, plugin.NodeOrder, plugin.JobValid):
    """Gives the actions the HyperNodes, keeps a sub-group's tasks close together, and packs other pods by tier."""

    def __init__(self, option: PluginOption, session: plugin.SessionView) -> None:
        super().__init__(option, session)
        source = session.nodes.profile.plugins[option.name]
        assert isinstance(source, HyperNodeSource)
        self._error = source.error
        self.network = Network(source, session.nodes, option)

    @classmethod
    def companion(cls, conf: VolcanoConf, handle: Handle, former: interface.Plugin | None) -> interface.Plugin:
        """Return the source of the HyperNodes."""
        del conf
        return former or HyperNodeSource(handle.state)

    def check_valid(self, job: Job) -> Hold | None:
        """Hold a hard topology while HyperNodes cannot be watched, and any topology until they are first listed."""
        if self._error and any(each.mode == HARD or self._error.startswith(NOT_LISTED) for each in job.topologies()):
            return Hold(f"its network topology needs HyperNodes: {self._error}", limit=TOPOLOGY)
        return None

    def node_order(self, task: Task, cycle: Cycle) -> Scores | None:
        """Score by distance if the task's sub-group has a topology, and otherwise by how full the HyperNodes are."""
        network, sub_groups, rows = self.network, self.session.jobs[task.job].sub_groups, cycle.feasible
        assert rows is not None
        if sub_groups is not None and sub_groups.of(task).topology is not None:
            scores = network.anchor.scores(rows) if network.anchor else None
            return None if scores is None else scores * network.scale
        if not self._tier_weights:
            return None
        fullness = np.append(network.usage.fullness(task.request), 1.0)  # A node outside a tier gets its full score.
        by_cell = sum(
            weight * fullness[network.tree.by_tier[tier]] if tier in network.tree.by_tier else weight
            for tier, weight in self._tier_weights.items()
        )
        return np.asarray(by_cell)[network.tree.cells[rows]] / sum(self._tier_weights.values()) * network.scale

    @cached_property
    def _tier_weights(self) -> dict[int, float]:
        """The weight of each tier from the lowest to the root's, or none if other pods are not packed."""
        arguments, tiers = self.option.arguments, self.network.tree.by_tier
        if not arguments.get_bool("hypernode.binpack.normal-pod.enable", default=True):
            return {}
        span = np.arange(min(tiers), max(tiers) + 1)
        with np.errstate(all="ignore"):
            weights = arguments.get_float("hypernode.binpack.normal-pod.fading", 0.8) ** (span - 1.0)
        return dict(zip(span.tolist(), weights.tolist(), strict=True)) if 0 < weights.sum() < np.inf else {}
