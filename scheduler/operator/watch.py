"""Watches custom resources with kopf, using this process's event loop and credentials.

kopf is large, so it is imported in a thread when the first watch starts.
kopf only reads: it has no peers, posts no events, and runs API discovery once. Its session is outside the write fence,
so that session rejects every write.
"""

from __future__ import annotations

import asyncio
import logging
from typing import TYPE_CHECKING, Any, Final, cast

import aiohttp

from scheduler.client.deferred_models import defer_models
from scheduler.client.transport.aiohttp_session import aiohttp_session
from scheduler.concurrency.imports import import_in_thread

if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Mapping

    import kopf

    from scheduler.client.auth import Connection

log = logging.getLogger(__name__)

GROUP: Final = "berth.dev"
VERSION: Final = "v1alpha1"
KIND: Final = "SchedulerProfile"
PLURAL: Final = "schedulerprofiles"
PATH: Final = f"/apis/{GROUP}/{VERSION}/{PLURAL}"
FINALIZER: Final = f"{GROUP}/unused"
"""The finalizer that kopf takes for its own, and so would remove. It is never added."""

_IDLE: Final = 180.0
"""Seconds of silence after which a watch is held to be dead; the API server sends a bookmark about every minute."""
_REQUEST_TIMEOUT: Final = 30.0
_STOP_TIME: Final = 2.0
_DISCOVERY: Final = "kopf._cogs.clients.scanning"


async def import_kopf() -> None:
    """Import kopf without blocking the event loop. Raises ImportError."""
    defer_models()
    await import_in_thread("kopf")


async def watch_profiles(
    connection: Connection,
    heard: Callable[[str | None, Mapping[str, Any]], None],
    *,
    on_signals_taken: Callable[[], None],
) -> None:
    """Watch SchedulerProfiles; see `watch_resource`."""
    await watch_resource(connection, (GROUP, VERSION, PLURAL), heard, on_signals_taken=on_signals_taken)


async def watch_resource(
    connection: Connection,
    names: tuple[str, str, str],
    on_event: Callable[[str | None, Mapping[str, Any]], None],
    *,
    on_signals_taken: Callable[[], None],
) -> None:
    """Call `on_event` with the type (None in the initial list) and body of each event of a (group, version, plural).

    Ends when kopf stops, for example because the CRD was deleted or access was revoked. kopf installs SIGTERM and
    SIGINT handlers at startup; `on_signals_taken` is called before a signal can be delivered, to restore Berth's.
    """
    await import_kopf()
    import kopf

    # kopf's fatal error is also raised here, so it can be logged as one line instead of three tracebacks.
    logging.getLogger("kopf").setLevel(logging.CRITICAL)
    registry = kopf.OperatorRegistry()

    @kopf.on.login(registry=registry)
    async def login(**_: Any) -> kopf.AiohttpSession:
        return kopf.AiohttpSession(server=connection.base_url, aiohttp_session=_read_only_session(connection))

    @kopf.on.event(*names, registry=registry)
    async def event(type: str | None, body: kopf.Body, **_: Any) -> None:  # noqa: A002 (kopf's name for it)
        try:
            on_event(type, dict(body))
        except Exception:
            # Log it here, because kopf continues with the next event and its logger is silenced.
            log.exception("Failed to handle an event for %s %s", body.get("kind"), body.metadata.get("name"))

    tasks = await kopf.spawn_tasks(
        registry=registry,
        settings=_settings(kopf.OperatorSettings()),
        standalone=True,
        clusterwide=True,
        # The default identity needs a user name, which the image's uid lacks, and a blocking DNS lookup.
        identity=cast("Any", "berth"),
    )
    on_signals_taken()
    await _until_one_ends(tasks)


def _read_only_session(connection: Connection) -> aiohttp.ClientSession:
    async def reject_write(_session: object, _context: object, request: aiohttp.TraceRequestStartParams) -> None:
        if request.method != "GET":
            log.warning("Blocked kopf's request %s %s: kopf may only read", request.method, request.url.path)
            raise PermissionError("kopf may only read")

    guard = aiohttp.TraceConfig()
    guard.on_request_start.append(reject_write)
    guard.freeze()
    session = aiohttp_session(connection)
    session.trace_configs.append(guard)
    return session


def _settings(settings: kopf.OperatorSettings) -> kopf.OperatorSettings:
    import kopf

    # Every other kopf operator may use the default names, and kopf would treat their marks as its own.
    settings.persistence.finalizer = FINALIZER
    settings.persistence.diffbase_storage = kopf.AnnotationsDiffBaseStorage(prefix=GROUP)
    settings.persistence.progress_storage = kopf.AnnotationsProgressStorage(prefix=GROUP)
    settings.posting.enabled = False
    settings.scanning.disabled = True
    settings.process.ultimate_exiting_timeout = None
    settings.watching.inactivity_timeout = _IDLE
    settings.watching.reconnect_backoff = 1.0
    settings.networking.request_timeout = _REQUEST_TIMEOUT
    return settings


def _discovery_tasks() -> list[asyncio.Task[Any]]:
    """Return kopf's discovery requests. It does not cancel them, so they would log a traceback after a stop."""
    frames = {task: task.get_stack(limit=1) for task in asyncio.all_tasks()}
    return [task for task, stack in frames.items() if stack and stack[0].f_globals.get("__name__") == _DISCOVERY]


async def _until_one_ends(tasks: Collection[asyncio.Task[Any]]) -> None:
    """Wait for one of kopf's tasks to end, cancel the others, and raise any failure.

    `kopf.run_tasks` does the same, but also cancels every task started after kopf, which includes Berth's own.
    """
    try:
        done, _ = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
    finally:
        tasks = [*_discovery_tasks(), *tasks]
        for task in tasks:
            task.cancel()
        await asyncio.wait(tasks, timeout=_STOP_TIME)
        problems = [task.exception() for task in tasks if task.done() and not task.cancelled()]
    for problem in problems:
        if problem is not None:
            raise problem
    log.debug("kopf ended: %s", ", ".join(task.get_name() for task in done))
