"""Computes the plugins' queueing hints for a case's events."""

from __future__ import annotations

import logging
from typing import TYPE_CHECKING, Any, Final

from scheduler.api.objects import Node, Pod
from scheduler.cache.pods import PodInfo
from scheduler.cycle.cluster_events import node_events, pod_events
from scheduler.framework.events import ActionType, ClusterEvent, EventHint, EventResource, QueueingHint
from scheduler.queue.hints import HintMap

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.cache.state import ClusterState
    from scheduler.framework.runtime.profile import Profile

log = logging.getLogger(__name__)

QUEUE: Final = "Queue"
QUEUE_SKIP: Final = "QueueSkip"


ObservedEvent = dict[str, Any]
"""{"event": label, "hints": {plugin: "Queue" or "QueueSkip"}}, for all plugins registered for the event."""


def hints_of(
    state: ClusterState, profile: Profile, pod: PodInfo, changes: Sequence[tuple[Any, Any]]
) -> list[list[ObservedEvent]]:
    """Return the cluster events and hints for each change, given as (old object or None, new object or None).

    Every plugin's hint runs, whether or not it rejected the pod. The caches are not modified.
    """
    hints = HintMap([profile], _unobserved)
    return [_heard(hints, profile, pod, *_known(state, old, new)) for old, new in changes]


def _known(state: ClusterState, old: Any, new: Any) -> tuple[Any, Any]:
    """Convert pods to PodInfo, which hints expect."""
    return tuple(state.info(item) if isinstance(item, Pod) else item for item in (old, new))  # type: ignore[return-value]


def _heard(hints: HintMap, profile: Profile, pod: PodInfo, old: Any, new: Any) -> list[ObservedEvent]:
    heard = []
    for event in _events(pod, old, new):
        # The queue replaces the old pod with the updated one before it runs hints.
        asking = new if event.resource is EventResource.TARGET_POD else pod
        answers: dict[str, str] = {}
        for plugin, hint in hints.hints(event).get(profile.name, ()):
            if answers.get(plugin) != QUEUE:
                answers[plugin] = _answer(plugin, hint, asking, old, new)
        heard.append({"event": event.label, "hints": answers})
    return heard


def _answer(plugin: str, hint: EventHint, pod: PodInfo, old: Any, new: Any) -> str:
    if hint.hint is None:
        return QUEUE
    try:
        return QUEUE if hint.hint(pod, old, new) is QueueingHint.QUEUE else QUEUE_SKIP
    except Exception:  # as in the queue, a failing hint counts as Queue
        log.exception("Hint of plugin %s failed", plugin)
        return QUEUE


def _events(pod: PodInfo, old: Any, new: Any) -> list[ClusterEvent]:
    present = old if new is None else new
    action = ActionType.DELETE if new is None else ActionType.ADD if old is None else ActionType.UPDATE
    if isinstance(present, Node):
        if action is ActionType.UPDATE:
            return node_events(old, new)
        return [ClusterEvent(EventResource.NODE, action)]
    if not isinstance(present, PodInfo):
        return [ClusterEvent(EventResource.of(type(present).__name__), action)]
    if action is ActionType.UPDATE:
        return pod_events(old, new, target=new.uid == pod.uid)
    held = present.node_name or (present.nominated_node_name and action is ActionType.DELETE)
    return [ClusterEvent(EventResource.ASSIGNED_POD, action)] if held else []


def _unobserved(_plugin: str, _event: str, _answer: str, _seconds: float) -> None:
    """Do nothing: a case's hints are not recorded in metrics."""
