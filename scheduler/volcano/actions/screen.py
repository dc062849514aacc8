"""Proves cheaply that the turn of a blocked job would have no effect."""

from __future__ import annotations

from bisect import bisect_left
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.cache.labels import ABSENT
from scheduler.framework import names
from scheduler.volcano.actions.replicas import replica_key
from scheduler.volcano.actions.search import NodeSearch
from scheduler.volcano.blocked import Need, nodes_key
from scheduler.volcano.nodes.cards import card_key

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Sequence

    import numpy as np
    import numpy.typing as npt

    from scheduler.volcano.blocked import Demand
    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.nodes.fit import Mask
    from scheduler.volcano.session.session import Session

_STATIC: Final = (names.NODE_UNSCHEDULABLE, names.NODE_AFFINITY, names.TAINT_TOLERATION)


def needs_of(tasks: Iterable[Task]) -> list[Need]:
    """Group tasks that are replicas of each other."""
    alike: dict[object, list[Task]] = {}
    for task in tasks:
        pod = task.pod
        kind = (pod.shape.body, id(pod.usage), pod.priority, card_key(pod)) if replica_key(pod) else task
        alike.setdefault(kind, []).append(task)
    return [Need(same[0], len(same), nodes_key(same[0].pod)) for same in alike.values()]


class Screen:
    """Asks `is_futile` once for all blocked jobs with the same demand. It may answer False if it is not sure.

    If the action `frees` room, a proof lasts until the next commit, and otherwise for the whole action.
    """

    def __init__(self, session: Session, is_futile: Callable[[Job, Sequence[Need]], bool], *, frees: bool) -> None:
        self._session, self._is_futile, self._frees = session, is_futile, frees
        self._commits = session.workspace.plan.commits
        self._seen = len(self._commits)
        self._futile: set[Demand] = set()
        self._unproven: set[Demand] = set()

    def skips(self, job: Job) -> bool:
        """Return whether the job's turn, if it came now, would change nothing."""
        blocked = self._session.blocked.get(job.key)
        if blocked is None or not blocked.is_untouched():
            return False
        if self._seen != len(self._commits):
            self.changed()
        if blocked.demand not in self._futile and blocked.demand not in self._unproven:
            if not self._session.is_eligible(job):
                return False  # The session's time limit applies to proofs too.
            (self._futile if self._prove(job, blocked.needs) else self._unproven).add(blocked.demand)
        return blocked.demand in self._futile

    def changed(self) -> None:
        """Note that a turn had an effect. A commit is noticed without this call."""
        self._seen = len(self._commits)
        self._unproven.clear()
        if self._frees:
            self._futile.clear()

    def remaining(self, jobs: Iterable[Job]) -> list[Job]:
        """Return the jobs that `skips` does not exclude now."""
        return [job for job in jobs if not self.skips(job)]

    def _prove(self, job: Job, needs: Sequence[Need]) -> bool:
        try:
            return self._is_futile(job, needs)
        except Exception as exc:  # The turn follows, and holds the job if it fails in the same way.
            self._session.report(exc)
            return False


class Room:
    """Upper bounds on where, and how often, a kind of task can be placed."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self._masks: dict[bytes, Mask] = {}
        self._slots: dict[object, float] = {}
        self._per_node: tuple[object, npt.NDArray[np.float64]] | None = None
        self._log_end = -1

    def nodes(self, need: Need) -> Mask:
        """Return the nodes that pass the filters which no placement or eviction affects."""
        if need.nodes not in self._masks:
            nodes, search = self._session.nodes, NodeSearch(self._session, need.task, probe=True)
            if search.error is not None:
                return nodes.fit().resolvable  # It may be this pod's own, so the other pods learn nothing.
            search.cycle.filters = [plugin for plugin in search.cycle.filters if plugin.name in _STATIC]
            self._masks[need.nodes] = nodes.fit(nodes.filter(search.cycle)).resolvable
        return self._masks[need.nodes]

    def count(self, job: Job, need: Need) -> int:
        """Return how many of the tasks the job's queue and the nodes can take at most, without evictions."""
        session, task = self._session, need.task
        queue = session.queues[job.queue]

        def exceeds(count: int) -> bool:
            return session.tiers.check_allocatable(queue, replace(task, request=task.request * count)) is not None

        most = int(min(need.count, self.slots(need)))
        return bisect_left(range(1, most), True, key=exceeds) if most and exceeds(most) else most

    def slots(self, need: Need) -> float:
        """Return how many such tasks the nodes can take at most, without evictions."""
        nodes, pod = self._session.nodes, need.task.pod
        if self._log_end != nodes.table.log.end:
            self._log_end = nodes.table.log.end
            self._slots.clear()
        key = tuple(pod.usage.requests.items()), pod.priority, need.nodes, card_key(pod)
        if key not in self._slots:
            self._slots[key] = float(self.per_node(need).sum())
        return self._slots[key]

    def per_node(self, need: Need) -> npt.NDArray[np.float64]:
        """Return how many such tasks each node can take at most, without evictions."""
        nodes, pod = self._session.nodes, need.task.pod
        key = nodes.table.log.end, pod.usage.requests, pod.priority, need.nodes, card_key(pod)
        if self._per_node is None or self._per_node[0] != key:
            slots = nodes.slots(pod)
            self._per_node = key, slots * self.nodes(need) if slots.any() else slots
        return self._per_node[1]

    def takes_one(self, replicas: Sequence[Task]) -> Mask | bool:
        """Return the nodes on which a host port or anti-affinity keeps any two of the replicas apart."""
        nodes, pod = self._session.nodes, replicas[0].pod
        if pod.usage.ports and names.NODE_PORTS in nodes.profile.plugins:
            return True
        for term in pod.shape.terms.required_anti if names.INTER_POD_AFFINITY in nodes.profile.plugins else ():
            if pod.namespace in term.namespaces and all(
                term.selector.matches(t.pod.shape.pod.metadata.labels) for t in replicas
            ):
                labeled: Mask = nodes.table.labels(term.topology_key).ids[: nodes.table.size] != ABSENT
                return labeled
        return False
