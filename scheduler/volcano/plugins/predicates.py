"""predicates: the pod limit and Kubernetes' filters. `nodes.profile` reads its switches."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.framework import names
from scheduler.framework.arithmetic import some
from scheduler.framework.runtime.scoring import total_scores
from scheduler.framework.status import unschedulable
from scheduler.plugins.noderesources.fit import at_pod_limit
from scheduler.volcano.nodes.fit import Rejection
from scheduler.volcano.session import plugin

if TYPE_CHECKING:
    from scheduler.framework.cycle import Cycle
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.nodes.ranking import Scores

_TOO_MANY_PODS: Final = unschedulable("node(s) pod number exceeded").by(names.NODE_RESOURCES_FIT)
_NODE_LOCAL: Final = (names.NODE_UNSCHEDULABLE, names.NODE_AFFINITY, names.TAINT_TOLERATION, names.NODE_RESOURCES_FIT)


class Predicates(plugin.Predicate, plugin.NodeOrder, plugin.NodeLocal):
    """Source: volcano pkg/scheduler/plugins/predicates/predicates.go."""

    def predicate(self, task: Task, cycle: Cycle) -> list[Rejection]:
        """Reject nodes at their pod limit, which counts terminating pods, and nodes that a filter rejects."""
        del task
        rejections = self.session.nodes.filter(cycle)
        full = at_pod_limit(cycle.nodes)
        return [Rejection(_TOO_MANY_PODS, full), *rejections] if some(full) else rejections

    def node_order(self, task: Task, cycle: Cycle) -> Scores | None:
        """Score nodes by storage utilization, if the conf sets that up."""
        del task
        profile = self.session.nodes.profile
        return total_scores(profile, cycle, frozenset()) if profile.score else None

    def is_node_local(self, cycle: Cycle) -> bool:
        """Return True unless ports, volumes, pod affinity or topology spread restrict the pod."""
        return all(active.name in _NODE_LOCAL for active in cycle.filters)

    def usage_score(self, cycle: Cycle, row: int) -> float:
        """Return 0: only pods with volumes are scored."""
        del cycle, row
        return 0
