"""Writes the PodScheduled condition, nominated node and FailedScheduling event of the pods that wait."""

from __future__ import annotations

import time
from functools import partial
from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.api.objects import PodCondition
from scheduler.concurrency.suspension import with_checkpoints
from scheduler.framework.node_requests import ADMITTED
from scheduler.framework.pod_reasons import UNSCHEDULABLE, Wait
from scheduler.volcano.model.result import JobResult, changed_keys
from scheduler.volcano.reasons import wait_of, wait_of_skipped
from scheduler.volcano.session.nominations import new_nomination
from scheduler.volcano.status.lanes import Lanes
from scheduler.volcano.status.patching import timestamp

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

    from scheduler.cache.pods import PodInfo
    from scheduler.framework.handle import Handle
    from scheduler.framework.node_requests import Verdict
    from scheduler.volcano.model.result import SessionResult, SkippedJob
    from scheduler.volcano.status.events import Events

RESEND_AFTER: Final = 30.0
"""Seconds after which a patch that the watch has not shown counts as lost."""


class _Status(NamedTuple):
    reason: str
    message: str
    nominated_node: str | None
    """None leaves the nomination as it is."""

    def is_on(self, pod: PodInfo) -> bool:
        old = pod.scheduled_condition
        same = old is not None and (old.status, old.reason, old.message) == ("False", self.reason, self.message)
        return same and self.nominated_node in (None, pod.nominated_node_name)

    def is_urgent_for(self, pod: PodInfo) -> bool:
        """Return whether it changes a nomination, or withdraws a request for a node."""
        old = pod.scheduled_condition
        return self.nominated_node is not None or (old is not None and old.reason == UNSCHEDULABLE != self.reason)


class _Patch(NamedTuple):
    status: _Status
    queued_at: float


class PodStatuses:
    """Patches the pods whose reason for waiting changed. The writer never applies such a patch to a bound pod.

    With `upstream`, the reasons are Volcano's.
    """

    def __init__(self, handle: Handle, events: Events, *, upstream: bool = False) -> None:
        self._upstream = upstream
        self._verdicts: Mapping[str, Verdict] = {}
        self._writer = handle.evictor
        self._events = events
        self._work = Lanes(handle.spawn)
        self._last: dict[str, JobResult | SkippedJob] = {}
        self._unseen: dict[str, dict[str, _Patch]] = {}
        """By job and UID, the patches that the watch has not shown yet."""

    def publish(self, result: SessionResult) -> None:
        """Queue the patches, and drop those of pods that no longer wait."""
        judged, self._verdicts = self._verdicts, result.verdicts
        revised = [key for key in {*judged, *self._verdicts} if judged.get(key) != self._verdicts.get(key)]
        now, previous, self._last = time.monotonic(), self._last, {**result.jobs, **result.skipped}
        lost = [key for key, one in self._unseen.items() for old in one.values() if now - old.queued_at >= RESEND_AFTER]
        keys = dict.fromkeys([*changed_keys(previous, self._last), *lost, *sorted(revised)])
        before = {uid: patch for key in keys for uid, patch in self._unseen.pop(key, {}).items()}
        for key in with_checkpoints(keys):
            for pod, status in with_checkpoints(self._waiting(key)):
                patch = before.pop(pod.uid, None)
                if pod.gates or ((patch is None or patch.status == status) and status.is_on(pod)):
                    continue
                if patch is None or patch.status != status or now - patch.queued_at >= RESEND_AFTER:
                    patch, write = _Patch(status, now), partial(self._write, pod, status)
                    self._work.put(pod.namespace, _work_key(pod.uid), write, urgent=status.is_urgent_for(pod))
                self._unseen.setdefault(key, {})[pod.uid] = patch
        for uid in before:
            self._work.discard(_work_key(uid))

    def _waiting(self, key: str) -> Iterator[tuple[PodInfo, _Status]]:
        job, verdict = self._last.get(key), self._verdicts.get(key, ADMITTED)
        if isinstance(job, JobResult):
            for task in job.waiting:
                if task.nominated_node or not job.deferred:
                    message = task.message or job.fit_error
                    condition = (task.reason, message) if self._upstream else wait_of(task, verdict).condition(message)
                    yield task.pod, _Status(*condition, new_nomination(job, task))
        elif job is not None:
            wait = wait_of_skipped(job)
            for pod in job.pods:
                useless = pod.nominated_node_name and wait is not Wait.SESSION_ERROR
                yield (
                    pod,
                    _Status(UNSCHEDULABLE if self._upstream else wait.reason, job.message, "" if useless else None),
                )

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
            pod.namespace, pod.name, pod.uid, conditions=[condition], nominated_node_name=status.nominated_node
        )
        await self._writer.status_written(pod.uid)


def _work_key(uid: str) -> str:
    return f"write the status of pod {uid}"
