"""Handles a failed attempt: requeues the pod, records an event and sets a condition (handleSchedulingFailure)."""

from __future__ import annotations

import logging
import time
from datetime import UTC, datetime
from functools import partial
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.objects import PodCondition
from scheduler.api.times import format_time
from scheduler.client.events import truncate_note
from scheduler.cycle import outcome
from scheduler.cycle.group_scheduler import PermitGangs
from scheduler.cycle.outcome import Failure
from scheduler.cycle.rivals.pending import YIELDING
from scheduler.framework.pod_reasons import REJECTED, Wait
from scheduler.framework.runtime.post_filter import run_post_filters
from scheduler.framework.status import Code

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.client.events import EventRecorder
    from scheduler.client.interface import Writer
    from scheduler.cycle.algorithm import FitError
    from scheduler.cycle.tracker import UnscheduledPods
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.runtime.profile import Profile
    from scheduler.metrics.scheduler_metrics import SchedulerMetrics
    from scheduler.queue.entry import QueuedPod
    from scheduler.queue.queue import SchedulingQueue

log = logging.getLogger(__name__)

_SCHEDULED: Final = "PodScheduled"


def after_fit_error(profile: Profile, cycle: Cycle, fit_error: FitError, *, post_filter: bool = True) -> Failure:
    """Run the PostFilter plugins for a pod that fits on no node, if `post_filter` is set (RunPostFilterPlugins)."""
    rejections = fit_error.rejections
    plugins, pending = frozenset(rejections.rejecting_plugins()), frozenset(rejections.pending_plugins())
    if not (post_filter and profile.post_filter):
        return Failure(outcome.UNSCHEDULABLE, rejections.message(), plugins, pending)
    result = run_post_filters(profile.post_filter, cycle, profile.filter)
    if result.code is Code.ERROR:
        log.error("PostFilter plugins failed for pod %s: %s", cycle.pod.key, result.message)
    message = rejections.message(result.message)
    node = "" if result.nominated_node is None and _is_nominated_in_vain(profile, cycle) else result.nominated_node
    return Failure(outcome.UNSCHEDULABLE, message, plugins, pending, node)


def _is_nominated_in_vain(profile: Profile, cycle: Cycle) -> bool:
    """Return whether a pod that does not fit on its nominated node cannot preempt, and no pod is leaving that node."""
    pod, node = cycle.pod, cycle.pod.nominated_node_name
    if not node or not (
        pod.preemption_policy == "Never" or all(isinstance(p, PermitGangs) for p in profile.post_filter)
    ):
        return False
    return not any(other.terminating for other in cycle.state.pods.on_node(node))


