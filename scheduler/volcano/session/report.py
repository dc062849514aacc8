"""Derives each job's phase, condition and messages after the last action.

Source: volcano pkg/scheduler/framework/session.go, plugins/gang/gang.go and api/job_info.go.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api import volcano as api
from scheduler.framework.pod_reasons import SCHEDULABLE, Wait
from scheduler.volcano.model.resource import Resource
from scheduler.volcano.model.result import (
    INVALID_HIERARCHY,
    TOPOLOGY,
    Hold,
    JobResult,
    QueueResult,
    WaitingTask,
)
from scheduler.volcano.model.roster import QueueUsage, Sum
from scheduler.volcano.model.task import TaskStatus
from scheduler.volcano.session.nominations import unusable_nominations
from scheduler.volcano.session.session import JobNotes
from scheduler.volcano.session.tiers import PluginCallError

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping, Sequence

    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.session.session import Session

_WAITING: Final = (TaskStatus.PENDING, TaskStatus.ALLOCATED, TaskStatus.PIPELINED)
_INVALID: Final = "InvalidPodGroup"
_OBSTACLES: Final = {
    _INVALID: Wait.INVALID_GROUP,
    INVALID_HIERARCHY: Wait.QUEUE,
    "NotEnoughTasks": Wait.GROUP,
    "NotEnoughPodsOfTask": Wait.GROUP,
}
"""By the reason of a hold that makes a job invalid."""
_READY: Final = api.PodGroupCondition(
    type=api.SCHEDULED, status="True", reason="tasks in gang are ready to be scheduled"
)


def queue_results(session: Session) -> dict[str, QueueResult]:
    """Return the allocated and requested resources of every queue."""
    usage = defaultdict(QueueUsage, session.jobs.usage)
    sums = {name: (Sum(usage[name].allocated), Sum(usage[name].pending)) for name in session.queues}
    for key in session.moved_jobs():
        before, after = session.jobs.entries[key], session.result.jobs[key]
        allocated, pending = sums[before.queue]
        allocated.add(before.allocated, -1)
        allocated.add(after.allocated)
        pending.add(before.pending, -1)
        pending.add(after.pending)
    results = {}
    for name, (allocated, pending) in sums.items():
        results[name] = QueueResult(session.queues[name].queue, allocated.value(), allocated.value() + pending.value())
    return results


def job_result(session: Session, job: Job) -> JobResult:
    """Describe a job. Tasks that only hold room in this session count as pending resources."""
    if not job.is_ready() and job.key not in session.notes:
        session.is_active(job)  # records why a job that no action looked at is invalid
    notes = session.notes.get(job.key) or JobNotes()
    holds = [Hold(job.error, _INVALID, stage="valid")] if job.error else list(notes.holds.values())
    faults = (hold.message for hold in holds if hold.stage == "error" or hold.reason == INVALID_HIERARCHY)
    error = job.error or next(faults, "")
    tasks = sorted((task for status in _WAITING for task in job.with_status(status)), key=lambda task: task.pod.name)
    waiting, obstacle = _waiting_tasks(session, job, tasks, notes) if tasks else ([], None)
    reasons = Counter(task.reason for task in waiting if task.status is TaskStatus.PENDING)
    causes = [*(hold.message for hold in holds if hold.limit in (TOPOLOGY, "search")), _first_fit_error(waiting)]
    summary = _summary(job, reasons, error or "; ".join(filter(None, causes)))
    unready = 0 if job.is_ready() else max(job.min_member - job.ready_count - reasons[SCHEDULABLE], 0)
    condition: api.PodGroupCondition | None
    if job.error:
        condition, phase = _unschedulable(_INVALID, job.error), job.phase
    else:
        condition = _gang_condition(job, unready, summary) if session.conf.plugin("gang") else None
        phase = _phase(job, unschedulable=condition not in (None, _READY))
        if job.ready_count < max(job.min_member, 1) and any(hold.reason == INVALID_HIERARCHY for hold in holds):
            condition = _unschedulable(INVALID_HIERARCHY, error)
    allocated, pending = job.allocated, job.pending_request
    if job.count(TaskStatus.ALLOCATED, TaskStatus.PIPELINED):
        allocated -= Resource.total(task.request for task in job.with_status(TaskStatus.ALLOCATED))
        pending = Resource.total(task.request for task in tasks)
    return JobResult(
        key=job.key,
        group=job.group,
        queue=job.queue,
        phase=phase,
        condition=condition,
        counts=job.counts(),
        ready=job.is_ready() and job.parts_ready(),
        pipelined=job.is_pipelined() and job.parts_pipelined(),
        unready=unready,
        fit_error=summary,
        waiting=tuple(task if task.message else replace(task, message=summary) for task in waiting),
        holds=tuple(holds),
        allocated=allocated,
        pending=pending,
        deferred=notes.deferred,
        obstacle=_obstacle(holds) or obstacle,
        priority=job.priority,
        min_resources=job.min_resources,
    )


def _waiting_tasks(
    session: Session, job: Job, tasks: Sequence[Task], notes: JobNotes
) -> tuple[list[WaitingTask], Wait | None]:
    """Describe the tasks, and say what keeps the job from being ready whatever room it gets."""
    stale = unusable_nominations(session, tasks)
    described = {}
    for task in tasks:
        one = _waiting_task(task, notes)
        if refusal := task.pod.shape.body.unsupported or session.nodes.refusal(task.pod):
            one = replace(one, message=refusal, fit_error=refusal, refusal=refusal)
        described[task] = replace(one, stale_nomination=task in stale, queue_gated=task.queue_gated)
    placeable = session.order.tasks(task for task, one in described.items() if one.is_placeable)
    try:  # No action asks whether a job is valid before it is enqueued.
        invalid = session.tiers.check_valid(job) if job.is_pending() and not job.error else None
        needed = set() if session.tiers.job_ready(job) else _needed(job, placeable)
    except PluginCallError as exc:
        invalid, needed = session.report(exc), set()
    for rank, task in enumerate(placeable):
        described[task] = replace(described[task], needed=task in (needed or ()), rank=rank)
    return list(described.values()), _obstacle(filter(None, [invalid])) or (Wait.GROUP if needed is None else None)


def _needed(job: Job, placeable: Sequence[Task]) -> set[Task] | None:
    """Return tasks that would make a job ready, those of its roles' minimums first, or None if there are too few."""
    missing = job.min_member - job.ready_count - job.count(TaskStatus.PIPELINED)
    if missing >= len(placeable):
        return set(placeable) if missing == len(placeable) else None
    needed, roles = set(), Counter[str]()
    for task in placeable:
        if job.role_surplus(task.role) + roles[task.role] < 0:
            needed.add(task)
            roles[task.role] += 1
    return needed.union([task for task in placeable if task not in needed][: max(missing - len(needed), 0)])


