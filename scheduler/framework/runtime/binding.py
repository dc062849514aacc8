"""Runs the PreBind, Bind and PostBind plugins (pkg/scheduler/framework/runtime/framework.go).

An exception from a plugin becomes an Error status.
"""

from __future__ import annotations

import asyncio
import time
from itertools import groupby
from typing import TYPE_CHECKING, NamedTuple

from scheduler.framework.plugin_metrics import (
    BIND,
    POST_BIND,
    PRE_BIND,
    PRE_BIND_PRE_FLIGHT,
    call_plugin,
    call_plugin_async,
)
from scheduler.framework.runtime.reserve_permit import named, raised
from scheduler.framework.status import SKIP, Code, Status, checked_status, error
from scheduler.framework.trace import note

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from scheduler.framework.cycle import Cycle
    from scheduler.framework.interface import BindPlugin, PostBindPlugin, PreBindPlugin


class PreFlight(NamedTuple):
    """The pre-flight result. `status` is None if any plugin has work, SKIP if none has, or an error.

    `active` lists the plugins with work, in groups that run concurrently.
    """

    status: Status | None
    active: list[list[PreBindPlugin]]


def run_pre_flights(plugins: Sequence[PreBindPlugin], cycle: Cycle, node: str) -> PreFlight:
    """Ask the PreBind plugins which of them have work to do."""
    start = time.perf_counter()
    result: Status | None = SKIP
    busy: set[str] = set()
    for plugin in plugins:
        try:
            status = checked_status(
                call_plugin(cycle, PRE_BIND_PRE_FLIGHT, plugin.name, plugin.pre_bind_pre_flight, cycle, node)
            )
        except Exception as exc:
            status = raised(PRE_BIND_PRE_FLIGHT, plugin.name, cycle, exc)
        if status is None:
            result = None
            busy.add(plugin.name)
        elif status.code is Code.ERROR:
            result = error(f'running PreBindPreFlight "{plugin.name}": {status.message}')
            break
        elif status.code is not Code.SKIP:
            result = error(
                f'PreBindPreFlight {plugin.name} returned "{status.code}", which is unsupported. '
                "It is supposed to return Success, Skip, or Error status"
            )
            break
    _observe(cycle, PRE_BIND_PRE_FLIGHT, result, start)
    return PreFlight(result, _groups(plugins, busy) if busy else [])


def _groups(plugins: Sequence[PreBindPlugin], busy: set[str]) -> list[list[PreBindPlugin]]:
    """Group adjacent busy plugins that may run in parallel. An idle serial plugin also separates groups."""
    found = []
    for parallel, neighbours in groupby(plugins, key=lambda plugin: plugin.parallel):
        working = [plugin for plugin in neighbours if plugin.name in busy]
        found += ([working] if working else []) if parallel else [[plugin] for plugin in working]
    return found


async def run_pre_bind(groups: Sequence[Sequence[PreBindPlugin]], cycle: Cycle, node: str) -> Status | None:
    """Run the groups in order until one rejects the pod or fails.

    Cancellation with a message fails the running plugin with that message.
    """
    start = time.perf_counter()
    status = None
    for plugins in groups:
        status = await (_run_parallel(plugins, cycle, node) if len(plugins) > 1 else _pre_bind(plugins[0], cycle, node))
        if status is not None:
            break
    _observe(cycle, PRE_BIND, status, start)
    return status


def skip_pre_bind(cycle: Cycle) -> None:
    """Record the PreBind metric when no plugin has work."""
    if cycle.recorder is not None:
        cycle.recorder.points[PRE_BIND, Code.SUCCESS].observe(0.0)


async def _pre_bind(plugin: PreBindPlugin, cycle: Cycle, node: str) -> Status | None:
    start = time.perf_counter()
    try:
        status = await call_plugin_async(cycle, PRE_BIND, plugin.name, plugin.pre_bind, cycle, node)
    except asyncio.CancelledError as exc:
        if not exc.args:
            raise
        status = error(str(exc.args[0]))
    except Exception as exc:
        status = raised(PRE_BIND, plugin.name, cycle, exc)
    status = None if status is None else named(PRE_BIND, plugin.name, status)
    note(cycle, PRE_BIND, [plugin], status, time.perf_counter() - start)
    return status


async def _run_parallel(plugins: Sequence[PreBindPlugin], cycle: Cycle, node: str) -> Status | None:
    """Run plugins concurrently. The first failure cancels the others."""
    tasks = [asyncio.ensure_future(_pre_bind(plugin, cycle, node)) for plugin in plugins]
    reason: tuple[object, ...] = ()
    try:
        for finished in asyncio.as_completed(tasks):
            status = await finished
            if status is not None:
                return status
        return None
    except asyncio.CancelledError as exc:
        reason = exc.args
        if not reason:
            raise
    finally:
        for task in tasks:
            task.cancel(*reason)
        results = await asyncio.gather(*tasks, return_exceptions=True)
    return next((result for result in results if isinstance(result, Status)), None)


async def run_bind(plugins: Sequence[BindPlugin], cycle: Cycle, node: str) -> Status | None:
    """Bind with the first plugin that does not skip. Return SKIP if all do."""
    start = time.perf_counter()
    status: Status | None = SKIP
    for plugin in plugins:
        try:
            status = await call_plugin_async(cycle, BIND, plugin.name, plugin.bind, cycle, node)
        except Exception as exc:
            status = raised(BIND, plugin.name, cycle, exc)
        if status is None or status.code is not Code.SKIP:
            status = None if status is None else named(BIND, plugin.name, status)
            break
    seconds = _observe(cycle, BIND, status, start)
    # The last plugin called has bound the pod or failed.
    note(cycle, BIND, [plugin] if plugins else (), status, seconds)
    return status


def begin_bind(plugins: Sequence[BindPlugin], cycle: Cycle, node: str, told: Callable[[bool], None]) -> bool:
    """Start a bind without a task if the only plugin supports it. Return False if `run_bind` is needed.

    The callback `told` later receives whether the pod is bound. If it is not, `run_bind` reports why.
    """
    if len(plugins) != 1:
        return False
    plugin, start = plugins[0], time.perf_counter()

    def on_result(bound: bool) -> None:
        if bound:
            seconds = _observe(cycle, BIND, None, start)
            if cycle.sampled and cycle.recorder is not None:
                cycle.recorder.plugin(BIND, plugin.name, Code.SUCCESS, seconds)
            note(cycle, BIND, plugins, None, seconds)
        told(bound)

    try:
        return plugin.bind_soon(cycle, node, on_result)
    except Exception as exc:
        raised(BIND, plugin.name, cycle, exc)
        return False


def run_post_bind(plugins: Sequence[PostBindPlugin], cycle: Cycle, node: str) -> None:
    """Notify the plugins that the pod is bound."""
    if not plugins:
        if cycle.recorder is not None:
            cycle.recorder.points[POST_BIND, Code.SUCCESS].observe(0.0)
        return
    start = time.perf_counter()
    for plugin in plugins:
        try:
            call_plugin(cycle, POST_BIND, plugin.name, plugin.post_bind, cycle, node)
        except Exception as exc:
            raised(POST_BIND, plugin.name, cycle, exc)
    note(cycle, POST_BIND, plugins, None, _observe(cycle, POST_BIND, None, start))


def _observe(cycle: Cycle, point: str, status: Status | None, start: float) -> float:
    seconds = time.perf_counter() - start
    if cycle.recorder is not None:
        cycle.recorder.points[point, Code.SUCCESS if status is None else status.code].observe(seconds)
    return seconds
