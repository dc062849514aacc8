"""Recognizes and removes cordons and the taints that reflect node conditions."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import numpy as np
from msgspec.structs import replace

from scheduler.api.objects import Taint
from scheduler.api.reservation import without_reservation
from scheduler.api.tolerations import NO_SCHEDULE

if TYPE_CHECKING:
    from scheduler.api.objects import Node
    from scheduler.framework.explain.survey import Survey

CORDON: Final = Taint(key="node.kubernetes.io/unschedulable", effect=NO_SCHEDULE)
CONDITION_PREFIXES: Final = ("node.kubernetes.io/", "node.cloudprovider.kubernetes.io/")
"""Taints that Kubernetes sets for as long as something is wrong with a node."""
_AUTOSCALER_TAINTS: Final = ("ToBeDeletedByClusterAutoscaler", "DeletionCandidateOfClusterAutoscaler")


def without_taints(keys: frozenset[str], node: Node, *, uncordoned: bool = False) -> Node:
    """Return the node without the taints that have these keys."""
    taints = tuple(taint for taint in node.spec.taints if taint.key not in keys)
    closed = node.spec.unschedulable and not uncordoned
    return replace(node, spec=replace(node.spec, taints=taints, unschedulable=closed))


def made_healthy(node: Node) -> Node:
    """Return the node without its cordon, and without the taints that reflect its state rather than its type."""
    keys = (taint.key for taint in node.spec.taints)
    passing = frozenset(key for key in keys if key.startswith(CONDITION_PREFIXES) or key in _AUTOSCALER_TAINTS)
    return without_taints(passing, without_reservation(node), uncordoned=True)


def is_healthy(survey: Survey) -> np.ndarray[Any, np.dtype[np.bool_]]:
    """Return a mask of the nodes that have no cordon or condition taint."""
    table = survey.state.nodes
    lists: list[Any] = table.taints.values
    fine = np.array([not any(taint.key.startswith(CONDITION_PREFIXES) for taint in taints) for taints in lists])
    size = len(survey.live)
    found: np.ndarray[Any, np.dtype[np.bool_]] = fine[table.taints.ids[:size]] & ~table.unschedulable[:size]
    return found
