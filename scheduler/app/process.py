"""Runs the scheduler as a process: sets up the event loop and signal handlers, and returns the exit code."""

from __future__ import annotations

import asyncio
import gc
import logging
import signal
from typing import TYPE_CHECKING, Any, Final

from scheduler.app.periodic import collect_and_freeze_heap, relax_collection
from scheduler.app.service import SchedulerService
from scheduler.app.watchdog import exit_now
from scheduler.assembly.skew import VersionMonitor
from scheduler.kernels.compiled import compiled
from scheduler.version import SCHEDULER_VERSIONS, __version__

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.assembly.settings import Settings

log = logging.getLogger(__name__)

_AT_ONCE: Final = 1
"""The exit code after a second signal, which is that of Kubernetes' components."""


def run_process(settings: Settings) -> int:
    """Run until a signal, a failure or the loss of the lease, and return the exit code. Raises StartError."""
    relax_collection()
    with asyncio.Runner(loop_factory=_loop_factory()) as runner:
        runner.get_loop().set_exception_handler(_log_loop_error)
        return runner.run(_run(settings))


def _log_loop_error(loop: asyncio.AbstractEventLoop, context: dict[str, Any]) -> None:
    """Log an error of the event loop, at debug level if uvloop only wrote to a TLS connection that was closed.

    That happens when a handshake completes just as it times out. The connection's user logs the timeout.
    """
    error = context.get("exception")
    if context["message"] == "Fatal error on SSL protocol" and str(error).endswith("the handler is closed"):
        log.debug("Ignored a write to a closed TLS connection: %s", error)
    else:
        loop.default_exception_handler(context)


async def _run(settings: Settings) -> int:
    """Run one service for each release that the cluster has while the process lasts."""
    version = VersionMonitor(settings.options.emulated_version)
    service = SchedulerService(settings, on_signals_taken=lambda: signals.install(), version=version)
    signals = StopSignals(lambda: service.stop())
    signals.install()
    asyncio.get_running_loop().add_signal_handler(signal.SIGUSR2, lambda: service.debug())
    log.info("Starting Berth %s, which decides as kube-scheduler %s does", __version__, _emulated(settings))
    if compiled is None:
        log.warning(
            "Berth was built without a C compiler: decisions are the same, but scheduling is slower when pods of many "
            "templates are interleaved"
        )
    for warning in settings.warnings:
        log.warning("%s", warning)
    while (code := await service.run()) == 0 and (successor := service.successor) is not None:
        log.info("Following the cluster's version: Berth now decides as kube-scheduler %s does", _emulated(successor))
        for warning in successor.warnings:
            if warning not in settings.warnings:
                log.warning("%s", warning)
        settings = successor
        service = SchedulerService(settings, on_signals_taken=signals.install, version=version)
        if gc.get_freeze_count():  # The previous service's caches were exempt from collection.
            collect_and_freeze_heap()
    return code


def _emulated(settings: Settings) -> str:
    return SCHEDULER_VERSIONS[settings.options.feature_gates.release]


class StopSignals:
    """Handles SIGTERM and SIGINT: the first signal starts a graceful shutdown, and the second exits immediately."""

    def __init__(self, stop: Callable[[], None], *, leave: Callable[[int], object] = exit_now) -> None:
        self._stop = stop
        self._leave = leave
        self._received = False

    def install(self) -> None:
        """Install the signal handlers on the running loop."""
        loop = asyncio.get_running_loop()
        for number in (signal.SIGTERM, signal.SIGINT):
            loop.add_signal_handler(number, self.received, number)

    def received(self, number: int) -> None:
        """Handle a signal."""
        name = signal.Signals(number).name
        if self._received:
            log.warning("%s received again: exiting immediately", name)
            self._leave(_AT_ONCE)
            return
        self._received = True
        log.info("%s: stopping", name)
        self._stop()


def _loop_factory() -> Callable[[], asyncio.AbstractEventLoop] | None:
    try:
        import uvloop
    except ImportError:
        return None
    return uvloop.new_event_loop