class FailureHandler:
    """Requeues pods whose attempt failed, and reports the reason."""

    def __init__(
        self,
        state: ClusterState,
        queue: SchedulingQueue,
        unscheduled: UnscheduledPods,
        writer: Writer,
        recorders: Mapping[str, EventRecorder],
        metrics: SchedulerMetrics,
    ) -> None:
        self._state = state
        self._queue = queue
        self._unscheduled = unscheduled
        self._writer = writer
        self._recorders = recorders
        self._metrics = metrics
        self.wait_of: Callable[[PodInfo], Wait] = lambda _pod: Wait.ROOM
        """Says what a rejected pod without a nomination waits for, which decides the reason in its condition."""

    def handle(
        self, profile: Profile, entry: QueuedPod, failure: Failure, start: float, *, nominated_to: str = ""
    ) -> None:
        """Handle the failure of an attempt that began at `start` (perf_counter).

        `nominated_to` is a node that this attempt nominated the pod to. The informer may not have delivered that yet.
        """
        result = "unschedulable" if failure.rejected else "error"
        self._metrics.attempt(result, profile.name).observe(time.perf_counter() - start)
        if failure.rejected:
            log.log(outcome.V2, "Unable to schedule pod; no fit: pod=%s err=%s", entry.pod.key, failure.message)
        else:
            log.error("Error scheduling pod %s; retrying: %s", entry.pod.key, failure.message)
        entry.unschedulable_plugins = failure.unschedulable_plugins
        entry.pending_plugins = failure.pending_plugins
        entry.last_message = failure.message
        pod = self._unscheduled.get(entry.pod.uid)
        if pod is not None:
            entry.pod = pod
            self._requeue(entry)
            node = pod.nominated_node_name if failure.nominated_node is None else failure.nominated_node
            self._state.nominations.add(pod, node)
            self.warn(profile, pod, failure.message, version=entry.written.version(pod.resource_version))
            if failure.rejected and not node:
                reason, message = self.wait_of(pod).condition(failure.message)
                failure = replace(failure, reason=reason, message=message)
            if self._patch(pod, failure, nominated_to or pod.nominated_node_name):
                entry.written.note(pod.resource_version)
                if self._writer.pending_status(pod.uid) is not None:
                    self._queue.write_barrier.close_until(partial(self._writer.status_written, pod.uid))
            return
        self._queue.done(entry.pod.uid)
        self._state.nominations.remove(entry.pod.uid)
        if not self._unscheduled.has_name(entry.pod.namespace, entry.pod.name):
            # The pod was deleted or bound elsewhere. Record the attempt's result, but leave the condition alone,
            # since it would call a bound pod unschedulable.
            self.warn(profile, entry.pod, failure.message)

    def _requeue(self, entry: QueuedPod) -> None:
        try:
            self._queue.add_unschedulable(entry)
        except ValueError as exc:
            log.error("%s", exc)

    def restate(self, pod: PodInfo, wait: Wait) -> None:
        """Change the reason of a pod whose last attempt was rejected. Any other pod is left alone."""
        old, pending = pod.scheduled_condition, self._writer.pending_status(pod.uid)
        if pending is not None:
            old = pending.conditions.get(_SCHEDULED, old)
        if old is not None and old.reason in REJECTED:
            self._patch(pod, Failure(*wait.condition(old.message), nominated_node=None), "")

    def clear_nomination(self, pod: PodInfo) -> None:
        """Clear the nominated node in a pod's status."""
        self._writer.patch_pod_status(pod.namespace, pod.name, pod.uid, nominated_node_name="")

    def report_yielding(self, pod: PodInfo, rival: str) -> None:
        """Set the condition of a pod whose bind waits for another scheduler. The bind or a failure replaces it."""
        old = pod.scheduled_condition
        condition = PodCondition(
            type=_SCHEDULED,
            status="False",
            reason=YIELDING,
            message=f"the bind waits for pending pods of {rival}, which could take the same room",
            observed_generation=pod.generation,
            last_transition_time=(old.last_transition_time if old else None) or format_time(int(time.time())),
        )
        self._writer.patch_pod_status(pod.namespace, pod.name, pod.uid, conditions=[condition])

    def warn(self, profile: Profile, pod: PodInfo, note: str, *, version: str | None = None) -> None:
        """Record a FailedScheduling event, truncating the note to the API's limit.

        `version` identifies the pod's version, if that differs from the known resourceVersion.
        """
        self.record(
            profile,
            pod,
            type_="Warning",
            reason="FailedScheduling",
            action="Scheduling",
            note=truncate_note(note),
            version=version,
        )

    def record(
        self,
        profile: Profile,
        pod: PodInfo,
        *,
        type_: str,
        reason: str,
        action: str,
        note: str,
        version: str | None = None,
    ) -> None:
        """Record an event about a pod, with its profile as the reporter."""
        recorder = self._recorders[profile.name]
        recorder.record(pod.reference, type=type_, reason=reason, action=action, note=note, version=version)

    def _patch(self, pod: PodInfo, failure: Failure, nominated_now: str) -> bool:
        """Patch the pod's status if it changed, and return whether it did.

        A patch in flight counts as applied, because kube-scheduler waits for each response.
        """
        old = pod.scheduled_condition
        pending = self._writer.pending_status(pod.uid)
        if pending is not None:
            old = pending.conditions.get(_SCHEDULED, old)
            if pending.nominated_node_name is not None:
                nominated_now = pending.nominated_node_name
        # A newer generation alone is no reason to write, as in UpdatePodCondition (pkg/api/v1/pod/util.go).
        changed = old is None or (old.status, old.reason, old.message) != ("False", failure.reason, failure.message)
        nominated = failure.nominated_node
        if nominated == nominated_now:
            nominated = None
        if not changed and nominated is None:
            return False
        now = datetime.now(tz=UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
        since = old.last_transition_time if old is not None and old.status == "False" else None
        condition = PodCondition(
            type=_SCHEDULED,
            status="False",
            reason=failure.reason,
            message=failure.message,
            observed_generation=pod.generation,
            last_transition_time=since or now,
        )
        self._writer.patch_pod_status(
            pod.namespace, pod.name, pod.uid, conditions=[condition] if changed else [], nominated_node_name=nominated
        )
        return True
