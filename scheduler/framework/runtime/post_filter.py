"""Runs the PostFilter plugins (pkg/scheduler/framework/runtime/framework.go, RunPostFilterPlugins)."""

from __future__ import annotations

import logging
import time
from typing import TYPE_CHECKING

from scheduler.framework.plugin_metrics import POST_FILTER, call_plugin
from scheduler.framework.preemption_guards import set_scope
from scheduler.framework.results import PostFilterOutcome as PostFilterOutcome
from scheduler.framework.status import Code, PluginError, Status
from scheduler.framework.trace import note

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.framework.cycle import Cycle
    from scheduler.framework.interface import FilterPlugin, PostFilterPlugin, PostFilterResult

log = logging.getLogger(__name__)


def run_post_filters(
    plugins: Sequence[PostFilterPlugin], cycle: Cycle, filters: Sequence[FilterPlugin] = ()
) -> PostFilterOutcome:
    """Run the plugins in order until one succeeds or returns UnschedulableAndUnresolvable.

    An exception ends the run with Error. `filters` are all filters of the profile; see `set_scope`.
    """
    set_scope(cycle, plugins, filters)
    start = time.perf_counter()
    outcome = cycle.post_filter = _run(plugins, cycle)
    seconds = time.perf_counter() - start
    if cycle.recorder is not None:
        cycle.recorder.points[POST_FILTER, outcome.code].observe(seconds)
    said = Status(outcome.code, (outcome.message,), outcome.speaker or outcome.plugin)
    note(cycle, POST_FILTER, plugins, said, seconds)
    return outcome


def _run(plugins: Sequence[PostFilterPlugin], cycle: Cycle) -> PostFilterOutcome:
    if cycle.shape.body.unsupported:  # No PreFilter has run, and no eviction could help.
        return PostFilterOutcome(Code.UNSCHEDULABLE_AND_UNRESOLVABLE, "", "", "")
    nominated: str | None = None
    reasons: list[str] = []
    rejector = speaker = ""
    result: PostFilterResult | None = None
    for plugin in plugins:
        try:
            result = call_plugin(cycle, POST_FILTER, plugin.name, plugin.post_filter, cycle)
        except Exception as exc:
            log.exception("PostFilter plugin %s failed for pod %s", plugin.name, cycle.pod.key)
            text = str(exc) if isinstance(exc, PluginError) else f"{type(exc).__name__}: {exc}"
            return PostFilterOutcome(Code.ERROR, text, None, plugin.name)
        status = result.status
        decider = "" if status.code is Code.SUCCESS else plugin.name
        if status.code in (Code.SUCCESS, Code.UNSCHEDULABLE_AND_UNRESOLVABLE):
            return PostFilterOutcome(status.code, status.message, result.nominated_node, decider, result)
        if not status.rejected:
            return PostFilterOutcome(Code.ERROR, status.message, None, plugin.name)
        if result.nominated_node is not None:
            nominated = result.nominated_node
        rejector = rejector or plugin.name
        if status.reasons:
            speaker = speaker or plugin.name
        reasons += status.reasons
    return PostFilterOutcome(Code.UNSCHEDULABLE, ", ".join(reasons), nominated, rejector, result, speaker)
