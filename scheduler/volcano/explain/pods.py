"""Adds the Volcano profile's pods, which are in no scheduling queue, to the views of pods."""

from __future__ import annotations

import time
from collections import Counter, deque
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.selectors import EVERYTHING, Selector
from scheduler.api.times import format_time
from scheduler.config.volcano.catalog import LEAST_STRANDED
from scheduler.explain import places
from scheduler.explain.differences import Differences
from scheduler.explain.groups import GATED, PIPELINED, UNSCHEDULABLE
from scheduler.explain.pending import NOT_TRIED, largest_first
from scheduler.explain.pod_view import PENDING
from scheduler.explain.views import Decision, GroupPlacement, PendingGroup, Summary
from scheduler.volcano.explain.explainer import UNGROUPED
from scheduler.volcano.explain.outcome import Outcome
from scheduler.volcano.explain.queues import MAX_NAMES
from scheduler.volcano.model.result import SessionResult
from scheduler.volcano.model.task import TaskStatus

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.explain.views import Overview, Pending, PodView
    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.result import Placement
    from scheduler.volcano.runner import VolcanoRunner

_MAX_PLACEMENTS: Final = 2000


class GroupPods:
    """Reports what the last real session decided, and the scores of recent placements. Runs no session."""

    def __init__(self, state: ClusterState, runner: VolcanoRunner, clock: Callable[[], float] = time.time) -> None:
        self._state = state
        self._runner = runner
        self._clock = clock
        self._decided_at = clock()
        self._placements: deque[Placement] = deque(maxlen=_MAX_PLACEMENTS)
        runner.listeners.append(self._record)

    def waiting(self) -> Iterator[PodInfo]:
        """Yield the profile's pending pods."""
        return (pod for _, pods in self._batches() for pod in pods)

    def find(self, namespace: str, name: str) -> PodInfo | None:
        """Return the pending pod of that name, if it is this profile's."""
        return next((pod for pod in self.waiting() if pod.name == name and pod.namespace == namespace), None)

    def pod(self, view: PodView) -> PodView:
        """Complete a pod's view. That of another profile's pod is returned unchanged."""
        cache = self._runner.cache
        pod = self.find(*view.pod.split("/", 1))
        if pod is None and view.profile != self._runner.name:
            return view
        task = cache.tasks.get(pod.uid if pod else view.uid)
        view = replace(view, pod_group=task.job, pod_group_api=self._runner.api_group) if task else view
        if pod is None:
            return replace(view, placement=self._placement(view))
        group = self._group(cache.jobs[task.job] if task else None, [pod])
        result = GATED if pod.gates else UNSCHEDULABLE
        summary = Summary(id=0, time=format_time(self._decided_at), pod=pod.key, result=result, message=group.cause)
        return replace(
            view,
            uid=pod.uid,
            state=PENDING,
            profile=pod.scheduler_name,
            priority=pod.priority,
            queue=next(iter(group.queues)),
            created=group.oldest,
            latest=None if group.cause == NOT_TRIED else Decision(summary=summary),
        )

    def pending(self, view: Pending, selector: Selector = EVERYTHING) -> Pending:
        """Add the profile's pending pods that match `selector`, with one entry for each PodGroup."""
        added = [
            self._group(job, matching)
            for job, pods in self._batches()
            if (matching := [pod for pod in pods if selector.matches(pod.shape.pod.metadata.labels)])
        ]
        queues = Counter(view.queues)
        for group in added:
            queues.update(group.queues)
        total = view.total + sum(group.count for group in added)
        return replace(view, total=total, queues=dict(queues), groups=largest_first([*view.groups, *added]))

    def overview(self, view: Overview) -> Overview:
        """Add the profile and the number of its pending pods."""
        queues, name = Counter(view.queues), self._runner.name
        queues.update(_place(pod) for pod in self.waiting())
        return replace(view, profiles=(*view.profiles, name), volcano_scheduler=name, queues=dict(queues))

    def _record(self, result: SessionResult) -> None:
        self._decided_at = self._clock()
        self._placements.extendleft(result.binds.values())

    def _placement(self, view: PodView) -> GroupPlacement | None:
        found = next((one for one in self._placements if one.pod.uid == view.uid and one.node == view.node), None)
        if found is None:
            return None
        return GroupPlacement(node=found.node, feasible=found.feasible, scores=found.top, notes=self._notes(found))

    def _notes(self, placement: Placement) -> tuple[str, ...]:
        """Return the sentence on what the placement preserves, if leaststranded scored it."""
        pod = self._state.pods.get(placement.pod.uid)
        points = {node: int(by[LEAST_STRANDED]) for node, by in placement.top.items() if LEAST_STRANDED in by}
        if pod is None or len(points) < 2:
            return ()
        (node, own), (other, theirs), *_ = points.items()
        note = Differences(self._state, self._runner.engine.profile, pod).note(
            LEAST_STRANDED, node, other, (own, theirs)
        )
        return (f"{LEAST_STRANDED}: {note}",) if note else ()

    def _batches(self) -> Iterator[tuple[Job | None, list[PodInfo]]]:
        """Yield the pending pods of each job, and those without a group by namespace."""
        cache, assumed = self._runner.cache, self._state.assumed
        for job in cache.jobs.values():
            if pods := [task.pod for task in job.with_status(TaskStatus.PENDING) if task.uid not in assumed]:
                yield job, pods
        ungrouped: dict[str, list[PodInfo]] = {}
        for pod in cache.ungrouped.values():
            ungrouped.setdefault(pod.namespace, []).append(pod)
        yield from ((None, pods) for pods in ungrouped.values())

    def _group(self, job: Job | None, pods: Sequence[PodInfo]) -> PendingGroup:
        pods = sorted(pods, key=lambda pod: (pod.created, pod.name))
        first, cause, plugins = pods[0], UNGROUPED, set()
        example = first
        if job is not None:
            outcome = Outcome(job, self._runner.last or SessionResult(), self._state.assumed)
            reasons = (outcome.state_of(task)[1] for task in outcome.pending)
            cause = outcome.sentence() if outcome.verdict() == PIPELINED else outcome.cause()
            cause = cause or next(filter(None, reasons), NOT_TRIED)
            plugins = {blocker.plugin for blocker in outcome.blockers() if blocker.plugin}
            rejected = {task.uid for task in outcome.pending if outcome.state_of(task)[0] == UNSCHEDULABLE}
            plugins.update(name for uid in rejected for name in outcome.waiting[uid].rejected_by)
            if rejected and not plugins:
                plugins.add("predicates")  # PreFilter and Reserve reject a pod with only a message
            example = next((pod for pod in pods if pod.uid in rejected), first)
        return PendingGroup(
            shape=job.key if job else first.namespace,
            profile=first.scheduler_name,
            cause=self._runner.blocked or cause,
            plugins=tuple(sorted(plugins)),
            count=len(pods),
            queues=dict(Counter(map(_place, pods))),
            example=example.key,
            owner=f"PodGroup/{job.name}" if job else "",
            pods=tuple(pod.key for pod in pods[:MAX_NAMES]),
            oldest=format_time(first.created) if first.created else "",
        )


def _place(pod: PodInfo) -> str:
    return places.GATED if pod.gates else places.UNSCHEDULABLE
