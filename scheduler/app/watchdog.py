"""Detects a stuck scheduler: an attempt that never ends, or an event loop that is blocked."""

from __future__ import annotations

import asyncio
import logging
import os
import sys
import threading
import traceback
from typing import TYPE_CHECKING, Final

from scheduler.server.health import Check

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.concurrency.state_lock import StateLock

log = logging.getLogger(__name__)

_WARN_AFTER_TICKS: Final = 5


def exit_now(code: int) -> None:
    """Flush the log and end the process without any cleanup."""
    for handler in logging.getLogger().handlers:
        handler.flush()
    os._exit(code)


class Watchdog:
    """Reports a scheduler that has been stuck for `timeout` seconds.

    A stuck attempt fails `check` and calls `on_stuck`, so that the service can release the lease. A blocked loop can
    neither respond to probes nor renew the lease, so a thread logs the blocking stack and calls `leave`.
    """

    def __init__(
        self,
        lock: StateLock,
        timeout: float,
        on_stuck: Callable[[], None],
        *,
        tick: float = 1.0,
        leave: Callable[[int], None] = exit_now,
    ) -> None:
        self._lock = lock
        self._timeout = timeout
        self._on_stuck = on_stuck
        self._tick = tick
        self._leave = leave
        self._missed_ticks = 0
        self._failure = ""
        self.check = Check("scheduling", lambda: self._failure)

    async def run(self) -> None:
        """Watch until cancelled."""
        stopped = threading.Event()
        arguments = (threading.get_ident(), stopped)
        threading.Thread(target=self._watch_loop, args=arguments, name="watchdog", daemon=True).start()
        try:
            while True:
                await asyncio.sleep(self._tick / 2)
                self._missed_ticks = 0
                if not self._failure and self._lock.held_for >= self._timeout:
                    self._failure = f"a scheduling attempt did not end within {self._timeout:g}s (--stall-timeout)"
                    log.critical("Exiting: %s", self._failure)
                    self._on_stuck()
        finally:
            stopped.set()

    def _watch_loop(self, thread: int, stopped: threading.Event) -> None:
        # Counting ticks instead of reading a clock keeps a paused process from looking like a blocked one.
        while not stopped.wait(self._tick):
            blocked = self._missed_ticks * self._tick
            if blocked >= self._timeout:
                log.critical("Exiting: the event loop was blocked for %gs in\n%s", blocked, _stack(thread))
                self._leave(1)
                return
            if self._missed_ticks == _WARN_AFTER_TICKS:
                log.warning("The event loop has been blocked for %gs in\n%s", blocked, _stack(thread))
            self._missed_ticks += 1


def _stack(thread: int) -> str:
    return "".join(traceback.format_stack(sys._current_frames().get(thread))).rstrip()
