"""Runs queueing hints to decide which pods an event requeues."""

from __future__ import annotations

import enum
import logging
import time
from collections.abc import Callable, Iterable, Mapping
from typing import TYPE_CHECKING, Final

from scheduler.api.kinds import Kind
from scheduler.cache.pods import PodInfo
from scheduler.cache.shapes import PinnedShape
from scheduler.framework.events import ActionType, ClusterEvent, EventHint, EventResource, OfProfile, QueueingHint
from scheduler.framework.extenders import EXTENDER
from scheduler.framework.interface import (
    EnqueueExtensions,
    FilterPlugin,
    PermitPlugin,
    Plugin,
    PreEnqueuePlugin,
    PreFilterPlugin,
    ReservePlugin,
)
from scheduler.queue.claim_events import FOR_USERS_ONLY
from scheduler.queue.plugin_errors import PluginErrors

if TYPE_CHECKING:
    from scheduler.cache.shapes import PodBody, PodShape
    from scheduler.framework.runtime.profile import Profile
    from scheduler.queue.entry import QueuedPod

log = logging.getLogger(__name__)

_POD_RESOURCES: Final = (EventResource.ASSIGNED_POD, EventResource.UNSCHEDULED_POD, EventResource.TARGET_POD)
_ANYTHING: Final = tuple(
    EventHint(resource, ActionType.ALL)
    for resource in (
        *_POD_RESOURCES,
        EventResource.NODE,
        EventResource.PERSISTENT_VOLUME,
        EventResource.PERSISTENT_VOLUME_CLAIM,
        EventResource.CSI_NODE,
        EventResource.CSI_DRIVER,
        EventResource.CSI_STORAGE_CAPACITY,
        EventResource.STORAGE_CLASS,
        EventResource.RESOURCE_CLAIM,
        EventResource.DEVICE_CLASS,
    )
)
"""The events assumed for a plugin that registers none (UnrollWildCardResource)."""

_REJECTORS: Final = (PreEnqueuePlugin, PreFilterPlugin, FilterPlugin, ReservePlugin, PermitPlugin)
"""The extension points that can reject a pod. Only their plugins register events."""

Observer = Callable[[str, str, str, float], None]
"""(plugin, event label, "Queue" or "QueueSkip" or "Error", seconds)."""


class Reach(enum.Enum):
    """The pods that an event may requeue, among those rejected by the same plugins."""

    NOBODY = enum.auto()
    USERS = enum.auto()
    """Those that use the event's claim."""
    EVERYBODY = enum.auto()


def is_wildcard(event: ClusterEvent) -> bool:
    """Return whether an event is a wildcard, which moves all pods (ClusterEventIsWildCard)."""
    return event.resource is EventResource.WILDCARD and event.action == ActionType.ALL


def matches(registered: EventHint, event: ClusterEvent) -> bool:
    """Return whether an event matches a registration (MatchClusterEvents).

    A generic update matches only registrations for all updates.
    """
    wanted = registered.resource
    if wanted is EventResource.WILDCARD and registered.actions == ActionType.ALL:
        return True
    return (
        (
            wanted is EventResource.WILDCARD
            or wanted is event.resource
            or (wanted is EventResource.POD and event.resource in _POD_RESOURCES)
        )
        and bool(registered.actions & event.action)
        and event.action <= registered.actions
    )


def events_of(plugin: Plugin) -> tuple[EventHint, ...]:
    """Return a plugin's events: all by default, and none if it cannot reject pods."""
    if not isinstance(plugin, _REJECTORS):
        return ()
    if isinstance(plugin, EnqueueExtensions):
        try:
            return tuple(map(_resolve, plugin.events_to_register()))
        except Exception:
            log.exception("Plugin %s failed to register its events; every event will requeue its pods", plugin.name)
    return (*_ANYTHING, *(_resolve(EventHint(kind, ActionType.ALL)) for kind in plugin.watches))


def _resolve(registered: EventHint) -> EventHint:
    """Replace a Kind with its EventResource, and pass objects to the hint in the declared type."""
    kind, hint = registered.resource, registered.hint
    if not isinstance(kind, Kind):
        return registered

    def typed(pod: PodInfo, old: object, new: object) -> QueueingHint:
        return QueueingHint.QUEUE if hint is None else hint(pod, old and kind.read(old), new and kind.read(new))

    return EventHint(EventResource.of(kind.key), registered.actions, typed, registered.per_pod)


