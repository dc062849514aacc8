"""Runs the Reserve and Permit plugins (pkg/scheduler/framework/runtime/framework.go).

An exception from a plugin becomes an Error status.
"""

from __future__ import annotations

import logging
import math
import time
from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.framework.plugin_metrics import PERMIT, RESERVE, UNRESERVE, call_plugin
from scheduler.framework.status import Code, PluginError, Status, checked_status, error
from scheduler.framework.trace import note

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.framework.cycle import Cycle
    from scheduler.framework.interface import PermitPlugin, ReservePlugin

log = logging.getLogger(__name__)


class PermitOutcome(NamedTuple):
    """The Permit result: a `status` that ends the attempt, or None, and timeouts in seconds by waiting plugin."""

    status: Status | None
    waits: dict[str, float]

    @property
    def code(self) -> Code:
        """The overall code. A rejection takes precedence over Wait."""
        if self.status is not None:
            return self.status.code
        return Code.WAIT if self.waits else Code.SUCCESS


_ALLOWED: Final = PermitOutcome(None, {})


def run_reserve(plugins: Sequence[ReservePlugin], cycle: Cycle, node: str) -> Status | None:
    """Run the plugins in order until one rejects or fails, in which case `run_unreserve` must follow."""
    start = time.perf_counter()
    status = None
    for plugin in plugins:
        try:
            status = checked_status(call_plugin(cycle, RESERVE, plugin.name, plugin.reserve, cycle, node))
        except Exception as exc:
            status = raised(RESERVE, plugin.name, cycle, exc)
        if status is not None:
            status = named(RESERVE, plugin.name, status)
            break
    seconds = _observe(cycle, RESERVE, Code.SUCCESS if status is None else status.code, start)
    note(cycle, RESERVE, plugins, status, seconds)
    return status


def run_unreserve(plugins: Sequence[ReservePlugin], cycle: Cycle, node: str) -> None:
    """Unreserve all plugins in reverse order."""
    start = time.perf_counter()
    for plugin in reversed(plugins):
        try:
            call_plugin(cycle, UNRESERVE, plugin.name, plugin.unreserve, cycle, node)
        except Exception as exc:
            raised(UNRESERVE, plugin.name, cycle, exc)
    note(cycle, UNRESERVE, plugins, None, _observe(cycle, UNRESERVE, Code.SUCCESS, start))


def run_permit(plugins: Sequence[PermitPlugin], cycle: Cycle, node: str) -> PermitOutcome:
    """Run the plugins in order until one rejects or fails, and collect their waits."""
    if not plugins:
        if cycle.recorder is not None:
            cycle.recorder.points[PERMIT, Code.SUCCESS].observe(0.0)
        return _ALLOWED
    start = time.perf_counter()
    waits: dict[str, float] = {}
    rejection = None
    for plugin in plugins:
        try:
            status, seconds = _checked_permit(*call_plugin(cycle, PERMIT, plugin.name, plugin.permit, cycle, node))
        except Exception as exc:
            status, seconds = raised(PERMIT, plugin.name, cycle, exc), 0.0
        if status is None:
            continue
        if status.code is not Code.WAIT:
            rejection = named(PERMIT, plugin.name, status)
            break
        waits[plugin.name] = seconds
    if waits and cycle.trace is not None:
        cycle.trace.waits = waits
    outcome = PermitOutcome(rejection, waits)
    seconds = _observe(cycle, PERMIT, outcome.code, start)
    note(cycle, PERMIT, plugins, rejection or (Status(Code.WAIT, plugin=",".join(waits)) if waits else None), seconds)
    return outcome


def _checked_permit(result: object, seconds: float) -> tuple[Status | None, float]:
    status = checked_status(result)
    if status is not None and status.code is Code.WAIT and not seconds > -math.inf:
        raise ValueError(f"cannot wait for {seconds} seconds")
    return status, seconds


def named(point: str, plugin: str, status: Status) -> Status:
    """Attribute a rejection to its plugin. Convert any other status to an error that names the plugin."""
    if status.rejected:
        return status.by(plugin)
    return error(f'running {point} plugin "{plugin}": {status.message}').by(plugin)


def raised(point: str, plugin: str, cycle: Cycle, problem: Exception) -> Status:
    """Count a plugin's exception and convert it to an Error status."""
    if cycle.recorder is not None:
        cycle.recorder.failed(point, plugin)
    if isinstance(problem, PluginError):
        return error(str(problem))
    log.error("%s plugin %s failed for pod %s", point, plugin, cycle.pod.key, exc_info=problem)
    return error(f"{type(problem).__name__}: {problem}")


def _observe(cycle: Cycle, point: str, code: Code, start: float) -> float:
    seconds = time.perf_counter() - start
    if cycle.recorder is not None:
        cycle.recorder.points[point, code].observe(seconds)
    return seconds
