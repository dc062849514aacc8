"""Tells the pods that request a vendor's devices that the conf's plugin for them does not run."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.volcano.model.result import JobResult, changed_keys

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.cache.pods import PodInfo
    from scheduler.config.volcano.types import VolcanoConf
    from scheduler.volcano.model.result import SessionResult, SkippedJob
    from scheduler.volcano.status.events import Events

UNSUPPORTED_PLUGIN: Final = "UnsupportedPlugin"


class VendorNotices:
    """Records one event for a pod, in the first session in which it waits or is bound. `conf` is the current conf."""

    def __init__(self, events: Events, conf: Callable[[], VolcanoConf]) -> None:
        self._events = events
        self._conf = conf
        self._plugins: tuple[str, ...] = ()
        self._last: dict[str, JobResult | SkippedJob] = {}
        self._seen: dict[str, set[str]] = {}
        """By job, the UIDs of the pods that waited in the last session."""

    def publish(self, result: SessionResult) -> None:
        """Record the events of the pods that are new in a session's result."""
        conf = self._conf()
        if conf.vendor_plugins != self._plugins:
            self._plugins, self._last, self._seen = conf.vendor_plugins, {}, {}
        if not self._plugins:
            return
        new = [bind.pod for bind in result.binds.values() if bind.pod.uid not in self._seen.get(bind.job, ())]
        previous, self._last = self._last, {**result.jobs, **result.skipped}
        for key in changed_keys(previous, self._last):
            seen = self._seen.pop(key, ())
            if waiting := _waiting(self._last.get(key)):
                self._seen[key] = {pod.uid for pod in waiting}
                new += [pod for pod in waiting if pod.uid not in seen]
        for pod in new:
            if message := conf.vendor_notice(pod.usage.requests):
                self._events.record(pod.reference, "Warning", UNSUPPORTED_PLUGIN, message)


def _waiting(job: JobResult | SkippedJob | None) -> list[PodInfo]:
    if isinstance(job, JobResult):
        return [task.pod for task in job.waiting]
    return [] if job is None else list(job.pods)
