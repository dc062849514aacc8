"""Tracks which pods are available, and resolves limits given as percentages."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.api.conditions import find_condition

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.api.objects import Pod


def is_available(pod: Pod) -> bool:
    """Return whether a pod is bound and not known to be unready. A pod that the simulation binds is ready at once."""
    ready = find_condition(pod, "Ready")
    return bool(pod.spec.node_name) and (ready is None or ready.status == "True")


def scaled(limit: int | str, total: int, *, round_up: bool = True) -> int:
    """Return a count, or a percentage of `total`. Raises ValueError for any other value."""
    if isinstance(limit, int) and limit >= 0:
        return limit
    if isinstance(limit, int) or not (limit.endswith("%") and limit[:-1].isdecimal()):
        raise ValueError(f"{limit!r} must be a non-negative integer or a percentage such as 25%")
    return (int(limit[:-1]) * total + (99 if round_up else 0)) // 100


class PodSet:
    """Pods of one namespace by name, with the subset that is unavailable."""

    def __init__(self, pods: Iterable[Pod] = ()) -> None:
        self.pods: dict[str, Pod] = {}
        self.unavailable: dict[str, Pod] = {}
        for pod in pods:
            self.put(pod)

    def __len__(self) -> int:
        return len(self.pods)

    @property
    def available(self) -> int:
        """The number of available pods."""
        return len(self.pods) - len(self.unavailable)

    def put(self, pod: Pod) -> None:
        """Add or update a pod."""
        name = pod.metadata.name
        self.pods[name] = pod
        if is_available(pod):
            self.unavailable.pop(name, None)
        else:
            self.unavailable[name] = pod

    def discard(self, name: str) -> None:
        """Remove a pod if it is present."""
        self.pods.pop(name, None)
        self.unavailable.pop(name, None)
