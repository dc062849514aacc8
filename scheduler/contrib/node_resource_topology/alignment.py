"""Decides on which nodes a pod can be aligned (scheduler-plugins pkg/noderesourcetopology/filter.go)."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import numpy as np
import numpy.typing as npt

from scheduler.contrib.node_resource_topology.columns import UNREPORTED

if TYPE_CHECKING:
    from scheduler.contrib.node_resource_topology.columns import Columns, Rows
    from scheduler.contrib.node_resource_topology.demand import Demand, Part

INVALID: Final = 1
MESSAGES: Final = {
    INVALID: "invalid node topology data",
    2: "cannot align pod",
    3: "cannot align container",
    4: "cannot align init container",
    5: "cannot align sidecar container",
}
_CODES: Final = {"pod": 2, "app": 3, "init": 4, "sidecar": 5}


def verdicts(columns: Columns, rows: Rows, demand: Demand) -> npt.NDArray[np.uint8]:
    """Return for each row 0 if the pod fits, or else a key of MESSAGES."""
    codes = np.where(columns.blocked[rows], INVALID, 0).astype(np.uint8)
    single, pod_scope = columns.single[rows], columns.pod_scope[rows]
    for scope, chosen in (("pod", single & pod_scope), ("container", single & ~pod_scope)):
        if chosen.any():
            codes[chosen] = _align(columns, rows[chosen], demand, demand.parts(scope))
    return codes


def _align(columns: Columns, rows: Rows, demand: Demand, parts: tuple[Part, ...]) -> npt.NDArray[np.uint8]:
    codes = np.zeros(len(rows), np.uint8)
    free = {resource: columns.available(resource, rows) for resource, amount in demand.whole.requests if amount}
    unconstrained = {resource: (cells == UNREPORTED).all(axis=0) for resource, cells in free.items()}
    for part in parts:
        asked = [(name, amount if demand.is_counted(name) else 0) for name, amount in part.requests if amount]
        fits = np.ones((columns.width, len(rows)), np.bool_)
        for resource, amount in asked:
            fits &= ((free[resource] >= amount) | unconstrained[resource]) & columns.listed(resource, rows)
        aligned = fits.any(axis=0)
        codes[~aligned & (codes == 0)] = _CODES[part.kind]
        if part.kind == "app" and part is not parts[-1]:
            lowest = fits.argmax(axis=0), np.arange(len(rows))  # The kubelet takes the lowest cell that fits.
            for resource, amount in asked:
                free[resource][lowest] -= amount * (aligned & ~unconstrained[resource])
    return codes
