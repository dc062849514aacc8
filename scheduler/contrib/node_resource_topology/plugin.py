"""The plugin's extension points and explanations."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import numpy as np

from scheduler import sdk
from scheduler.contrib.node_resource_topology.alignment import INVALID, MESSAGES, verdicts
from scheduler.contrib.node_resource_topology.columns import Columns
from scheduler.contrib.node_resource_topology.demand import demand_of
from scheduler.contrib.node_resource_topology.ledger import DiscardReserved, Ledger, Mirror
from scheduler.contrib.node_resource_topology.over_reserve import OverReserve
from scheduler.contrib.node_resource_topology.scoring import scores
from scheduler.contrib.node_resource_topology.shortfall import misalignment
from scheduler.contrib.node_resource_topology.simulated import Simulated
from scheduler.contrib.node_resource_topology.topology import TOPOLOGIES, read_topology

if TYPE_CHECKING:
    from collections.abc import Callable, Hashable, Iterable, Iterator

    from scheduler.contrib.node_resource_topology.args import NodeResourceTopologyMatchArgs
    from scheduler.contrib.node_resource_topology.columns import Rows

_DESCRIBED_NODES: Final = 3


class NodeResourceTopologyMatch(
    sdk.PreFilterPlugin,
    sdk.FilterPlugin,
    sdk.ScorePlugin,
    sdk.ReservePlugin,
    sdk.PostBindPlugin,
    sdk.EnqueueExtensions,
    sdk.FilterExplainer,
):
    """Keeps pods off nodes whose topology manager would refuse them, and ranks nodes by their NUMA cells."""

    name = "NodeResourceTopologyMatch"
    watches = (TOPOLOGIES,)
    depends = sdk.Change.ALLOCATABLE
    sees_labels = False
    hints_see_labels = False

    def __init__(self, args: NodeResourceTopologyMatchArgs, handle: sdk.Handle) -> None:
        self._args, self._handle = args, handle
        if args.discard_reserved_nodes:
            self._use(DiscardReserved(handle))
        else:
            self._use(OverReserve(handle, args) if args.cache_resync_period_seconds > 0 else Ledger(handle))

    def _use(self, ledger: Ledger) -> None:
        self.ledger = ledger
        self._columns = Columns(self._handle.state, ledger)

    def _current(self, cycle: sdk.Cycle) -> Columns:
        self.ledger.catch_up(cycle)
        self._columns.refresh()
        return self._columns

    def take_over(self, former: sdk.Plugin) -> None:
        """Keep the reservations, unless the kind of cache changed."""
        if isinstance(former, NodeResourceTopologyMatch) and type(former.ledger) is type(self.ledger):
            self._use(former.ledger)
            if isinstance(self.ledger, OverReserve):
                self.ledger.args = self._args

    def copy_history(self, original: sdk.Plugin) -> None:
        """Decide from the original's ledger."""
        if isinstance(original, NodeResourceTopologyMatch):
            self._use(Mirror(original.ledger))

    def begin_simulation(self) -> None:
        """Replace the cache with a model of the kubelet and the exporter."""
        self._use(Simulated(self._handle))

    def simulation_notes(self) -> Iterable[str]:
        """Return the limits of that model."""
        return self.ledger.notes() if isinstance(self.ledger, Simulated) else ()

    def pre_filter(self, cycle: sdk.Cycle) -> None:
        """Accept every pod. Configurations for scheduler-plugins may enable this extension point."""
        del cycle

    def pre_filter_is_constant(self, cycle: sdk.Cycle) -> bool:
        """Return True: the result never changes."""
        del cycle
        return True

    def epoch(self, cycle: sdk.Cycle) -> Hashable:
        """Return a number that changes with any node's topology."""
        return self._current(cycle).version

    def filter_key(self, cycle: sdk.Cycle) -> Hashable:
        """Return the pod's demand, which is all that the results depend on."""
        return demand_of(cycle.shape)

    score_key = filter_key

    def filter(self, cycle: sdk.Cycle, nodes: sdk.NodeView) -> sdk.Codes | None:
        """Reject the nodes on which the pod cannot be aligned, or whose topology cannot be trusted."""
        demand = demand_of(cycle.shape)
        if demand.exempt:
            return None
        columns, rows = self._current(cycle), nodes.indices
        codes = columns.results(("filter", demand), rows, lambda some: verdicts(columns, some, demand))
        self.ledger.note_rejected(rows[codes > INVALID])
        return codes

    def status(self, cycle: sdk.Cycle, code: int) -> sdk.Status:
        """Return the message of scheduler-plugins."""
        del cycle
        return sdk.unschedulable(MESSAGES[code])

    def score(self, cycle: sdk.Cycle, nodes: sdk.NodeView) -> sdk.Scores:
        """Rank the nodes for a Guaranteed pod. All nodes are equally good for other pods."""
        demand = demand_of(cycle.shape)
        if not demand.guaranteed:
            return np.full(len(nodes), sdk.MAX_NODE_SCORE, np.int64)
        columns, strategy = self._current(cycle), self._args.scoring_strategy
        found = columns.results(("score", demand), nodes.indices, lambda some: scores(columns, some, demand, strategy))
        return found.astype(np.int64)

    def reserve(self, cycle: sdk.Cycle, node: str) -> None:
        """Tell the cache about the pod."""
        self.ledger.reserve(cycle.pod, node)

    def unreserve(self, cycle: sdk.Cycle, node: str) -> None:
        """Undo `reserve`."""
        self.ledger.unreserve(cycle.pod, node)

    def post_bind(self, cycle: sdk.Cycle, node: str) -> None:
        """Reopen a node that `discardReservedNodes` closed."""
        self.ledger.bound(cycle.pod, node)

    def events_to_register(self) -> list[sdk.EventHint]:
        """Retry a pod when another is deleted, or a node or topology is added or changes."""
        action, resource = sdk.ActionType, sdk.EventResource
        return [
            sdk.EventHint(resource.POD, action.DELETE),
            sdk.EventHint(resource.NODE, action.ADD | action.UPDATE_NODE_ALLOCATABLE),
            sdk.EventHint(TOPOLOGIES, action.ADD | action.UPDATE),
        ]

    def describe_rejection(self, survey: sdk.Survey, status: sdk.Status, rows: Rows) -> list[tuple[sdk.Words, Rows]]:
        """Describe the rejected nodes as one group."""
        del survey
        if MESSAGES[INVALID] in status.reasons:
            what = "no trustworthy NUMA topology"
        else:
            what = f"no NUMA cell with room for {'the pod' if 'cannot align pod' in status.reasons else 'a container'}"
        return [(sdk.Words(f"has {what}", f"have {what}"), rows)]

    def facts(self, survey: sdk.Survey, why: Callable[[list[int]], str]) -> Iterator[str]:
        """Say which cell lacks what, on the nodes with the fewest other obstacles."""
        del why
        demand = demand_of(survey.pod.shape)
        for row in survey.rows(self.name)[:_DESCRIBED_NODES].tolist():
            node = survey.state.nodes.name(row)
            topology = self.ledger.topology(node)
            if topology is not None and topology.problem:
                yield f"The topology of {node} cannot be used, because {topology.problem}."
            elif topology is not None and (text := misalignment(topology, demand)):
                cached = isinstance(self.ledger, OverReserve)
                yield f"On {node}, {text}." + (" Recent pods count in every cell until a resync." if cached else "")

    def node_objects(self, survey: sdk.Survey, like: sdk.Node, new: sdk.Node) -> Iterator[tuple[str, Any]]:
        """Give a suggested node the cells of its model, with everything allocatable free."""
        del survey
        model = self._handle.watched(TOPOLOGIES).get("", like.metadata.name)
        if model is not None and not read_topology(model).problem:
            empty = {**model, "metadata": {"name": new.metadata.name}, "zones": list(map(_emptied, model["zones"]))}
            yield TOPOLOGIES.key, TOPOLOGIES.stored(empty)


def _emptied(zone: dict[str, Any]) -> dict[str, Any]:
    resources = zone.get("resources") or ()
    return {
        **zone,
        "resources": [{**each, "available": each.get("allocatable", each["available"])} for each in resources],
    }
