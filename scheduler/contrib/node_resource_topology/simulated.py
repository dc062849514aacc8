"""Stands in for the kubelet and the exporter in a simulation, where nothing updates the topology objects."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.contrib.node_resource_topology.demand import demand_of
from scheduler.contrib.node_resource_topology.ledger import Ledger
from scheduler.contrib.node_resource_topology.shortfall import shortfalls

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler import sdk
    from scheduler.contrib.node_resource_topology.demand import Demand, Part
    from scheduler.contrib.node_resource_topology.topology import Topology

Charge = list[tuple[int, str, int]]
"""The (cell position, resource, amount) that a pod holds."""


class Simulated(Ledger):
    """Takes the objects as counting the pods of the input, and subtracts each later pod from the cells it would get."""

    def __init__(self, handle: sdk.Handle) -> None:
        self._original = frozenset(pod.uid for pod in handle.state.pods)
        self._touched = handle.state.pods.follow()
        self._held: dict[str, dict[str, Charge]] = {}
        self._released: dict[tuple[str, str], Charge] = {}
        """Explanations remove pods and put them back, and they must return to the same cells."""
        super().__init__(handle)

    def topology(self, node: str) -> Topology | None:
        """Return the input's topology, less the pods placed since."""
        latest, held = self._latest.get(node), self._held.get(node)
        if latest is None or not held:
            return latest
        return latest.less(taken for charge in held.values() for taken in charge)

    def catch_up(self, cycle: sdk.Cycle) -> None:
        """Charge the new pods, and release those that left."""
        pods = self._handle.state.pods
        while self._touched and cycle.trial is None:
            node = self._touched.pop()
            if node in self._latest:
                self._recount(node, {pod.uid: pod for pod in pods.on_node(node) if pod.uid not in self._original})

    def notes(self) -> Iterator[str]:
        """Yield the limits of the model that apply to this input."""
        missing = sorted(self._handle.state.nodes.rows.keys() - self._latest.keys())
        if missing:
            names = ", ".join(missing[:3]) + (f" and {len(missing) - 3:,} more" if len(missing) > 3 else "")
            yield (
                f"NUMA alignment is not checked on {names}, for lack of a NodeResourceTopology;"
                " --add-nodes does not copy these objects"
            )
        yield from (f"node {node}: {each.problem}" for node, each in sorted(self._latest.items()) if each.problem)
        if self._latest:
            yield (
                "placed pods are subtracted from their NUMA cells at once, without an exporter's delay;"
                " pods that already ran do not free their cells when they are removed"
            )

    def _recount(self, node: str, pods: dict[str, sdk.PodInfo]) -> None:
        held = self._held.setdefault(node, {})
        if held.keys() == pods.keys():
            return
        for uid in held.keys() - pods.keys():
            self._released[node, uid] = held.pop(uid)
        for uid in sorted((uid for uid in pods if uid not in held), key=lambda uid: (node, uid) not in self._released):
            free, charge = self.topology(node), self._released.pop((node, uid), None)
            assert free is not None
            held[uid] = charge if charge and _is_free(free, charge) else allocate(free, demand_of(pods[uid].shape))
        self.changed.add(node)


def _is_free(topology: Topology, charge: Charge) -> bool:
    for position, resource, amount in charge:
        if position >= len(topology.cells) or topology.cells[position].available.get(resource, 0) < amount:
            return False
        topology = topology.less([(position, resource, amount)])
    return True


def allocate(topology: Topology, demand: Demand) -> Charge:
    """Return what the kubelet would pin: from the lowest cell that fits, or else from all cells in order."""
    charge: Charge = []
    of_pod = _positions(topology, demand, demand.whole) if topology.manager.scope == "pod" else None
    for part in demand.containers:
        free = topology.less(charge)
        positions = of_pod or _positions(free, demand, part)
        for resource, amount in demand.exclusive(part, topology.resources):
            for position in positions:
                if taken := min(amount, free.cells[position].available.get(resource, 0)):
                    charge.append((position, resource, taken))
                    amount -= taken
    return charge


def _positions(topology: Topology, demand: Demand, part: Part) -> list[int]:
    lacking = shortfalls(topology, demand, part)
    return sorted(range(len(lacking)), key=lambda position: bool(lacking[position]))
