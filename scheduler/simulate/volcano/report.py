"""Converts session results to pod decisions and group outcomes."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Final

from scheduler.api.volcano import COMPLETED, PENDING, PodGroup
from scheduler.explain.record import DecisionRecord
from scheduler.simulate.decisions import ERROR, GATED, NOT_CREATED, SCHEDULED, UNSCHEDULABLE, PodDecision
from scheduler.simulate.group_report import GroupOutcome
from scheduler.volcano.model.task import TaskStatus, job_key

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Sequence

    from scheduler.api.objects import Pod
    from scheduler.volcano.model.result import JobResult, SessionResult, WaitingTask

PIPELINED: Final = "Pipelined"
_PLACED: Final = (TaskStatus.BOUND, TaskStatus.RUNNING, TaskStatus.SUCCEEDED)


def decision(pod: str, status: str, message: str, node: str | None = None) -> PodDecision:
    """Return a decision without per-node details."""
    return PodDecision(pod=pod, node=node, status=status, message=message, record=DecisionRecord())


def pod_decisions(
    pods: Iterable[Pod], last: SessionResult, failure: Callable[[str], str | None]
) -> Iterator[PodDecision]:
    """Yield the outcome of each pod, given the last session. `failure` returns a group's binding error, if any."""
    waiting = {task.pod.key: task for job in last.jobs.values() for task in job.waiting}
    for pod in pods:
        key = _key(pod)
        if node := pod.spec.node_name:
            yield decision(key, SCHEDULED, f"Successfully assigned {key} to {node}", node)
        elif gates := pod.spec.scheduling_gates:
            yield decision(key, GATED, f"waiting for scheduling gates: [{' '.join(gate.name for gate in gates)}]")
        elif error := failure(job_key(pod)):
            yield decision(key, ERROR, error)
        elif key in last.pipelined:
            yield decision(key, PIPELINED, f"waiting for resources to be released on {last.pipelined[key].node}")
        else:
            yield decision(key, UNSCHEDULABLE, _pod_message(job_key(pod), waiting.get(key), last))


def uncreated_decisions(uncreated: Iterable[tuple[Pod, str]], last: SessionResult) -> Iterator[PodDecision]:
    """Yield a decision for each pod that the Job controller withheld, with the reasons that block its group."""
    for pod, reason in uncreated:
        holds = _holds(job_key(pod), last)
        yield decision(_key(pod), NOT_CREATED, f"{reason}: {holds}" if holds else reason)


def group_outcomes(last: SessionResult, pods: Sequence[Pod]) -> tuple[GroupOutcome, ...]:
    """Return the groups by name. `pods` are the unfinished pods, including those not created yet."""
    pending = Counter(job_key(pod) for pod in pods if not pod.spec.node_name)
    bound = Counter(job_key(pod) for pod in pods if pod.spec.node_name)
    found = []
    for key, job in last.jobs.items():
        satisfied = job.phase == COMPLETED or (job.ready and not pending[key])
        message = "" if satisfied else _holds(key, last) or _fit_message(job)
        placed = sum(job.counts.get(status, 0) for status in _PLACED)
        found.append(GroupOutcome(key, job.queue, job.phase, job.group.spec.min_member, placed, pending[key], message))
    for key, skipped in last.skipped.items():
        group = skipped.group or PodGroup()
        queue, phase = (group.spec.queue, group.status.phase or PENDING) if skipped.group else ("", "")
        found.append(GroupOutcome(key, queue, phase, group.spec.min_member, bound[key], pending[key], skipped.message))
    return tuple(sorted(found, key=lambda outcome: outcome.group))


def _fit_message(job: JobResult) -> str:
    return next((f"{task.pod.name}: {task.fit_error}" for task in job.waiting if task.fit_error), job.fit_error)


def _pod_message(group: str, task: WaitingTask | None, last: SessionResult) -> str:
    if task is not None:
        return task.message if task.node else task.fit_error or _holds(group, last) or task.message
    if group in last.jobs or group in last.skipped:
        return _holds(group, last) or "the pod was not bound"
    return f"PodGroup {group} belongs to another scheduler"


def _holds(group: str, last: SessionResult) -> str:
    if group in last.skipped:
        return last.skipped[group].message
    holds = last.jobs[group].holds if group in last.jobs else ()
    if any(hold.stage == "enqueue" for hold in holds):  # until a group is enqueued, its lack of pods is no obstacle
        holds = tuple(hold for hold in holds if hold.stage != "valid")
    return "; ".join(dict.fromkeys(hold.message for hold in holds))


def _key(pod: Pod) -> str:
    return f"{pod.metadata.namespace}/{pod.metadata.name}"
