"""Withdraws the nominations that keep a starving job from preempting again, and from getting new nodes.

In Volcano, a pod waits for its nominated node even if the node is gone or its room was taken. Here a session decides
the same, but clears such nominations, so that the next session treats the pods like new ones.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.volcano.model.result import Hold
from scheduler.volcano.model.task import TaskStatus

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.volcano.model.result import JobResult, WaitingTask
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.session.session import Session

STALE_NOMINATION: Final = Hold(
    "its pods cannot start on their nominated nodes, so the nominations are cleared before it preempts again",
    "StaleNomination",
    stage="preempt",
)


def victims_leaving(session: Session, node: str) -> list[PodInfo]:
    """Return the evicted pods that are still on a node, including those whose deletion is in flight."""

    def is_leaving(pod: PodInfo) -> bool:
        if pod.terminating:
            return pod.preempted
        task = session.tasks.get(pod.uid)
        return task is not None and task.status is TaskStatus.RELEASING

    return list(filter(is_leaving, session.state.pods.on_node(node))) if node in session.state.nodes.rows else []


def is_stale(session: Session, task: Task) -> bool:
    """Return whether no victim is leaving a node to which a waiting task of this task's job is nominated."""
    job = session.jobs[task.job]
    waiting = (each for status in (TaskStatus.PENDING, TaskStatus.PIPELINED) for each in job.with_status(status))
    return not any(victims_leaving(session, node) for node in {each.pod.nominated_node_name for each in waiting})


def unusable_nominations(session: Session, tasks: Sequence[Task]) -> set[Task]:
    """Return those waiting tasks of one job whose nominated node is gone, or frees no room for the job any more."""
    nominated = [task for task in tasks if task.pod.nominated_node_name]
    stale = bool(nominated) and is_stale(session, nominated[0])
    return {
        task
        for task in nominated
        if task.pod.nominated_node_name not in session.state.nodes or (stale and task.status is TaskStatus.PENDING)
    }


def new_nomination(job: JobResult, task: WaitingTask) -> str | None:
    """Return the nominated node to write after a session: a name, "" to clear it, or None to leave it."""
    if task.nominated_node:
        return task.nominated_node
    stale = task.stale_nomination or (task.status is TaskStatus.PENDING and STALE_NOMINATION in job.holds)
    return "" if stale and task.pod.nominated_node_name and not job.deferred else None
