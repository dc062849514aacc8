"""Exit reasons and the graceful shutdown sequence."""

from __future__ import annotations

import asyncio
import logging
from enum import Enum
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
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


class ExitReason(Enum):
    """Why a service ends."""

    STOPPED = "stopped"
    LEASE_LOST = "lease lost"
    FAILED = "failed"

    @property
    def code(self) -> int:
        """The exit code of its process."""
        return 0 if self is ExitReason.STOPPED else 1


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

    Events, pod conditions and the `backlog` get a few more seconds, and the rest of them is left to the next leader.
    Nothing is waited for if `fence` is closed, as it is after a lost lease. The lease is left to expire if a write may
    still take effect, because the next leader would decide without knowing of it.
    """
    may_write = fence is None or fence.is_open
    scheduler.stop()
    for waiting in scheduler.waiting:
        waiting.reject("", "the scheduler is stopping")
    unfinished = await scheduler.settle(grace if may_write else 0.0)
    if unfinished and may_write:
        log.error("%d evictions or binding cycles did not end within %g s", unfinished, grace)
    for extender in scheduler.extenders:
        extender.close()
    # The server drains concurrently, so that in-flight probes still get a response.
    closing = [] if server is None else [asyncio.create_task(server.stop(), name="server: stop")]
    # A write that is cancelled in flight may still take effect. So the fence closes before anything is cancelled, even
    # by `drain`, and the writes that have passed it get their responses.
    flushing: list[asyncio.Task[object]] = [
        asyncio.create_task(writer.drain(_DRAIN_TIME + _QUIET_TIME if may_write else 0.0), name="writer: drain")
    ]
    if backlog is not None and may_write:
        flushing.append(asyncio.create_task(backlog.wait(), name="backlog: wait"))
    await asyncio.wait(flushing, timeout=_DRAIN_TIME)
    quiet = True
    if fence is not None:
        fence.close()
        quiet = await fence.wait_until_quiet(_QUIET_TIME if may_write else 0.0)
    if backlog is not None:
        await backlog.close()
    await supervisor.stop(_CANCEL_TIME)
    if leadership is not None and not unfinished:
        if quiet:
            await leadership.release(within=_RELEASE_TIME)
        else:
            log.warning("the lease is left to expire, because a write may still take effect")
    await asyncio.gather(*flushing, *closing)
