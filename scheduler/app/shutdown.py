"""Exit reasons and the graceful shutdown sequence."""

from __future__ import annotations

import asyncio
import logging
import math
from enum import Enum
from typing import TYPE_CHECKING, Any, Final

from scheduler.client.supervise import stop_task

if TYPE_CHECKING:
    from collections.abc import Callable, Collection

    from scheduler.app.leadership import Leadership
    from scheduler.client.dispatcher import Dispatcher
    from scheduler.client.fencing import WriteFence
    from scheduler.client.supervise import Supervisor
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.framework.backlog import Backlog
    from scheduler.server.secure import SecureServer

log = logging.getLogger(__name__)

# With the 20 s grace period, these total less than the 30 s after which the kubelet kills the container.
_DRAIN_TIME: Final = 3.0
_CANCEL_TIME: Final = 2.0
_QUIET_TIME: Final = 1.0
_RELEASE_TIME: Final = 3.0
_POLL: Final = 0.05


class ExitReason(Enum):
    """Why a service ends."""

    STOPPED = "stopped"
    LEASE_LOST = "lease lost"
    FAILED = "failed"
    NEW_RELEASE = "new release"

    @property
    def code(self) -> int:
        """The exit code of its process."""
        return 0 if self in (ExitReason.STOPPED, ExitReason.NEW_RELEASE) else 1


async def shut_down(
    scheduler: Scheduler,
    writer: Dispatcher,
    supervisor: Supervisor,
    *,
    leadership: Leadership | None,
    server: SecureServer | None,
    grace: float,
    fence: WriteFence | None = None,
    backlog: Backlog | None = None,
) -> None:
    """Stop scheduling, give in-flight binds `grace` seconds, release the lease, and stop everything else.

    Events, pod conditions, the removal of reservations and the `backlog` get a few more seconds, and the rest of them
    is left to the next leader.
    Waiting ends as soon as writes are futile: `fence` is closed, as it is after a lost lease, or the API server denies
    access to the lease, as it does after an uninstall. The lease is left to expire if a write may still take effect,
    because the next leader would decide without knowing of it.
    """

    def may_write() -> bool:
        return (fence is None or fence.is_open) and not (leadership is not None and leadership.denial)

    led = fence is None or fence.is_open
    _stop_scheduling(scheduler)
    unfinished = await _settle(scheduler, grace, may_write)
    if unfinished and may_write():
        log.error("%d evictions or binding cycles did not end within %g s", unfinished, grace)
    for extender in scheduler.extenders:
        extender.close()
    # The server drains concurrently, so that in-flight probes still get a response.
    closing = [] if server is None else [asyncio.create_task(server.stop(), name="server: stop")]
    # A write that is cancelled in flight may still take effect. So the fence closes before anything is cancelled, even
    # by `drain`, and the writes that have passed it get their responses.
    flushes = may_write()
    flushing: list[asyncio.Task[object]] = [
        asyncio.create_task(writer.drain(_DRAIN_TIME + _QUIET_TIME if flushes else 0.0), name="writer: drain")
    ]
    lifting = asyncio.create_task(_lift_reservations(scheduler, may_write=flushes), name="reservations: lift")
    if backlog is not None and flushes:
        flushing.append(asyncio.create_task(backlog.wait(), name="backlog: wait"))
    interrupted = not await _wait_while(may_write if flushes else lambda: True, [*flushing, lifting], _DRAIN_TIME)
    quiet = True
    if fence is not None:
        fence.close()
        quiet = await fence.wait_until_quiet(_QUIET_TIME if led else 0.0)
    await stop_task(lifting)
    if interrupted:
        await stop_task(flushing.pop(0))
        await writer.drain(0.0)  # drops the queued writes
    if backlog is not None:
        await backlog.close()
    await supervisor.stop(_CANCEL_TIME)
    if leadership is not None:
        if quiet and not unfinished:
            await leadership.release(within=_RELEASE_TIME)
        elif led:
            log.warning("the lease is left to expire, because %s", leadership.denial or "a write may still take effect")
    await asyncio.gather(*flushing, *closing)


def _stop_scheduling(scheduler: Scheduler) -> None:
    scheduler.stop()
    if scheduler.reservations is not None:
        scheduler.reservations.stop()
    for waiting in scheduler.waiting:
        waiting.reject("", "the scheduler is stopping")


async def _lift_reservations(scheduler: Scheduler, *, may_write: bool) -> None:
    if scheduler.reservations is not None:
        await scheduler.reservations.close(lift=may_write)


async def _settle(scheduler: Scheduler, grace: float, may_write: Callable[[], bool]) -> int:
    """Wait up to `grace` seconds for binds and evictions, while `may_write`. Return how many remain."""
    if may_write():
        settling = asyncio.create_task(scheduler.settle(grace), name="scheduler: settle")
        try:
            if await _wait_while(may_write, [settling], math.inf):
                return settling.result()
        finally:
            await stop_task(settling)
    return await scheduler.settle(0.0)


async def _wait_while(condition: Callable[[], bool], tasks: Collection[asyncio.Task[Any]], within: float) -> bool:
    """Wait up to `within` seconds for `tasks`. Return False as soon as `condition` is false."""
    clock = asyncio.get_running_loop().time
    deadline = clock() + within
    while condition():
        _, pending = await asyncio.wait(tasks, timeout=min(_POLL, max(deadline - clock(), 0.0)))
        if not pending or clock() >= deadline:
            return True
    return False