class HintMap:
    """Caches the hints to run for each profile and event."""

    def __init__(self, profiles: Iterable[Profile], observe: Observer, errors: PluginErrors | None = None) -> None:
        self._errors = errors or PluginErrors()
        self._observe = observe
        self.decider = ""
        """The plugin whose hint decided the last strategy, or "" if no hint ran."""
        self._hints: dict[str, list[tuple[str, EventHint]]] = {}
        self._label_readers: dict[str, frozenset[str]] = {}
        self._out_of_tree: dict[str, frozenset[str]] = {}
        self._in_tree: dict[str, frozenset[str]] = {}
        self._per_pod: dict[str, frozenset[str]] = {}
        self._by_event: dict[ClusterEvent, Mapping[str, list[tuple[str, EventHint]]]] = {}
        for profile in profiles:
            self.set(profile)

    def set(self, profile: Profile) -> None:
        """Replace a profile's hints with those of its current plugins."""
        hints = [(plugin.name, hint) for plugin in profile.plugins.values() for hint in events_of(plugin)]
        if profile.extenders:
            # Extenders register no events, so any event may help.
            hints += [(EXTENDER, hint) for hint in _ANYTHING]
        self._hints[profile.name] = hints
        self._label_readers[profile.name] = frozenset(
            plugin.name
            for plugin in profile.plugins.values()
            if isinstance(plugin, EnqueueExtensions) and plugin.hints_see_labels
        )
        self._out_of_tree[profile.name] = frozenset(
            name
            for name, plugin in profile.plugins.items()
            if plugin.out_of_tree and isinstance(plugin, EnqueueExtensions)
        )
        self._in_tree[profile.name] = frozenset(name for name, each in profile.plugins.items() if not each.out_of_tree)
        self._per_pod[profile.name] = frozenset(name for name, hint in hints if hint.per_pod)
        self._by_event.clear()

    def kind_of(self, entry: QueuedPod) -> PodShape | PodBody | QueuedPod:
        """Return the object that a pod shares with all pods that get the same hint results.

        That is its shared shape, or its body if no rejecting plugin reads labels. Out-of-tree hints may read any field,
        so their pods are not grouped.
        """
        if not self._per_pod[entry.pod.scheduler_name].isdisjoint(entry.rejectors):
            return entry
        if not self._out_of_tree[entry.pod.scheduler_name].isdisjoint(entry.rejectors):
            return entry.pod.shape
        shape = entry.pod.shape.shared
        if isinstance(shape, PinnedShape) or not self._label_readers[entry.pod.scheduler_name].isdisjoint(
            entry.rejectors
        ):
            return shape
        return shape.body

    def hints(self, event: ClusterEvent) -> Mapping[str, list[tuple[str, EventHint]]]:
        """Return the matching (plugin name, hint) pairs by profile, omitting profiles without any."""
        found = self._by_event.get(event)
        if found is None:
            matching = {
                profile: [(name, hint) for name, hint in hints if matches(hint, event)]
                for profile, hints in self._hints.items()
            }
            found = self._by_event[event] = {profile: hints for profile, hints in matching.items() if hints}
        return found

    def reach(self, event: ClusterEvent, profile: str, rejectors: frozenset[str]) -> Reach:
        """Return which pods of a profile `strategy` may requeue, among those that these plugins rejected."""
        if not rejectors or is_wildcard(event):
            return Reach.EVERYBODY
        reach = Reach.NOBODY
        for plugin, _ in self.hints(event).get(profile, ()):
            if plugin in rejectors:
                if plugin not in FOR_USERS_ONLY.get(event.resource, ()) or plugin not in self._in_tree[profile]:
                    return Reach.EVERYBODY
                reach = Reach.USERS
        return reach

    def strategy(self, entry: QueuedPod, event: ClusterEvent, old: object, new: object) -> Strategy:
        """Return how an event requeues a pod (isPodWorthRequeuing)."""
        rejectors = entry.rejectors
        self.decider = ""
        if not rejectors:
            return QUEUE_AFTER_BACKOFF
        if is_wildcard(event):
            return QUEUE_AFTER_BACKOFF if _applies_to(new, entry) else SKIP
        strategy = SKIP
        for plugin, hint in self.hints(event).get(entry.pod.scheduler_name, ()):
            if plugin not in rejectors:
                continue
            if not self._says_queue(plugin, hint, entry, event, old, new):
                self.decider = self.decider or plugin
                continue
            self.decider = plugin
            if plugin in entry.pending_plugins:
                return QUEUE_IMMEDIATELY
            if not entry.pending_plugins:
                return QUEUE_AFTER_BACKOFF
            strategy = QUEUE_AFTER_BACKOFF
        return strategy

    def _says_queue(
        self, plugin: str, hint: EventHint, entry: QueuedPod, event: ClusterEvent, old: object, new: object
    ) -> bool:
        if hint.hint is None:
            return True
        start = time.perf_counter()
        try:
            result = QueueingHint(hint.hint(entry.pod, old, new))
            label = "Queue" if result is QueueingHint.QUEUE else "QueueSkip"
        except Exception as exc:
            # A hint that fails must not leave the pod stuck: it is tried again.
            self._errors.report(plugin, "QueueingHint", entry.pod, exc)
            result, label = QueueingHint.QUEUE, "Error"
        self._observe(plugin, event.label, label, time.perf_counter() - start)
        return result is QueueingHint.QUEUE


def _applies_to(new: object, entry: QueuedPod) -> bool:
    """Return whether a wildcard event applies to a pod. Its object may limit it to one pod or profile."""
    if isinstance(new, OfProfile):
        return new.name == entry.pod.scheduler_name
    return new is None or (isinstance(new, PodInfo) and new.uid == entry.pod.uid)


Strategy = int
SKIP: Final[Strategy] = 0
QUEUE_AFTER_BACKOFF: Final[Strategy] = 1
QUEUE_IMMEDIATELY: Final[Strategy] = 2
