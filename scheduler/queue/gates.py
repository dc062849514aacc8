"""Runs the PreEnqueue plugins (scheduling_queue.go, runPreEnqueuePlugins)."""

from __future__ import annotations

import logging
import random
import time
from typing import TYPE_CHECKING, Final

from scheduler.framework.status import Code, checked_status, error, unresolvable
from scheduler.framework.watched import NotSyncedError
from scheduler.queue.hints import events_of
from scheduler.queue.plugin_errors import PluginErrors

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.framework.events import EventHint
    from scheduler.framework.interface import PreEnqueuePlugin
    from scheduler.framework.runtime.profile import Profile
    from scheduler.framework.status import Status
    from scheduler.metrics.instruments import HistogramSeries
    from scheduler.metrics.scheduler_metrics import SchedulerMetrics
    from scheduler.queue.entry import QueuedPod
    from scheduler.queue.unschedulable import UnschedulableGroup

log = logging.getLogger(__name__)

_POINT: Final = "PreEnqueue"
_SAMPLED: Final = 0.1
"""Share of the calls whose plugins are timed."""


class Gates:
    """The PreEnqueue plugins of all profiles."""

    def __init__(
        self, profiles: Mapping[str, Profile], metrics: SchedulerMetrics, errors: PluginErrors | None = None
    ) -> None:
        self._errors = errors or PluginErrors(metrics)
        self._profiles = profiles
        self._metrics = metrics
        self._durations: dict[str, HistogramSeries] = {}
        self._events: dict[PreEnqueuePlugin, tuple[EventHint, ...]] = {}

    def run_pre_enqueue(self, entry: QueuedPod) -> None:
        """Run the plugins, starting with the one that last gated the pod, and set `entry.gating_plugin`.

        The gating plugin is added to `entry.unschedulable_plugins`, so that its events reach the pod.
        """
        profile = self._profiles[entry.pod.scheduler_name]
        if not profile.pre_enqueue:
            _admit(entry)  # the profile may have had some before
            return
        start = time.perf_counter()
        sampled = random.random() < _SAMPLED
        gates = profile.pre_enqueue
        if entry.gating_plugin and len(gates) > 1:
            gates = sorted(gates, key=lambda plugin: plugin.name != entry.gating_plugin)
        for plugin in gates:
            status = self._timed(plugin, entry) if sampled else self._run(plugin, entry)
            if status is not None:
                self._gate(entry, plugin, status)
                break
        else:
            _admit(entry)
        self._observe(profile, time.perf_counter() - start)

    def ungated_pods(self, members: UnschedulableGroup) -> list[QueuedPod] | None:
        """Return the pods of a gated group that must be checked again, or None for all.

        The others keep their state and cost nothing each. That matters when many pods wait for preemptions, since each
        finished preemption triggers this call.
        """
        first = next(iter(members.values()))
        name, profile = first.gating_plugin, self._profiles[first.pod.scheduler_name]
        plugin = next((plugin for plugin in profile.pre_enqueue if plugin.name == name), None)
        if plugin is None:
            return None
        start = time.perf_counter()
        try:
            released = plugin.ungated_pods(members.keys())
            if released is None:
                return None
            uids = members.keys() & released
        except Exception as exc:
            self._errors.report(name, _POINT, first.pod, exc)
            return None
        held = len(members) - len(uids)
        if held:
            seconds = (time.perf_counter() - start) / len(members)
            if random.random() < _SAMPLED:
                code = str(Code.UNSCHEDULABLE_AND_UNRESOLVABLE)
                series = self._metrics.plugin_execution_duration.labels(name, _POINT, code)
                series.observe(seconds, held)
            self._observe(profile, seconds, held)
        if len(uids) > 1:  # preserve their order of arrival
            return [entry for uid, entry in members.items() if uid in uids]
        return [members[uid] for uid in uids]

    def _observe(self, profile: Profile, seconds: float, times: int = 1) -> None:
        """Record the extension point's duration. kube-scheduler always labels it Success."""
        series = self._durations.get(profile.name)
        if series is None:
            family = self._metrics.framework_extension_point_duration
            series = self._durations[profile.name] = family.labels(_POINT, str(Code.SUCCESS), profile.name)
        series.observe(seconds, times)

    def _run(self, plugin: PreEnqueuePlugin, entry: QueuedPod) -> Status | None:
        """Call a plugin. An exception becomes an Error status, which gates the pod as in kube-scheduler."""
        try:
            return checked_status(plugin.pre_enqueue(entry.pod))
        except NotSyncedError as exc:  # normal at startup, when pods may be listed first
            return unresolvable(str(exc))
        except Exception as exc:
            return error(self._errors.report(plugin.name, _POINT, entry.pod, exc))

    def _timed(self, plugin: PreEnqueuePlugin, entry: QueuedPod) -> Status | None:
        start = time.perf_counter()
        status = self._run(plugin, entry)
        code = Code.SUCCESS if status is None else status.code
        series = self._metrics.plugin_execution_duration.labels(plugin.name, _POINT, str(code))
        series.observe(time.perf_counter() - start)
        return status

    def _gate(self, entry: QueuedPod, plugin: PreEnqueuePlugin, status: Status) -> None:
        entry.gating_plugin = plugin.name
        events = self._events.get(plugin)
        if events is None:
            events = self._events[plugin] = events_of(plugin)
        entry.gating_events = events
        entry.unschedulable_plugins |= {plugin.name}
        if status.code is Code.ERROR and status.message != entry.last_message:
            log.error("PreEnqueue plugin %s failed for pod %s: %s", plugin.name, entry.pod.key, status.message)
        entry.last_message = status.message


def _admit(entry: QueuedPod) -> None:
    entry.gating_plugin = ""
    entry.gating_events = ()
