"""Runs an informer for each declared kind, and blocks the profiles whose kinds are not synced."""

from __future__ import annotations

import copy
import logging
from functools import partial
from typing import TYPE_CHECKING, Any

from scheduler.assembly.declarations import STANDARD, active_profiles, watched_kinds, watches_of
from scheduler.cache.objects import NOT_LISTED
from scheduler.client.kinds import CRD_FIX, resource_for_kind, selection_for_kind
from scheduler.framework.events import ActionType, ClusterEvent, EventResource, OfProfile
from scheduler.framework.watched import Declarations

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.api.kinds import Kind
    from scheduler.client.informer import Informer
    from scheduler.client.interface import Source
    from scheduler.cycle.handlers import EventHandlers
    from scheduler.cycle.scheduler import Scheduler

log = logging.getLogger(__name__)

_SYNCED = ClusterEvent(EventResource.WILDCARD, ActionType.ALL, "KindSynced")


class Watches:
    """Keeps a source's informers in line with the declarations, across reloads."""

    def __init__(self, scheduler: Scheduler, source: Source, handlers: EventHandlers) -> None:
        self._scheduler = scheduler
        self._source = source
        self._handlers = handlers
        self._store = scheduler.state.objects
        self._others = scheduler.handle.declarations if scheduler.handle is not None else Declarations()
        self._informers: dict[str, Informer[Any]] = {}
        self._custom: dict[str, tuple[str, str] | None] = {}
        """The watched custom kinds, each with its `Kind.only`."""

    def start(self) -> None:
        """Create the informers. Startup waits for the standard kinds, as kube-scheduler's does."""
        wanted = self._wanted()
        for kind in STANDARD:
            if kind.key in wanted:
                self._add(kind, isolated=False)
        self._update()
        self._others.on_change = self._scheduler.queue.on_profile_change = self._update

    def _declared(self) -> list[Kind[Any]]:
        return [*watched_kinds(active_profiles(self._scheduler)), *self._others.kinds()]

    def _wanted(self) -> dict[str, Kind[Any]]:
        wanted: dict[str, Kind[Any]] = {}
        for kind in self._declared():  # Declarations of different objects need the whole kind.
            differs = kind.key in wanted and wanted[kind.key].only != kind.only
            wanted[kind.key] = _whole(kind) if differs else kind
        return wanted

    def _update(self) -> None:
        wanted = self._wanted()
        # Built-in kinds stay watched: a disabled VolumeBinding still waits for the claims of its last pods.
        custom = {key: kind.only for key, kind in wanted.items() if kind.custom}
        for key, _ in self._custom.items() - custom.items():
            self._source.remove(self._informers.pop(key).resource)
            self._store.set_error(key, f"{key} is no longer watched")
            for item in list(self._store.all(key)):
                self._scheduler.state.remove_object(key, item.metadata.namespace, item.metadata.name)
        self._custom = custom
        for key, kind in wanted.items():
            if key not in self._informers:
                self._add(kind, isolated=True)
        self._block_profiles()

    def _add(self, kind: Kind[Any], *, isolated: bool) -> None:
        informer = self._source.informer(
            resource_for_kind(kind), selection=selection_for_kind(kind), optional=kind.optional, isolated=isolated
        )
        self._informers[kind.key] = informer
        self._store.declared.add(kind.key)

        def deliver(handler: Callable[..., None], *args: Any) -> None:
            if self._informers.get(kind.key) is informer:  # a deferred call can outlive its informer
                handler(kind.key, *args)

        deferring = self._scheduler.lock.deferring
        informer.add_handler(deferring(partial(deliver, self._handlers.other)))
        if isolated:
            informer.on_status = deferring(partial(deliver, self._set_status))
            self._store.set_error(kind.key, "" if informer.has_synced else f"{NOT_LISTED} {kind}")

    def _set_status(self, key: str, error: str) -> None:
        self._store.set_error(key, error)
        self._block_profiles()
        self._scheduler.queue.kind_changed(key)
        if CRD_FIX in error and all(kind.optional for kind in self._declared() if kind.key == key):
            log.info("The cluster does not serve %s, which is optional", key)
            return
        if error:
            log.warning("%s", error)
            return
        log.info("Watching %s", key)
        for name, profile in self._scheduler.profiles.items():
            if any(kind.key == key for kind in watched_kinds([profile])):
                self._scheduler.queue.move_all(_SYNCED, None, OfProfile(name))

    def _block_profiles(self) -> None:
        self._scheduler.blocked = {
            name: f'plugin "{plugin.name}": {self._store.errors[kind.key]}'
            for name, profile in self._scheduler.profiles.items()
            for plugin in profile.plugins.values()
            for kind in watches_of(plugin)
            if not kind.optional and kind.key in self._store.errors
        }


def _whole(kind: Kind[Any]) -> Kind[Any]:
    whole = copy.copy(kind)
    whole.only = None
    return whole
