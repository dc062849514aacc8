"""The informers of one API server, each with its own reflector."""

from __future__ import annotations

import asyncio
import time
from typing import TYPE_CHECKING, Any

from scheduler.api.resources import CustomObject
from scheduler.client.informer import Informer, KeepPolicy
from scheduler.client.interface import Source
from scheduler.client.isolated_reflector import IsolatedReflector
from scheduler.client.reconciler import Reconciler
from scheduler.client.reflector import Reflector, WatchSettings

if TYPE_CHECKING:
    from scheduler.client.kinds import Resource, Selection, T
    from scheduler.client.reconciler import OnRepair
    from scheduler.client.reflector import OnMalformed
    from scheduler.client.supervise import Supervisor
    from scheduler.client.transport.session import Session

__all__ = ["Informers", "SyncTimeoutError"]

_POLL = 0.05


class SyncTimeoutError(Exception):
    """Some resources were not listed in time. The message names each one and its last error."""


class Informers(Source):
    """The ``interface.Source`` for a real cluster.

    Informers do not run until ``start``, so that handlers can be added to all of them first.
    """

    def __init__(
        self,
        session: Session,
        *,
        settings: WatchSettings | None = None,
        on_malformed: OnMalformed | None = None,
        on_repair: OnRepair | None = None,
    ) -> None:
        self._session = session
        self._fresh_until = 0.0
        """No cache can become stale before this time, which makes the check before each attempt cheap."""
        self._settings = settings or WatchSettings()
        self._on_repair = on_repair
        self._on_malformed = on_malformed
        self._informers: dict[str, Informer[Any]] = {}
        self._reflectors: dict[str, Reflector[Any]] = {}
        self._tasks: dict[str, list[asyncio.Task[None]]] = {}
        self._supervisor: Supervisor | None = None

    def informer(
        self,
        resource: Resource[T],
        *,
        selection: Selection[T] | None = None,
        keep: KeepPolicy | None = None,
        optional: bool = False,
        isolated: bool = False,
    ) -> Informer[T]:
        """Return the informer of a resource; see ``interface.Source``."""
        path = resource.path()
        known = self._informers.get(path)
        if known is not None:
            return known
        informer = Informer(resource, keep or KeepPolicy.WHOLE)
        self._informers[path] = informer
        self._reflectors[path] = (IsolatedReflector if isolated else Reflector)(
            self._session,
            resource,
            informer,
            selection=selection,
            optional=optional,
            settings=self._settings,
            on_malformed=self._on_malformed,
        )
        if self._supervisor is not None:
            self._run(path, self._supervisor)
        return informer

    def remove(self, resource: Resource[T]) -> None:
        """Stop and discard the informer of a resource; see ``interface.Source``."""
        path = resource.path()
        del self._informers[path]
        reflector = self._reflectors.pop(path)
        if isinstance(reflector, IsolatedReflector):
            reflector.close()
        for task in self._tasks.pop(path, ()):
            task.cancel()

    def start(self, supervisor: Supervisor) -> None:
        """Start the reflectors as tasks of ``supervisor``."""
        self._supervisor = supervisor
        for path in self._reflectors:
            self._run(path, supervisor)

    async def wait_for_sync(self, within: float) -> None:
        """Return when all informers have their first list; see ``interface.Source``."""
        loop = asyncio.get_running_loop()
        deadline = loop.time() + within
        while missing := [path for path, each in self._informers.items() if not (each.has_synced or each.error)]:
            if loop.time() >= deadline:
                details = "; ".join(f"{path}: {self._reflectors[path].problem}" for path in missing)
                raise SyncTimeoutError(f"not listed within {within:g} s: {details}")
            await asyncio.sleep(min(_POLL, within))

    async def wait_until_current(self) -> None:
        """Return once every informer holds everything that the API server had committed at the time of the call.

        Every resource is listed again: comparing resource versions would not reveal a lost event, and a quiet watch
        may never reach the current version. Handlers see only the differences. Failed lists are retried indefinitely.
        """
        await asyncio.gather(*(reflector.relist() for reflector in self._reflectors.values()))

    def staleness(self) -> dict[str, float]:
        """Return the seconds since each resource's watch was last known to work; empty before ``start``."""
        if self._supervisor is None:
            return {}
        return {_label(self._informers[path].resource): each.staleness for path, each in self._reflectors.items()}

    def stale_reason(self) -> str | None:
        """Return a message that names the stale caches, or None if there are none."""
        limit = self._settings.stale_after
        now = time.monotonic()
        if now < self._fresh_until:
            return None
        staleness = self.staleness()
        self._fresh_until = now + limit - max(staleness.values(), default=limit)
        stale = [plural for plural, seconds in staleness.items() if seconds > limit]
        return f"no working watch for over {limit:g} s: {', '.join(stale)}" if stale else None

    def _run(self, path: str, supervisor: Supervisor) -> None:
        # These tasks never return, but `remove` cancels them.
        self._tasks[path] = [supervisor.start(self._reflectors[path].run(), f"reflector {path}", may_end=True)]
        if self._settings.reconcile_period > 0:
            reconciler = Reconciler(self._reflectors[path], self._informers[path], self._settings, self._on_repair)
            self._tasks[path].append(supervisor.start(reconciler.run(), f"reconciler {path}", may_end=True))


def _label(resource: Resource[Any]) -> str:
    """Return a unique name for a resource. Custom resources of different groups can share a plural."""
    return resource.type.__name__ if issubclass(resource.type, CustomObject) else resource.plural
