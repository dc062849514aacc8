"""Writes the PodScheduled condition, nominated node and FailedScheduling event of the pods that wait."""

from __future__ import annotations

import time
from functools import partial
from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.api.objects import PodCondition
from scheduler.api.volcano import UNSCHEDULABLE
from scheduler.client.workqueue import WorkQueue
from scheduler.volcano.status.patching import timestamp

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.cache.pods import PodInfo
    from scheduler.framework.handle import Handle
    from scheduler.volcano.model.result import SessionResult
    from scheduler.volcano.status.events import Events

RESEND_AFTER: Final = 30.0
"""Seconds after which a patch that the watch has not shown counts as lost."""


class _Status(NamedTuple):
    reason: str
    message: str
    nominated_node: str

    def is_on(self, pod: PodInfo) -> bool:
        old = pod.scheduled_condition
        same = old is not None and (old.status, old.reason, old.message) == ("False", self.reason, self.message)
        return same and self.nominated_node in ("", pod.nominated_node_name)


class PodStatuses:
    """Patches the pods whose reason for waiting changed. The writer never applies such a patch to a bound pod."""

    def __init__(self, handle: Handle, events: Events) -> None:
        self._writer = handle.evictor
        self._events = events
        self._work = WorkQueue(handle.spawn)
        self._unseen: dict[str, tuple[_Status, float]] = {}
        """By UID, the patches that the watch has not shown yet, and when they were queued."""

    def publish(self, result: SessionResult) -> None:
        """Queue the patches, and drop those of pods that no longer wait."""
        before, self._unseen, now = self._unseen, {}, time.monotonic()
        for pod, status in _waiting(result):
            last, since = before.pop(pod.uid, (None, 0.0))
            if pod.gates or (last in (None, status) and status.is_on(pod)):
                continue
            if last != status or now - since >= RESEND_AFTER:
                since = now
                self._work.put(
                    _work_key(pod.uid), partial(self._write, pod, status), urgent=bool(status.nominated_node)
                )
            self._unseen[pod.uid] = status, since
        for uid in before:
            self._work.discard(_work_key(uid))

    async def _write(self, pod: PodInfo, status: _Status) -> None:
        if self._writer is None:
            return
        old = pod.scheduled_condition
        condition = PodCondition(
            type="PodScheduled",
            status="False",
            reason=status.reason,
            message=status.message,
            last_transition_time=(old.last_transition_time if old and old.status == "False" else None) or timestamp(),
        )
        self._events.record(pod.reference, "Warning", "FailedScheduling", status.message)
        self._writer.patch_pod_status(
            pod.namespace, pod.name, pod.uid, conditions=[condition], nominated_node_name=status.nominated_node or None
        )
        await self._writer.status_written(pod.uid)


def _work_key(uid: str) -> str:
    return f"write the status of pod {uid}"


def _waiting(result: SessionResult) -> Iterator[tuple[PodInfo, _Status]]:
    for job in result.jobs.values():
        for task in job.waiting:
            if task.nominated_node or not job.deferred:
                yield task.pod, _Status(task.reason, task.message or job.fit_error, task.nominated_node)
    for skipped in result.skipped.values():
        for pod in skipped.pods:
            yield pod, _Status(UNSCHEDULABLE, skipped.message, "")
