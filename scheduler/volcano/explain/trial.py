"""Runs a dry-run session with hypothetical changes."""

from __future__ import annotations

from contextlib import nullcontext
from typing import TYPE_CHECKING

from scheduler.api.meta import ObjectMeta
from scheduler.api.volcano import Queue
from scheduler.gangs.explain.changes import changed_cluster, changed_group, changed_member
from scheduler.volcano.explain.outcome import Outcome
from scheduler.volcano.model.task import TaskStatus

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.cache.state import ClusterState
    from scheduler.gangs.explain.changes import Change
    from scheduler.gangs.explain.competitors import Competitors
    from scheduler.volcano.runner import VolcanoRunner


def dry_run(
    state: ClusterState,
    runner: VolcanoRunner,
    key: str,
    changes: Sequence[Change] = (),
    *,
    competitors: Competitors | None = None,
    seed: int = 0,
) -> Outcome | None:
    """Return what a session would do with a job after the changes, or None if the job or an edited node is gone.

    `competitors` are the pods of the ordinary profiles, which are placed before the session. `seed` breaks ties.
    """
    runner.cache.refresh()
    job = runner.cache.jobs.get(key)
    if job is None or not runner.cache.is_ours(job):
        return None
    group = changed_group(job.group, changes)
    queues: dict[str, Queue] = {}
    for name, edit in (item for change in changes for item in change.queues.items()):
        known = runner.cache.queues.get(name)
        queues[name] = edit(queues.get(name, known.queue if known else Queue(metadata=ObjectMeta(name=name, uid=name))))
    pending = [task.pod for task in job.with_status(TaskStatus.PENDING)]
    with changed_cluster(state, changes) as possible:
        if not possible:
            return None
        with competitors.placed(seed, changed=bool(changes)) if competitors else nullcontext(0) as ahead:
            result = runner.engine.run_session(
                dry_run=True,
                evicting=runner.evicting,
                groups=[] if group is job.group else [group],
                queues=[*queues.values()],
                pods=[new for pod in pending if (new := changed_member(pod, changes, state)) is not pod],
                diagnoses=0,
                focus=[key],
                seed=seed,
            )
    outcome = Outcome(job, result, state.assumed)
    outcome.ahead = ahead
    return outcome
