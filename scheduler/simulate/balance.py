"""Measures how evenly and how tightly pods are packed in a simulated cluster."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import msgspec
import numpy as np

from scheduler.api.conditions import is_terminal
from scheduler.cache.nodes import CPU, MEMORY
from scheduler.client.kinds import PODS
from scheduler.simulate.whatif.pods import belongs_to_node

if TYPE_CHECKING:
    from scheduler.simulate.simulation import Simulation

_RESOURCES: Final = {"cpu": CPU, "memory": MEMORY}


class Share(msgspec.Struct, frozen=True):
    """A node and the requested fraction of its allocatable amount, where 1 is all of it."""

    node: str
    share: float


class ResourceBalance(msgspec.Struct, frozen=True, rename="camel"):
    """The use of one resource across the nodes that have it.

    `requested` and `allocatable` are sums, in milli-CPU or bytes. `of_nodes_in_use` is the requested fraction on the
    nodes in use, `deviation` is the standard deviation of the nodes' fractions, and `most_loaded` lists the fullest
    nodes.
    """

    requested: int
    allocatable: int
    share: float
    of_nodes_in_use: float
    deviation: float
    most_loaded: tuple[Share, ...]


class Balance(msgspec.Struct, frozen=True, rename="camel"):
    """The resource use of all nodes. A node is in use if it runs a pod other than a DaemonSet or static pod."""

    nodes: int
    in_use: int
    empty: int
    resources: dict[str, ResourceBalance]


def balance(simulation: Simulation, *, most: int = 3) -> Balance:
    """Measure the cluster's current CPU and memory use, and list the `most` fullest nodes for each."""
    table = simulation.scheduler.state.nodes
    live = np.flatnonzero(table.live[: table.size])
    used = np.zeros(table.size, np.bool_)
    for pod in simulation.cluster.list(PODS):
        row = table.rows.get(pod.spec.node_name)
        if row is not None and not is_terminal(pod) and not belongs_to_node(pod):
            used[row] = True
    in_use = int(np.count_nonzero(used[live]))
    resources = {}
    for name, index in _RESOURCES.items():
        rows = live[table.allocatable[index, live] > 0]
        allocatable, requested = table.allocatable[index, rows], table.requested[index, rows]
        shares = requested / allocatable
        busy = used[rows]
        fullest = np.argsort(-shares, kind="stable")[:most].tolist()
        resources[name] = ResourceBalance(
            requested=int(requested.sum()),
            allocatable=int(allocatable.sum()),
            share=_share(int(requested.sum()), int(allocatable.sum())),
            of_nodes_in_use=_share(int(requested[busy].sum()), int(allocatable[busy].sum())),
            deviation=round(float(shares.std()), 4) if len(rows) else 0.0,
            most_loaded=tuple(Share(table.name(int(rows[i])), round(float(shares[i]), 4)) for i in fullest),
        )
    return Balance(nodes=len(live), in_use=in_use, empty=len(live) - in_use, resources=resources)


def _share(part: int, whole: int) -> float:
    return round(part / whole, 4) if whole else 0.0
