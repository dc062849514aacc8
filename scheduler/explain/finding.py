"""Searches pods and nodes by name."""

from __future__ import annotations

import heapq
from itertools import chain, count
from typing import TYPE_CHECKING, TypeVar

from scheduler.explain.pod_view import PENDING, SCHEDULED
from scheduler.explain.views import Found, FoundPod

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.scheduler import Scheduler

K = TypeVar("K", bound="tuple[bool, str] | tuple[bool, str, str, str]")


def find(scheduler: Scheduler, text: str, limit: int, others: Iterable[PodInfo] = ()) -> Found:
    """Return at most `limit` pods and `limit` nodes whose names contain `text`, ignoring case.

    A slash separates the end of a namespace from the start of a pod name. Exact and prefix matches come first, then
    names in sorted order, so results are stable. This is one linear scan that retains only the best matches: searches
    are too rare to justify updating an index on every pod event. `others` are pending pods outside the queue.
    """
    wanted, state = text.lower(), scheduler.state
    waiting = (pod for pod in chain(scheduler.unscheduled, others) if state.pods.get(pod.uid) is None)
    pods, pod_count = _smallest(limit, _pod_keys(chain(state.pods, waiting), wanted))
    nodes, node_count = _smallest(limit, _node_keys(state.nodes.rows, wanted))
    return Found(
        pods=tuple(_found_pod(scheduler, *key) for _, *key in pods),
        pod_count=pod_count,
        nodes=tuple(name for _, name in nodes),
        node_count=node_count,
    )


def _pod_keys(pods: Iterable[PodInfo], wanted: str) -> Iterable[tuple[bool, str, str, str]]:
    """Return a sort key for each matching pod: (is a weaker match, name, namespace, UID)."""
    namespace, slash, start = wanted.partition("/")
    if slash:
        return (
            (pod.namespace != namespace, pod.name, pod.namespace, pod.uid)
            for pod in pods
            if pod.name.startswith(start) and pod.namespace.endswith(namespace)
        )
    return ((not pod.name.startswith(wanted), pod.name, pod.namespace, pod.uid) for pod in pods if wanted in pod.name)


def _node_keys(names: Iterable[str], wanted: str) -> Iterable[tuple[bool, str]]:
    return ((not name.startswith(wanted), name) for name in names if wanted in name)


def _found_pod(scheduler: Scheduler, name: str, namespace: str, uid: str) -> FoundPod:
    placed = scheduler.state.pods.get(uid)
    state = PENDING if placed is None or scheduler.state.is_assumed(uid) else SCHEDULED
    return FoundPod(pod=f"{namespace}/{name}", state=state, node=placed.node_name if placed is not None else "")


def _smallest(limit: int, keys: Iterable[K]) -> tuple[list[K], int]:
    """Return the `limit` smallest keys, and the total number of keys."""
    counter = count()
    best = heapq.nsmallest(limit, zip(keys, counter, strict=False))
    return [key for key, _ in best], next(counter)