def _obstacle(holds: Iterable[Hold]) -> Wait | None:
    for hold in holds:
        if hold.stage in ("valid", "error"):
            return _OBSTACLES.get(hold.reason, Wait.SESSION_ERROR)
        if hold.limit == "quota":
            return Wait.QUOTA
    return None


def _waiting_task(task: Task, notes: JobNotes) -> WaitingTask:
    error = notes.fit_errors.get(task, "")
    text = error if isinstance(error, str) else error.message
    attempt = notes.attempts.get(task)
    if attempt is None:
        plugins = frozenset[str]() if isinstance(error, str) else error.plugins
        return WaitingTask(task.pod, task.status, api.UNSCHEDULABLE, text, fit_error=text, rejected_by=plugins)
    node = attempt.placement.node
    reason, also = SCHEDULABLE, ""
    if attempt.status is TaskStatus.PIPELINED:
        reason, also = api.UNSCHEDULABLE, "resource is released and "
    message = f"Pod {task.pod.key} can possibly be assigned to {node}, once {also}minAvailable is satisfied"
    # Volcano also nominates after a discarded eviction, which then keeps the pod from preempting again.
    nominated = node if attempt.evicted and task.status is TaskStatus.PIPELINED else ""
    return WaitingTask(task.pod, task.status, reason, message, node, nominated, text)


def _first_fit_error(waiting: Sequence[WaitingTask]) -> str:
    return next((f"{task.pod.name}: {task.fit_error}" for task in waiting if task.fit_error), "")


def _summary(job: Job, reasons: Mapping[str, int], origin: str) -> str:
    counts = {str(status): count for status, count in job.counts().items()} | {"minAvailable": job.min_member}
    text = f"pod group is {'ready' if job.is_ready() else 'not ready'}, {_histogram(counts)}"
    if reasons:
        text += f"; Pending: {_histogram(reasons)}"
    return f"{text}. Origin reason is {origin}" if origin else text


def _histogram(counts: Mapping[str, int]) -> str:
    return ", ".join(sorted(f"{count} {name}" for name, count in counts.items()))


def _unschedulable(reason: str, message: str) -> api.PodGroupCondition:
    return api.PodGroupCondition(type=api.UNSCHEDULABLE, status="True", reason=reason, message=message)


def _gang_condition(job: Job, unready: int, summary: str) -> api.PodGroupCondition | None:
    if not job.tasks:
        return None
    if job.is_ready():
        return _READY
    releasing, waiting = _releasing(job), job.count(TaskStatus.PENDING, TaskStatus.PIPELINED)
    if releasing and not waiting and job.scheduled_count + releasing >= job.min_member:
        return None
    return _unschedulable("NotEnoughResources", f"{unready}/{len(job.tasks)} tasks in gang unschedulable: {summary}")


def _phase(job: Job, *, unschedulable: bool) -> str:
    if unschedulable and job.count(TaskStatus.RUNNING):
        return api.UNKNOWN
    scheduled = job.scheduled_count + _releasing(job)
    if scheduled >= job.min_member:
        return api.COMPLETED if scheduled == job.count(TaskStatus.SUCCEEDED, TaskStatus.FAILED) else api.RUNNING
    return api.INQUEUE if job.phase == api.INQUEUE else api.PENDING


def _releasing(job: Job) -> int:
    return sum(1 for task in job.with_status(TaskStatus.RELEASING) if task.node)
