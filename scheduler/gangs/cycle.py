"""The pod-group cycle: places all pending members of a group in one attempt (schedule_one_podgroup.go)."""

from __future__ import annotations

import logging
import time
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.pod_groups import POD_GROUPS
from scheduler.api.type_names import KUBERNETES_GANGS
from scheduler.cycle import outcome
from scheduler.cycle.group.verify import filter_node
from scheduler.cycle.group_scheduler import GroupScheduler
from scheduler.cycle.journal import Attempted
from scheduler.cycle.outcome import Failure
from scheduler.framework.group_points import GroupPostFilterResult
from scheduler.framework.names import GANG_SCHEDULING
from scheduler.framework.pod_groups import PodGroups
from scheduler.framework.status import Code, PluginError, Status, error, unschedulable
from scheduler.gangs.agreement import disagreement
from scheduler.gangs.binding import PodGroupBinding
from scheduler.gangs.search import UNSCHEDULABLE, GroupSearch, Result
from scheduler.gangs.status import SCHEDULED, StatusWriter
from scheduler.gangs.time_limits import OutOfTimeError, SlowSearches
from scheduler.metrics.pod_groups import group_metrics
from scheduler.queue.groups import QueuedGroup

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.api.pod_groups import PodGroup
    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.binding import Attempt
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.framework.handle import Handle
    from scheduler.framework.runtime.profile import Profile
    from scheduler.gangs.search import Tried
    from scheduler.queue.entry import QueuedPod
    from scheduler.queue.groups import GroupQueue

log = logging.getLogger(__name__)

_BY_GROUP: Final = frozenset({GANG_SCHEDULING})
_GROUP_ERROR: Final = "PodGroupError"


