"""Compares a group's minResources with the free resources of the cluster (scheduler-plugins, CheckClusterResource)."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import numpy as np

from scheduler.sdk import NodeView, PluginError
from scheduler.sdk.resources import Quantity, QuantityError, parse_quantity

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

    from scheduler.contrib.coscheduling.pod_group import PodGroup
    from scheduler.sdk import ClusterState, PodInfo

_ON_EVERY_NODE: Final = ("cpu", "memory", "ephemeral-storage", "pods")


def resource_gap(state: ClusterState, group: PodGroup, members: Iterable[str]) -> dict[str, Quantity]:
    """Return the missing amount of each resource. What the `members` (UIDs) use counts as free.

    Raises PluginError for an invalid quantity.
    """
    own = [pod for uid in members if (pod := state.pods.get(uid)) is not None and pod.node_name in state.nodes]
    wanted = {**(group.spec.min_resources or {}), "pods": str(group.spec.min_member)}
    gap = {}
    for name, text in sorted(wanted.items()):
        # The search ends at the first node that completes the amount, so overcommitted nodes after it do not count.
        sums = np.cumsum(_free(state, name, own), dtype=object)
        most, total = (int(sums.max()), int(sums[-1])) if len(sums) else (0, 0)
        try:
            amount = parse_quantity(text)
            if _quantity(name, most) < amount:
                gap[name] = amount - _quantity(name, total)
        except QuantityError as exc:
            meta = group.metadata
            raise PluginError(f"PodGroup {meta.namespace}/{meta.name}: spec.minResources.{name}: {exc}") from exc
    return gap


def gap_message(gap: Mapping[str, Quantity]) -> str:
    """Return the message of scheduler-plugins, which prints the fields of Go's Quantity."""
    items = (f"{name}:{{{{{one.unscaled} {one.scale}}} {{<nil>}}  {one.format}}}" for name, one in gap.items())
    return f"resource gap: map[{' '.join(items)}]"


def _free(state: ClusterState, name: str, own: list[PodInfo]) -> list[int]:
    nodes = NodeView(state.nodes)
    allocatable = nodes.allocatable(name)
    counted = state.nodes.live[: len(nodes)] & (name in _ON_EVERY_NODE or allocatable > 0)
    if not counted.any():
        return []
    free = allocatable - nodes.requested(name)
    for pod in own:
        free[pod.row] += 1 if name == "pods" else pod.usage.requests.get(name, 0)
    amounts: list[int] = free[counted].tolist()
    return amounts


def _quantity(name: str, amount: int) -> Quantity:
    return Quantity(amount, -3 if name == "cpu" else 0, big=False, form="DecimalSI")
