"""Contains exceptions from the plugins that the queue calls."""

from __future__ import annotations

import logging
from typing import TYPE_CHECKING, Any, Final

from scheduler.framework.names import PRIORITY_SORT

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.cache.pods import PodInfo
    from scheduler.framework.interface import QueueSortPlugin
    from scheduler.metrics.scheduler_metrics import SchedulerMetrics
    from scheduler.queue.entry import QueuedPod

log = logging.getLogger(__name__)

_MAX_LOGGED: Final = 4096


def error_message(plugin: str, point: str, exc: Exception) -> str:
    """Return the message for an exception that a plugin raised at an extension point."""
    return f'running {point} plugin "{plugin}": {type(exc).__name__}: {exc}'


class PluginErrors:
    """Logs and counts exceptions from plugins. `on_error` receives the pod and the message, to record an event."""

    def __init__(self, metrics: SchedulerMetrics | None = None) -> None:
        self._metrics = metrics
        self._logged: set[tuple[str, str]] = set()
        self.on_error: Callable[[PodInfo, str], None] | None = None

    def report(self, plugin: str, point: str, pod: PodInfo, exc: Exception) -> str:
        """Report an exception and return the message that describes it."""
        message = error_message(plugin, point, exc)
        if (pod.uid, message) not in self._logged:  # a gated pod may fail again on every cluster event
            if len(self._logged) >= _MAX_LOGGED:
                self._logged.clear()
            self._logged.add((pod.uid, message))
            log.error("%s plugin %s failed for pod %s", point, plugin, pod.key, exc_info=exc)
        if self._metrics is not None:
            self._metrics.plugin_errors.labels(plugin, point).inc()
        if self.on_error is not None:
            self.on_error(pod, message)
        return message


def guarded_sort_key(plugin: QueueSortPlugin, errors: PluginErrors) -> Callable[[QueuedPod], Any]:
    """Return a heap key function that never raises. Pods on which the plugin fails sort last, oldest first."""
    comparable = plugin.name == PRIORITY_SORT  # its keys are numbers, and compare faster without the wrapper

    def report(pod: PodInfo, exc: Exception) -> None:
        errors.report(plugin.name, "QueueSort", pod, exc)

    def sort_key(entry: QueuedPod) -> tuple[int, Any]:
        try:
            first = entry.first_attempt if plugin.by_first_attempt else None
            key = plugin.sort_key(entry.pod, entry.timestamp if first is None else first)
        except Exception as exc:
            report(entry.pod, exc)
            return 1, entry.timestamp
        return 0, key if comparable else _GuardedKey(key, entry.pod, report)

    return sort_key


class _GuardedKey:
    """A plugin's sort key. Keys that cannot be compared count as equal, which is reported once per key."""

    __slots__ = ("_key", "_pod", "_report", "_reported")

    def __init__(self, key: Any, pod: PodInfo, report: Callable[[PodInfo, Exception], None]) -> None:
        self._key = key
        self._pod = pod
        self._report = report
        self._reported = False

    def __lt__(self, other: _GuardedKey) -> bool:
        try:
            return bool(self._key < other._key)
        except Exception as exc:
            if not (self._reported or other._reported):
                self._reported = True
                self._report(self._pod, exc)
            return False

    def __eq__(self, other: object) -> bool:
        return isinstance(other, _GuardedKey) and not (self < other or other < self)