class PodGroupCycle(GroupScheduler):
    """Schedules the groups that the scheduler pops from `queue`."""

    api_group = KUBERNETES_GANGS
    group_kind = POD_GROUPS
    group_explainer_path = "scheduler.gangs.explain.kubernetes:KubernetesExplainer"

    def __init__(self, scheduler: Scheduler, queue: GroupQueue, handle: Handle) -> None:
        self._scheduler = scheduler
        self._queue = queue
        self._state = scheduler.state
        self._groups = PodGroups(scheduler.state)
        self._placements = handle.feature_enabled("TopologyAwareWorkloadScheduling")
        self._binding = PodGroupBinding(scheduler)
        self._status = StatusWriter(handle)
        self._slow = SlowSearches(handle.clock)
        self._metrics = group_metrics(scheduler.metrics)
        handle.declarations.watch(self, (POD_GROUPS,))
        scheduler.state.objects.listen(POD_GROUPS.key, queue.group_changed)

    def set_member(self, pod: PodInfo) -> None:
        """Count a pod that names a group, before the cluster state and the queue see it."""
        if pod.group and (pod.node_name or pod.scheduler_name in self._scheduler.profiles):
            self._state.members.set(pod)

    def remove_pod(self, uid: str) -> None:
        """Stop counting a pod. As in kube-scheduler, this happens only after the queue has handled its deletion."""
        self._state.members.remove(uid)

    def queues(self, pod: PodInfo) -> bool:
        """Return whether the pod names a group."""
        return bool(pod.group)

    def group_name(self, pod: PodInfo) -> str:
        """Return the group that the pod names."""
        return pod.group

    def missing_members(self, pod: PodInfo) -> int:
        """Return how many members a gang lacks, or 0 if too few of them exist."""
        group = self._groups.last_known(pod.group_key)
        if group is None or len(self._state.members.of(group.key).live) < self._groups.minimum(group):
            return 0
        return max(self._groups.minimum(group) - len(self._groups.scheduled(group.key)), 1)

    def describe(self, pod: PodInfo) -> str:
        """Return how far a member's group is from its minimum, and which pending members fit nowhere."""
        name = f"PodGroup {pod.namespace}/{pod.group}"
        try:
            group = self._groups.get(pod.group_key)
        except PluginError as exc:
            return str(exc)
        if group is None:
            return f"{name} does not exist"
        live = self._state.members.of(group.key).live
        counts = f"existing: {len(live)}, scheduled: {len(self._groups.scheduled(group.key))}"
        text = (
            f"{name} has minCount {group.min_count} ({counts})" if group.is_gang else f"{name} is not a gang ({counts})"
        )
        pending = filter(None, map(self._scheduler.unscheduled.get, live))
        for entry in filter(None, (self._queue.get(other.namespace, other.name) for other in pending)):
            if entry.rejectors - _BY_GROUP and entry.attempts and not entry.gated:
                return f"{text}; member {entry.pod.name} did not fit: {entry.last_message}"
        return text

    def schedule(self, queued: QueuedPod) -> None:
        """Run the attempt of a popped group."""
        assert isinstance(queued, QueuedGroup)
        start, scheduler, entries = time.perf_counter(), self._scheduler, self._queue.take(queued)
        profile, failed = scheduler.profiles[entries[0].pod.scheduler_name], True
        try:
            try:
                group = self._group_of(entries)
            except PluginError as exc:
                self._fail_early(queued, entries, str(exc), outcome.SCHEDULER_ERROR)
                return
            if problem := self._disagreement(group, entries):
                reason = _GROUP_ERROR if self._state.release >= (1, 38) else outcome.SCHEDULER_ERROR
                self._fail_early(queued, entries, problem, reason)
                return
            entries = [entry for entry in entries if not scheduler.skip(profile, entry.pod)]
            result = self._attempt(profile, group, entries, start) if entries else ""
            failed = result not in ("", "scheduled")
            if result:
                self._metrics.attempts.labels(result, profile.name).inc()
                self._metrics.attempt_duration.labels(result, profile.name).observe(time.perf_counter() - start)
        finally:
            self._queue.finish(queued, failed=failed)
        if scheduler.lock.held:
            scheduler.lock.release()

    def _group_of(self, entries: Sequence[QueuedPod]) -> PodGroup:
        """Return the members' PodGroup. Raises PluginError if it is missing."""
        first = entries[0].pod
        group = self._groups.get(first.group_key)
        if group is None:
            raise PluginError(f"pod group {first.namespace}/{first.group} not found")
        return group

    def _disagreement(self, group: PodGroup, entries: Sequence[QueuedPod]) -> str:
        pods = [*(entry.pod for entry in entries), *self._groups.scheduled(group.key)]
        return disagreement(group, pods, self._state.release)

    def _fail_early(self, queued: QueuedGroup, entries: Sequence[QueuedPod], message: str, reason: str) -> None:
        for entry in entries:
            self._fail(entry, None, outcome.error(message))
        if (group := self._groups.last_known(queued.key)) is not None:
            self._status.set(group, reason, message)

    def _attempt(self, profile: Profile, group: PodGroup, entries: Sequence[QueuedPod], start: float) -> str:
        """Search, then bind or report. Return the result for the metrics."""
        uid = group.metadata.uid
        if paused := self._slow.why_paused(uid):
            return self._postpone(group, entries, paused)
        deadline = self._slow.deadline(uid, has_extenders=bool(profile.extenders))
        search = GroupSearch(self._scheduler, profile, group, entries, placements=self._placements, deadline=deadline)
        made_room = None
        try:
            result = search.run()
            self._metrics.algorithm_duration.labels().observe(time.perf_counter() - start)
            if result.status is not None and result.status.rejected:
                made_room = self._post_filter(profile, search)
        except OutOfTimeError:
            log.warning("Pod group %s: %s", "/".join(group.key), deadline.message)
            self._slow.give_up(uid, deadline)
            return self._postpone(group, entries, deadline.message)
        except Exception as exc:
            log.exception("Cycle of pod group %s failed", "/".join(group.key))
            result = Result(error(f"{type(exc).__name__}: {exc}"))
        if result.status is None:
            return self._commit(profile, group, entries, result.tried)
        if made_room is not None and made_room.status.code is not Code.ERROR:
            return self._reject(group, entries, result, made_room)
        message = (result.status if made_room is None else made_room.status).message
        for entry, tried in _paired(entries, result.tried):
            own = tried and tried.failure
            self._fail(entry, tried, own if own and not own.rejected else outcome.error(message))
        self._status.set(group, outcome.SCHEDULER_ERROR, message)
        return "error"

    def _postpone(self, group: PodGroup, entries: Sequence[QueuedPod], message: str) -> str:
        for entry in entries:
            self._fail(entry, None, Failure(outcome.UNSCHEDULABLE, message, _BY_GROUP, nominated_node=""))
        self._status.set(group, outcome.UNSCHEDULABLE, message)
        return "unschedulable"

    def _post_filter(self, profile: Profile, search: GroupSearch) -> GroupPostFilterResult:
        """Run the plugins in order until one succeeds or returns UnschedulableAndUnresolvable."""
        start, reasons, result = time.perf_counter(), list[str](), None
        for plugin in profile.pod_group_post_filter:
            try:
                found = plugin.pod_group_post_filter(search)
            except PluginError as exc:
                found = GroupPostFilterResult(error(f'error in "{plugin.name}" PodGroupPostFilter plugins: {exc}'))
            if found.status.code is not Code.UNSCHEDULABLE:
                result = found
                break
            reasons += found.status.reasons
        result = result or GroupPostFilterResult(unschedulable(*reasons))
        durations = self._scheduler.metrics.framework_extension_point_duration
        series = durations.labels("PodGroupPostFilter", str(result.status.code), profile.name)
        series.observe(time.perf_counter() - start)
        return result

    def _reject(
        self, group: PodGroup, entries: Sequence[QueuedPod], result: Result, made_room: GroupPostFilterResult
    ) -> str:
        status: Status = result.status or unschedulable()
        message = f"{status.message}, {made_room.status.message}"
        preempting = made_room.status.code is Code.SUCCESS
        for entry, tried in _paired(entries, result.tried):
            if tried is None:
                failure = Failure(outcome.UNSCHEDULABLE, status.message, _BY_GROUP)
            else:
                text = message if preempting else f"{UNSCHEDULABLE}, {message}"
                failure = tried.failure or Failure(outcome.UNSCHEDULABLE, text, _BY_GROUP)
            # Unless the group waits for victims, it keeps no nomination, which would hold room that it cannot use.
            self._fail(entry, tried, replace(failure, nominated_node=made_room.nominations.get(entry.pod.uid, "")))
        if preempting and self.on_preemption is not None:
            self.on_preemption(entries, made_room.nominations, made_room.victims)
        self._status.set(group, outcome.UNSCHEDULABLE, message)
        return "waiting_on_preemption" if preempting else "unschedulable"

    def _commit(self, profile: Profile, group: PodGroup, entries: Sequence[QueuedPod], tried: Sequence[Tried]) -> str:
        """Reserve the chosen nodes, and bind the members if the gang is still complete."""
        lock = self._scheduler.lock
        changed = lock.held and lock.release()
        group = self._groups.last_known(group.key) or group
        needed = self._groups.minimum(group) - len(self._groups.scheduled(group.key))
        needed = max(needed, 0) if profile.placement_feasible else 0
        attempts: list[Attempt] = []
        problem = "the pod group changed during the attempt"
        for entry, each in zip(entries, tried, strict=True):
            result = each.failure or self._reserve(profile, entry, each, refilter=changed)
            if not isinstance(result, Failure):
                attempts.append(result)
                continue
            self._fail(entry, each, result)
            if each.failure is None:
                problem = f"member {entry.pod.key}: {result.message}"
        if len(attempts) < max(needed, 1):
            self._binding.roll_back(attempts, outcome.error(problem))
            self._status.set(group, outcome.SCHEDULER_ERROR, problem)
            return "error"
        self._bind(group, attempts, needed)
        self._status.set(group, SCHEDULED, "")
        return "scheduled"

    def _reserve(self, profile: Profile, entry: QueuedPod, tried: Tried, *, refilter: bool) -> Attempt | Failure:
        scheduler, cycle = self._scheduler, tried.cycle
        if refilter:
            pod = scheduler.unscheduled.get(entry.pod.uid)
            if pod is None or pod.terminating:
                return outcome.error("the pod is no longer pending")
            entry.pod, cycle = pod, scheduler.new_cycle(profile, pod)
            cycle.trace = tried.cycle.trace
            try:
                reason = filter_node(profile, cycle, tried.node)
            except Exception as exc:
                log.exception("Rechecking the node of pod %s failed", pod.key)
                reason = f"{type(exc).__name__}: {exc}"
            if reason:
                return outcome.error(f'node "{tried.node}" changed during the attempt: {reason}')
        return scheduler.binding_cycle.reserve(profile, cycle, entry, tried.node, time.perf_counter() - tried.seconds)

    def _bind(self, group: PodGroup, attempts: Sequence[Attempt], needed: int) -> None:
        """Bind the members that the gang needs together. A failure of any further member affects only itself."""
        if not group.is_gang:
            for attempt in attempts:
                self._scheduler.binding_cycle.begin(attempt)
            return
        name = "/".join(group.key)
        if needed:
            self._binding.begin(name, attempts[:needed])
        for attempt in attempts[needed:]:
            self._binding.begin(name, [attempt], leads=False)

    def _fail(self, entry: QueuedPod, tried: Tried | None, failure: Failure) -> None:
        """Requeue a member and report why, also in its decision record."""
        scheduler = self._scheduler
        profile = scheduler.profiles[entry.pod.scheduler_name]
        if tried is None:
            scheduler.record(Attempted(profile, scheduler.new_cycle(profile, entry.pod), entry, None, failure, "", 0.0))
        elif tried.failure is None and tried.cycle.trace is not None:
            tried.cycle.trace.end((failure.rejected, failure.message))
        scheduler.failures.handle(profile, entry, failure, time.perf_counter() - (tried.seconds if tried else 0.0))


def _paired(entries: Sequence[QueuedPod], tried: Sequence[Tried]) -> list[tuple[QueuedPod, Tried | None]]:
    return [(entry, tried[index] if index < len(tried) else None) for index, entry in enumerate(entries)]
