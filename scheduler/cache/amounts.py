"""Converts pod usages to columns in the layout of the node table."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np
import numpy.typing as npt

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.cache.nodes import NodeTable
    from scheduler.cache.shapes import Usage


def amounts(table: NodeTable, usages: Sequence[Usage]) -> npt.NDArray[np.int64]:
    """int64[resources + 3, usages]: requests in the order of the table, nonzero CPU and memory, and 1 for the pod.

    Resources without an index in the table are left out: no node offers them.
    """
    indices = table.resources
    found = np.zeros((max(indices.values()) + 4, len(usages)), np.int64)
    for column, usage in enumerate(usages):
        for name, amount in usage.requests.items():
            if name in indices:
                found[indices[name], column] = amount
        found[-3:, column] = usage.nonzero_cpu, usage.nonzero_memory, 1
    return found
