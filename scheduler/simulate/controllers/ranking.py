"""Orders pods for deletion like pkg/controller/controller_utils.go, except that restarts are ignored."""

from __future__ import annotations

import math
from collections import Counter
from typing import TYPE_CHECKING, Final

from scheduler.api.conditions import find_condition
from scheduler.api.times import parse_time

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.api.objects import (
        Pod,
    )

DELETION_COST: Final = "controller.kubernetes.io/pod-deletion-cost"
_PHASES: Final = {"Pending": 0, "Unknown": 1, "Running": 2}


def replica_order(pods: Sequence[Pod], now: float) -> list[Pod]:
    """Return a ReplicaSet's pods in deletion order (ActivePodsWithRanks)."""
    on_node = Counter(pod.spec.node_name for pod in pods)
    return sorted(pods, key=lambda pod: _rank(pod, on_node[pod.spec.node_name], now))


def job_order(pods: Sequence[Pod]) -> list[Pod]:
    """Return a Job's pods in deletion order (ActivePods)."""
    return sorted(
        pods,
        key=lambda pod: (*_state(pod), -_time(_ready_since(pod)), -_time(pod.metadata.creation_timestamp)),
    )


def _state(pod: Pod) -> tuple[bool, int, bool]:
    return bool(pod.spec.node_name), _PHASES.get(pod.status.phase, 0), _ready_since(pod) is not None


def _ready_since(pod: Pod) -> str | None:
    """Return when the pod became ready: "" if unknown, None if it is not ready."""
    ready = find_condition(pod, "Ready")
    return (ready.last_transition_time or "") if ready is not None and ready.status == "True" else None


def _time(text: str | None) -> float:
    return parse_time(text) if text else math.inf


def _rank(pod: Pod, on_node: int, now: float) -> tuple[object, ...]:
    return (
        *_state(pod),
        _cost(pod.metadata.annotations.get(DELETION_COST, "")),
        -on_node,
        _age_bucket(_ready_since(pod), now),
        _age_bucket(pod.metadata.creation_timestamp, now),
        pod.metadata.uid,
    )


def _age_bucket(since: str | None, now: float) -> int:
    """Return the age as the base-2 logarithm of nanoseconds, so that similar ages tie. An unknown age is youngest."""
    if not since:
        return -1
    age = (now - parse_time(since)) * 1e9
    return int(math.log2(age)) if age >= 1 else 0


def _cost(text: str) -> int:
    try:
        return int(text)
    except ValueError:
        return 0
