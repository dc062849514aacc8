"""Runs a dry-run session with hypothetical changes."""

from __future__ import annotations

from contextlib import ExitStack
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.api.meta import ObjectMeta
from scheduler.api.volcano import Queue
from scheduler.explain.whynot.verifier import applied, edited
from scheduler.volcano.explain.outcome import Outcome
from scheduler.volcano.model.task import TaskStatus

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence

    from scheduler.api.volcano import PodGroup
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.framework.explain.kubectl import Command
    from scheduler.framework.explain.suggestion import Suggestion
    from scheduler.volcano.runner import VolcanoRunner


@dataclass(frozen=True)
class Change:
    """Edits of the group, of queues by name, and of the cluster. Pod edits apply to the UIDs in `members`."""

    text: str
    details: Mapping[str, str]
    group: Callable[[PodGroup], PodGroup] | None = None
    queues: Mapping[str, Callable[[Queue], Queue]] = field(default_factory=dict)
    cluster: Sequence[Suggestion] = ()
    members: frozenset[str] = frozenset()
    kubectl: Sequence[Command] = ()


@dataclass(frozen=True)
class Candidate:
    """A change that comes in the sizes 1 to `largest`. `kind` and `target` identify it."""

    kind: str
    target: str
    sized: Callable[[int], Change] = field(compare=False)
    largest: int = field(default=1, compare=False)

    @classmethod
    def fixed(cls, kind: str, change: Change) -> Candidate:
        """Return a candidate with only one size."""
        return cls(kind, change.text, lambda _: change)


def dry_run(state: ClusterState, runner: VolcanoRunner, key: str, changes: Sequence[Change] = ()) -> Outcome | None:
    """Return what a session would do with a job after the changes, or None if the job or an edited node is gone."""
    runner.cache.refresh()
    job = runner.cache.jobs.get(key)
    if job is None or not runner.cache.is_ours(job):
        return None
    group = job.group
    queues: dict[str, Queue] = {}
    pods: dict[str, PodInfo] = {}
    with ExitStack() as stack:
        for change in changes:
            group = change.group(group) if change.group else group
            for name, edit in change.queues.items():
                known = runner.cache.queues.get(name)
                original = known.queue if known else Queue(metadata=ObjectMeta(name=name, uid=name))
                queues[name] = edit(queues.get(name, original))
            for suggestion in change.cluster:
                if not stack.enter_context(applied(state, suggestion)):
                    return None
                for task in job.with_status(TaskStatus.PENDING) if suggestion.pod else ():
                    if task.uid in change.members:
                        pod = edited(pods.get(task.uid, task.pod), suggestion, state)
                        pods[task.uid] = replace(pod, gates=()) if suggestion.kind == "removeGates" else pod
        groups = [] if group is job.group else [group]
        result = runner.engine.run_session(
            dry_run=True,
            evicting=runner.evicting,
            groups=groups,
            queues=[*queues.values()],
            pods=[*pods.values()],
            diagnoses=0,
            focus=[key],
        )
    return Outcome(job, result, state.assumed)
