"""Reads what a session did with one group."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.api.hypernodes import HYPER_NODES
from scheduler.api.objects import Pod
from scheduler.api.volcano import COMPLETED, PENDING
from scheduler.explain.groups import ADMITTED, FITS, GATED, NOT_TRIED, PIPELINED, PLACED, SCHEDULED, UNSCHEDULABLE
from scheduler.explain.views import Blocker, Excess, Members
from scheduler.framework.explain.wording import count, quantity, resource_word
from scheduler.gangs.explain.members import member_views
from scheduler.gangs.explain.misfit import Misfit
from scheduler.volcano.explain.queues import amounts, lineage
from scheduler.volcano.model.resource import Resource
from scheduler.volcano.model.result import INVALID_HIERARCHY, TOPOLOGY
from scheduler.volcano.model.task import TaskStatus

if TYPE_CHECKING:
    from collections.abc import Container

    from scheduler.cache.state import ClusterState
    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.result import Hold, SessionResult
    from scheduler.volcano.model.task import Task

_STATES: Final = {
    TaskStatus.UNKNOWN: "Unknown",
    TaskStatus.SUCCEEDED: "Finished",
    TaskStatus.FAILED: "Failed",
    TaskStatus.RELEASING: "Terminating",
}
_LIMITS: Final = {
    "capability": "queue {queue} would exceed its capability",
    "deserved": "queue {queue} would exceed its deserved share",
    "guarantees": "queue {queue} would exceed what other queues' guarantees leave",
    "allocatable": "queue {queue} would need more than the cluster has",
    "cluster": "the enqueued groups would exceed the cluster's overcommit limit",
}


class Outcome:
    """A job as it is in the cache, and a session's result for it. The `assumed` pods are being bound."""

    def __init__(self, job: Job, session: SessionResult, assumed: Container[str]) -> None:
        self.job = job
        self.session = session
        self.ahead = 0
        """The number of other profiles' pods that a dry run placed before the session."""
        self._result = result = session.jobs.get(job.key)
        self.group = result.group if result else job.group
        self.queue = result.queue if result else job.queue
        self.holds = result.holds if result else ()
        self.waiting = {task.pod.uid: task for task in result.waiting} if result else {}
        self.refused = {uid: task for uid, task in self.waiting.items() if task.refusal}
        """The members that no node can ever run."""
        self._binding = {task.uid for task in job.with_status(TaskStatus.PENDING) if task.uid in assumed}
        self._ready = job.ready_count + len(self._binding)
        pending = (task for task in job.with_status(TaskStatus.PENDING) if task.uid not in assumed)
        self.pending = sorted(pending, key=lambda task: (task.index or 0, task.pod.name))
        self._needed = max(self.group.spec.min_member, 1)

    @property
    def fit(self) -> int:
        """The number of members that are placed or found room."""
        return self._ready + sum(self.state_of(task)[0] in (FITS, PIPELINED) for task in self.pending)

    def misfit(self, state: ClusterState) -> Misfit:
        """Return the first member that found no room, or an empty pod for a group without pending members."""
        states = {task.uid: self.state_of(task)[0] for task in self.pending}
        ranks = {uid: (state != UNSCHEDULABLE, state == FITS, uid in self.refused) for uid, state in states.items()}
        task = min(self.pending, key=lambda t: ranks[t.uid], default=None)
        pod = task.pod if task else state.info(Pod())
        closest = next((hold for hold in self.holds if hold.domain), None)
        return Misfit(
            pod,
            pending=[other.pod for other in self.pending],
            peers=[(one.pod, one.node) for one in self.waiting.values() if one.node and one.pod.uid != pod.uid],
            requests=amounts(task.request) if task else {},
            demand=sum(max(len(job.waiting), job.unready, 1) for job in self.session.jobs.values()),
            topology_key=HYPER_NODES.resource.kind if closest else "",
            domain=closest.domain if closest else None,
            nodes=closest.nodes if closest else (),
        )

    def places(self, task: Task) -> bool:
        """Return whether the session bound a pending member or kept a node for it."""
        waiting = self.waiting.get(task.uid)
        return task.pod.key in self.session.binds or (waiting is not None and waiting.status is not TaskStatus.PENDING)

    def verdict(self) -> str:
        """Return Scheduled, Admitted, Pipelined or Unschedulable."""
        job, result = self.job, self._result
        ready = self._ready >= self._needed and (self._binding or job.parts_ready())
        if ready or (job.phase == COMPLETED and not self.pending):
            return SCHEDULED
        if result is None or job.error or any(hold.reason == INVALID_HIERARCHY for hold in self.holds):
            return UNSCHEDULABLE
        if not job.tasks:
            return UNSCHEDULABLE if result.phase == PENDING else ADMITTED
        bound = sum(task.pod.key in self.session.binds for task in self.pending)
        if bound and self._ready + bound >= self._needed:
            return ADMITTED
        placed = sum(map(self.places, self.pending))
        return PIPELINED if placed and self._ready + placed >= self._needed else UNSCHEDULABLE

    def sentence(self) -> str:
        """Summarize the verdict."""
        job, verdict = self.job, self.verdict()
        if verdict == SCHEDULED:
            more = f", {len(self.pending)} more pending" if self.pending else ""
            placed = f"is scheduled: {count(self._ready, 'member')} placed, {self._needed} needed{more}"
            return f"{job.key} {'has completed' if job.phase == COMPLETED else placed}"
        if verdict == ADMITTED and not job.tasks:
            return f"{job.key} {'can be' if job.is_pending() else 'is'} enqueued, and waits for its pods to be created"
        if verdict == ADMITTED:
            return f"{job.key} can start now"
        if verdict == PIPELINED:
            return f"{job.key} can start once evicted or terminating pods have left"
        if any(hold.stage == "enqueue" for hold in self.holds):
            return f"{job.key} cannot be enqueued"
        states = [self.state_of(task)[0] for task in self.pending]
        if set(states) <= {NOT_TRIED, GATED}:
            return f"{job.key} cannot start"
        fit = self.fit
        return f"{job.key} cannot start: it needs {count(self._needed, 'member')}, and {fit} found room{self._but(fit)}"

    def _but(self, fit: int) -> str:
        """Return why the members that found room do not suffice although there are minMember of them, or ""."""
        if fit < self._needed:
            return ""
        if any(hold.limit == TOPOLOGY for hold in self.holds):
            return ", but its network topology is not met"
        if self.job.sub_groups is not None and self.job.sub_groups.policies:
            return ", but not in enough complete sub-groups"
        return ", but not enough for each role in minTaskMember"

    def state_of(self, task: Task) -> tuple[str, str]:
        """Return a member's state, as in `Members`, and the reason for it."""
        if task.status is not TaskStatus.PENDING or task.uid in self._binding:
            return _STATES.get(task.status, PLACED), ""
        if task.gated:
            return GATED, f"waiting for scheduling gates: {', '.join(task.pod.gates)}"
        if task.pod.key in self.session.pipelined:
            return PIPELINED, "waiting for evicted or terminating pods to leave"
        waiting = self.waiting.get(task.uid)
        if waiting and waiting.fit_error and not self.places(task):
            return UNSCHEDULABLE, waiting.fit_error
        return FITS if self.places(task) or (waiting and waiting.node) else NOT_TRIED, ""

    def members(self) -> tuple[Members, ...]:
        """Group the members by state and reason."""
        return member_views((task.pod.key, *self.state_of(task)) for task in self.job.tasks.values())

    def blockers(self) -> tuple[Blocker, ...]:
        """Return the rules that held back the group or one of its members, one for each limit."""
        if skipped := self.session.skipped.get(self.job.key):
            return (Blocker(sentence=skipped.message, limit=skipped.reason),)
        if self.verdict() != UNSCHEDULABLE and all(map(self.places, self.pending)):
            return ()
        found: dict[tuple[str, str, str], Blocker] = {}
        for hold in self.holds:
            # A group's pods are created only after it is enqueued, so their absence is not what holds it.
            if self.job.tasks or self.job.error or hold.stage != "valid" or hold.reason == INVALID_HIERARCHY:
                blocker = self._blocker(hold)
                found.setdefault((blocker.plugin, blocker.limit, blocker.queue), blocker)
        return tuple(found.values())

    def warnings(self) -> list[str]:
        """Return the session's warnings about settings of the group that have no effect."""
        events = (event for event in self.session.events if event.job == self.job.key and event.type == "Warning")
        return [event.message[0].upper() + event.message[1:] for event in events]

    def cause(self) -> str:
        """Say in one line why members are pending. Return "" if the session did not reject any."""
        errors = [task.fit_error for task in self.waiting.values() if task.fit_error]
        return "; ".join([*(blocker.sentence for blocker in self.blockers()), *errors[:1]])

    def _blocker(self, hold: Hold) -> Blocker:
        excess = self._excess(hold)
        limit, queue = self._origin(hold, excess)
        sentence = hold.message
        if excess and limit in _LIMITS:
            sentence = f"{_LIMITS[limit].format(queue=queue)} ({'; '.join(map(_describe, excess))})"
        return Blocker(sentence=sentence, plugin=hold.plugin, limit=limit, queue=queue, excess=excess)

    def _excess(self, hold: Hold) -> tuple[Excess, ...]:
        if hold.needed is None or hold.allowed is None:
            return ()
        request = self.job.min_resources if hold.stage == "enqueue" else None
        request = request or self.job.pending_request
        total = hold.needed + request if hold.stage == "overused" else hold.needed
        needed, allowed = amounts(total), amounts(hold.allowed)
        return tuple(
            Excess(resource=name, needed=needed[name], allowed=allowed.get(name, 0))
            for name in total.exceeding(hold.allowed)
            if name in needed and request.get(name)
        )

    def _origin(self, hold: Hold, excess: tuple[Excess, ...]) -> tuple[str, str]:
        """Return the limit and queue behind a hold.

        A deserved share is cut to the capability, and that to the ancestors' capabilities and the cluster's size.
        """
        if hold.queue not in self.session.queues or not excess or hold.limit not in ("capability", "deserved"):
            return hold.limit, hold.queue
        for name in lineage(self.session, hold.queue):
            capability = self.session.queues[name].queue.spec.capability
            written = dict.fromkeys(capability, 0) | amounts(Resource.parse(capability))
            if any(written.get(one.resource) == one.allowed for one in excess):
                return "capability", name
        total = amounts(self.session.total)
        if all(total.get(one.resource, 0) == one.allowed for one in excess):
            return "allocatable", hold.queue
        return "guarantees" if hold.limit == "capability" else "deserved", hold.queue


def _describe(excess: Excess) -> str:
    name = excess.resource
    return f"{resource_word(name)}: {quantity(name, excess.needed)} > {quantity(name, excess.allowed)}"
