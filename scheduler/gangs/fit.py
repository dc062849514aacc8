"""NodeResourcesFit with a placement score (scorePlacement in plugins/noderesources/resource_allocation.go)."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING

import numpy as np

from scheduler.api.requests import fit_scored_requests
from scheduler.cache.nodes import NodeView
from scheduler.framework.group_points import PlacementScorePlugin
from scheduler.plugins.noderesources.fit import Fit
from scheduler.plugins.noderesources.resource_allocation import ScoredResources
from scheduler.plugins.noderesources.strategies import most_allocated_of_one

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.api.pod_groups import PodGroup
    from scheduler.config.args.node_resources_fit import NodeResourcesFitArgs
    from scheduler.framework.group_points import Proposal
    from scheduler.framework.handle import Handle


class PlacementFit(Fit, PlacementScorePlugin):
    """Prefers the fullest placement, whichever strategy scores single nodes."""

    def __init__(self, args: NodeResourcesFitArgs, handle: Handle) -> None:
        super().__init__(args, handle.state.objects)
        self._table = handle.state.nodes

    def score_placements(self, group: PodGroup, proposals: Sequence[Proposal]) -> Sequence[int]:
        """Score each placement as if it were one node, with MostAllocated."""
        del group
        return [self._score_placement(proposal) for proposal in proposals]

    def _score_placement(self, proposal: Proposal) -> int:
        table, mask = self._table, proposal.placement.nodes
        requests: Counter[str] = Counter()
        for cycle, _ in proposal.assignments:
            requests.update(fit_scored_requests(cycle.shape.pod, cycle.state.release))
        scored = ScoredResources(table, self._resources, requests, nonzero=True)
        nodes = NodeView(table, np.flatnonzero(table.live[: table.size] if mask is None else mask))
        allocatable = scored.allocatable(nodes)
        used = (scored.nonzero_requested(nodes) * (allocatable != 0)).sum(axis=1) + scored.plain_amounts
        return most_allocated_of_one(used.tolist(), allocatable.sum(axis=1).tolist(), scored.plain_weights)
