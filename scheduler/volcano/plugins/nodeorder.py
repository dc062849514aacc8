"""nodeorder: Kubernetes' scores with Volcano's weights. `nodes.scorer` computes and caches them."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.volcano.session import plugin

if TYPE_CHECKING:
    from scheduler.framework.cycle import Cycle
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.nodes.ranking import Scores


class NodeOrder(plugin.NodeOrder, plugin.NodeLocal):
    """Source: volcano pkg/scheduler/plugins/nodeorder/nodeorder.go."""

    def node_order(self, task: Task, cycle: Cycle) -> Scores:
        """Return the weighted sum of the enabled scores."""
        del task
        return self.session.nodes.scorer.totals(cycle)

    def score_details(self, task: Task, cycle: Cycle) -> dict[str, Scores]:
        """Return each weighted score, by the name in its argument."""
        del task
        return self.session.nodes.scorer.details(cycle)

    def is_node_local(self, cycle: Cycle) -> bool:
        """Return True unless pod affinity or topology spread scores the pod."""
        return self.session.nodes.scorer.is_node_local(cycle)

    def usage_score(self, cycle: Cycle, row: int) -> float:
        """Return the resource scores."""
        return self.session.nodes.scorer.usage_score(cycle, row)
