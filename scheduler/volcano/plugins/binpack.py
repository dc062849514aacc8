"""binpack: prefers the nodes that would be fullest in the resources that the pod requests."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from scheduler.api.resource_names import CPU, MEMORY
from scheduler.cache.changes import Change
from scheduler.framework.resultcache.row_cache import RowCache
from scheduler.framework.runtime.scoring import MAX_NODE_SCORE, view_of
from scheduler.volcano.nodes.columns import demand
from scheduler.volcano.session import plugin

if TYPE_CHECKING:
    from scheduler.cache.nodes import Rows
    from scheduler.cache.pods import PodInfo
    from scheduler.config.volcano.types import PluginOption
    from scheduler.framework.cycle import Cycle
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.nodes.ranking import Scores

_Requests = tuple[tuple[str, float], ...]
_DEPENDS: Final = Change.ALLOCATABLE | Change.REQUESTED


class Binpack(plugin.NodeOrder, plugin.NodeLocal):
    """Source: volcano pkg/scheduler/plugins/binpack/binpack.go."""

    def __init__(self, option: PluginOption, session: plugin.SessionView) -> None:
        super().__init__(option, session)
        arguments = option.arguments
        listed = filter(None, map(str.strip, arguments.get_str("binpack.resources").split(",")))
        keys = {name: f"binpack.resources.{name}" for name in listed} | {CPU: "binpack.cpu", MEMORY: "binpack.memory"}
        self._weights = {name: float(arguments.get_int(key, 1)) for name, key in keys.items()}
        self._scale = float(MAX_NODE_SCORE * arguments.get_int("binpack.weight", 1))
        self._cache = RowCache(_DEPENDS)

    def node_order(self, task: Task, cycle: Cycle) -> Scores | None:
        """Return the weighted mean utilization. While the requests stay the same, only changed nodes are rescored."""
        requests = self._requests(task.pod)
        if not requests or not self._scale:
            return None
        scores = self._cache.refresh(
            cycle.state.nodes,
            compute=lambda view: self._score(requests, view.rows),
            compute_row=lambda row: self._score(requests, row),
            epoch=requests,
        )
        assert scores is not None
        return scores[view_of(cycle).rows].copy()

    def is_node_local(self, cycle: Cycle) -> bool:
        """Return True: a score depends only on the node's usage."""
        del cycle
        return True

    def usage_score(self, cycle: Cycle, row: int) -> float:
        """Return one node's whole score."""
        requests = self._requests(cycle.pod)
        return float(self._score(requests, row)) if requests else 0.0

    def _requests(self, pod: PodInfo) -> _Requests:
        amounts = demand(pod.usage).items()
        return tuple([(name, float(amount)) for name, amount in amounts if amount and self._weights.get(name)])

    def _score(self, requests: _Requests, rows: Rows | int) -> Any:
        """Score one row or many. A resource that a node lacks adds nothing; one that would overflow makes it 0."""
        nodes = self.session.nodes
        total, weights, fits = 0.0, 0.0, True
        for name, amount in requests:
            capacity = nodes.allocatable(name, rows)
            used = (nodes.used(name, rows) + amount) * (capacity != 0)
            fits &= used <= capacity
            total += used * self._weights[name] / (capacity + (capacity == 0))
            weights += self._weights[name]
        return total / weights * self._scale * fits
