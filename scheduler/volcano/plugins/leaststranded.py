"""leaststranded: Berth's LeastStranded score, which Volcano does not have. See docs/gpu-packing.md."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.framework.runtime.scoring import view_of
from scheduler.volcano.session import plugin

if TYPE_CHECKING:
    from scheduler.framework.cycle import Cycle
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.nodes.ranking import Scores


class LeastStranded(plugin.NodeOrder):
    """It is not `NodeLocal`: a placement changes what is scarce in the cluster, and with that every node's score."""

    def node_order(self, task: Task, cycle: Cycle) -> Scores | None:
        """Return 0 to 100 points for each node, times the weight."""
        del task
        scorer, weight = self.session.nodes.least_stranded, self.option.arguments.get_int("leaststranded.weight", 1)
        if scorer is None or not weight:
            return None
        return scorer.normalize(cycle, scorer.score(cycle, view_of(cycle))) * float(weight)
