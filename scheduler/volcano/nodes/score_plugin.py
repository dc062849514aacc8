"""NodeOrder: Volcano's nodeorder score as a plugin for ordinary profiles."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.framework.interface import ScorePlugin
from scheduler.volcano.nodes.scorer import NodeOrderArgs, NodeOrderScorer

if TYPE_CHECKING:
    from scheduler.cache.nodes import NodeView
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.handle import Handle
    from scheduler.framework.interface import Scores


class NodeOrder(ScorePlugin):
    """Scores each node with Volcano's total. It is not scaled to 0..100, which would turn close totals into ties."""

    name = "NodeOrder"
    per_cycle = True
    bounded = True

    def __init__(self, args: NodeOrderArgs, handle: Handle) -> None:
        self.scorer = NodeOrderScorer(args, handle)
        self.watches = tuple(kind for plugin in self.scorer.plugins.values() for kind in plugin.watches)

    def score(self, cycle: Cycle, nodes: NodeView) -> Scores:
        """Return the totals of the feasible nodes, which are the `nodes` of every per-cycle plugin."""
        del nodes
        return self.scorer.totals(cycle)
