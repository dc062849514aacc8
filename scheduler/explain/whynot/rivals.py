"""Finds the other pending pods that would take the room that a change makes."""

from __future__ import annotations

import heapq
from typing import TYPE_CHECKING, Final

from scheduler.explain.whynot.verifier import applied, edited
from scheduler.framework.explain.survey import Survey

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.explain.whynot.verifier import Verifier
    from scheduler.framework.explain.suggestion import Suggestion

_MAX_RIVALS: Final = 256
_MAX_SURVEYS: Final = 8
"""The most rivals that are evaluated for one change. Those with the shape of one that did not fit are skipped."""


def rivals_of(pod: PodInfo, pending: Iterable[PodInfo]) -> list[PodInfo]:
    """Return the first pods of the same profile that are ahead of a pod: by priority, age and their given order."""
    ahead, passed = [], False
    for other in pending:
        passed |= other.uid == pod.uid
        lead = (other.priority - pod.priority, pod.created - other.created, not passed)
        waits = other.gates or other.terminating or other.group or other.nominated_node_name
        if lead > (0, 0, False) and other.scheduler_name == pod.scheduler_name and not waits:
            ahead.append(other)
    return heapq.nsmallest(_MAX_RIVALS, ahead, key=lambda other: (-other.priority, other.created))


def takers(verifier: Verifier, change: Suggestion, rivals: Sequence[PodInfo]) -> list[PodInfo]:
    """Return the rivals that would leave no room for the pod after a change, or none if room is left.

    Each rival is assumed on one of the opened nodes, if it fits there and nowhere else. Devices are not allocated, so
    a rival with claims counts as taking those that the pod needs.
    """
    if not rivals or change.evicts or not (change.nodes or change.new or change.gone or change.objects):
        return []
    state, found = verifier.state, []

    def feasible(pod: PodInfo) -> set[str]:
        return set(Survey(state, verifier.profile, pod).names)

    with applied(state, change) as possible, state.what_if() as trial:
        pod = edited(verifier.pod, change, state)
        opened, surveys, hopeless = feasible(pod) if possible else set(), 0, set()
        for rival in rivals:
            if not opened or surveys == _MAX_SURVEYS:
                break
            if rival.shape in hopeless or state.pods.get(rival.uid) is not None:
                continue
            surveys += 1
            if not (nodes := feasible(rival)) or not nodes <= opened:
                hopeless.add(rival.shape)
                continue
            found.append(trial.add(rival, min(nodes)))
            contested = rival.shape.pod.spec.resource_claims and pod.shape.pod.spec.resource_claims
            opened &= feasible(pod) - ({min(nodes)} if contested else set())
    return [] if opened else found
