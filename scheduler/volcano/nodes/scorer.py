"""Volcano's nodeorder score: a weighted sum of eight Kubernetes scores.

Source: volcano pkg/scheduler/plugins/nodeorder/nodeorder.go.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import numpy as np
from msgspec.structs import asdict

from scheduler.api.objects import Int32  # noqa: TC001 - msgspec resolves annotations at run time
from scheduler.cache.changes import Change
from scheduler.cache.nodes import NodeView
from scheduler.config.args.base import PluginArgs
from scheduler.config.args.inter_pod_affinity import InterPodAffinityArgs
from scheduler.config.args.node_affinity import NodeAffinityArgs
from scheduler.config.args.node_resources_balanced_allocation import NodeResourcesBalancedAllocationArgs
from scheduler.config.args.node_resources_fit import MOST_ALLOCATED, NodeResourcesFitArgs, ScoringStrategy
from scheduler.config.args.pod_topology_spread import PodTopologySpreadArgs
from scheduler.config.args.scoring import DEFAULT_RESOURCES, ResourceSpec
from scheduler.framework import names
from scheduler.framework.cycle import Cycle
from scheduler.framework.interface import PreScorePlugin
from scheduler.framework.runtime.profile import Profile
from scheduler.framework.runtime.scoring import detailed_scores, plan_of, run_pre_scores, total_scores
from scheduler.plugins.registry import IN_TREE

if TYPE_CHECKING:
    from scheduler.framework.handle import Handle
    from scheduler.framework.interface import Scores


class NodeOrderArgs(PluginArgs, frozen=True, kw_only=True, rename="{}.weight".format):
    """The weight of each score, under keys such as `leastrequested.weight`. A weight of 0 disables the score."""

    leastrequested: Int32 = 1
    mostrequested: Int32 = 0
    nodeaffinity: Int32 = 2
    podaffinity: Int32 = 2
    balancedresource: Int32 = 1
    tainttoleration: Int32 = 3
    imagelocality: Int32 = 1
    podtopologyspread: Int32 = 2


_MOST_ALLOCATED: Final = ScoringStrategy(type=MOST_ALLOCATED, resources=DEFAULT_RESOURCES)
_BALANCED: Final = (*DEFAULT_RESOURCES, ResourceSpec(name="nvidia.com/gpu", weight=1))
_PLUGINS: Final[dict[str, tuple[str, PluginArgs | None]]] = {
    "leastrequested": (names.NODE_RESOURCES_FIT, NodeResourcesFitArgs()),
    "mostrequested": (names.NODE_RESOURCES_FIT, NodeResourcesFitArgs(scoring_strategy=_MOST_ALLOCATED)),
    "nodeaffinity": (names.NODE_AFFINITY, NodeAffinityArgs()),
    "podaffinity": (names.INTER_POD_AFFINITY, InterPodAffinityArgs(hard_pod_affinity_weight=0)),
    "balancedresource": (
        names.NODE_RESOURCES_BALANCED_ALLOCATION,
        NodeResourcesBalancedAllocationArgs(resources=_BALANCED),
    ),
    "tainttoleration": (names.TAINT_TOLERATION, None),
    "imagelocality": (names.IMAGE_LOCALITY, None),
    "podtopologyspread": (names.POD_TOPOLOGY_SPREAD, PodTopologySpreadArgs()),
}


class NodeOrderScorer:
    """Scores `cycle.feasible` through a private profile, whose result caches last as long as the scorer.

    Scores are normalized over those nodes. Volcano's per-node path is the case of a plugin that does not normalize.
    """

    def __init__(self, args: NodeOrderArgs, handle: Handle) -> None:
        weights = {key: weight for key, weight in asdict(args).items() if weight}
        self.plugins = {}
        for key in weights:
            name, arguments = _PLUGINS[key]
            plugin = self.plugins[key] = IN_TREE[name](arguments, handle)
            vars(plugin)["name"] = key  # results are cached by name, and NodeResourcesFit may be there twice
        pre_score = [key for key, plugin in self.plugins.items() if isinstance(plugin, PreScorePlugin)]
        points = {"preScore": pre_score, "score": list(weights)}
        self._profile = Profile("nodeorder", plugins=self.plugins, points=points, weights=weights)
        self._by_usage = [pair for pair in self._profile.score if pair[0].depends & Change.REQUESTED]

    def totals(self, cycle: Cycle) -> Scores:
        """Return the weighted sum for each feasible node. Raises PluginError."""
        return total_scores(self._profile, *self._pre_score(cycle))

    def details(self, cycle: Cycle) -> dict[str, Scores]:
        """Return the weighted parts of `totals`, without those that skip the pod. Raises PluginError."""
        return {part.name: part.weighted for part in detailed_scores(self._profile, *self._pre_score(cycle))}

    def is_node_local(self, cycle: Cycle) -> bool:
        """Return whether the topology scores skip the pod. Raises PluginError."""
        return not plan_of(self._profile, *self._pre_score(cycle)).others

    def usage_score(self, cycle: Cycle, row: int) -> int:
        """Return the weighted sum of one node's resource scores."""
        total = 0
        for plugin, weight in self._by_usage:
            score = plugin.score_at(cycle, row)
            if score is None:
                score = plugin.score(cycle, NodeView(cycle.state.nodes, np.array([row], np.intp))).item()
            total += weight * score
        return total

    def _pre_score(self, outer: Cycle) -> tuple[Cycle, frozenset[str]]:
        # The caller's cycle may hold the data of the same plugins with other arguments.
        cycle = Cycle(outer.pod, outer.state, outer.profile_name)
        cycle.feasible, cycle.bare = outer.feasible, outer.bare
        return cycle, run_pre_scores(self._profile, cycle, self._profile.caches.of(cycle.shape))
