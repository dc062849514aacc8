"""Divides a job's tasks into buckets, each meant for one node. Source: volcano pkg/scheduler/plugins/task-topology."""

from __future__ import annotations

from collections import Counter, defaultdict
from functools import cached_property, partial
from typing import TYPE_CHECKING, Final

import numpy as np
import numpy.typing as npt

from scheduler.api.resource_names import MEMORY
from scheduler.concurrency.suspension import checkpoint
from scheduler.volcano.model.task import TaskStatus
from scheduler.volcano.nodes.columns import demand

if TYPE_CHECKING:
    from collections.abc import Collection, Iterable, Mapping

    from scheduler.volcano.model.task import Task

AFFINITY: Final = "volcano.sh/task-topology-affinity"
ANTI_AFFINITY: Final = "volcano.sh/task-topology-anti-affinity"
TASK_ORDER: Final = "volcano.sh/task-topology-task-order"
ANNOTATIONS: Final = (AFFINITY, ANTI_AFFINITY, TASK_ORDER)

PLACED: Final = (TaskStatus.ALLOCATED, TaskStatus.PIPELINED)
"""The statuses of a task that this session has just placed."""


class Relation:
    """One annotation's lists of roles. A list relates its roles to each other, or its only role to itself.

    `roles` gives each of the job's roles a number. Raises ValueError for an unknown or repeated role.
    """

    def __init__(self, key: str, lists: Iterable[str], roles: Mapping[str, int]) -> None:
        self.to_itself: set[str] = set()
        self.to_others: dict[str, list[npt.NDArray[np.intp]]] = defaultdict(list)
        self._roles = roles
        self._masks: dict[str, npt.NDArray[np.bool_]] = {}
        for text in dict.fromkeys(lists):
            names = _checked(key, text, roles)
            if "," not in text:
                self.to_itself.update(names)
                continue
            numbers = np.array([roles[name] for name in names], np.intp)
            for name in names:
                self.to_others[name].append(numbers)

    def of(self, role: str) -> npt.NDArray[np.bool_]:
        """Return which of the roles, by number, `role` is related to."""
        if role not in self._masks:
            mask = self._masks[role] = np.zeros(len(self._roles), np.bool_)
            for numbers in self.to_others.get(role, ()):
                mask[numbers] = True
            mask[self._roles[role]] = role in self.to_itself
        return self._masks[role]


class Bucket:
    """Tasks that belong together: those that had no node when the session began, and the others' count by node."""

    def __init__(self, index: int) -> None:
        self.index = index
        self.tasks: dict[Task, int] = {}
        """Each task's position."""
        self.waiting = 0
        """The number of `tasks` that are not placed now."""
        self.nodes: Counter[str] = Counter()

    def move(self, task: Task, node: str, sign: int) -> None:
        """Count one of `tasks` on a node, or with the sign -1 take it back."""
        self.nodes[node] += sign
        self.waiting -= sign
        self._is_waiting[self.tasks[task]] = sign < 0

    def totals(self, first: Task) -> dict[str, npt.NDArray[np.float64]]:
        """Return by resource the running totals of the waiting tasks' demands, beginning with those of `first`."""
        position = self.tasks[first]
        others = self._is_waiting.nonzero()[0]
        order = np.concatenate(([position], others[others != position]))
        return {name: amounts[order].cumsum() for name, amounts in self._demands.items()}

    @cached_property
    def _is_waiting(self) -> npt.NDArray[np.bool_]:
        return np.ones(len(self.tasks), np.bool_)

    @cached_property
    def _demands(self) -> dict[str, npt.NDArray[np.float64]]:
        amounts: dict[str, npt.NDArray[np.float64]] = defaultdict(partial(np.zeros, len(self.tasks)))
        for task, position in self.tasks.items():
            for name, amount in demand(task.pod.usage).items():
                amounts[name][position] = amount
        return amounts


class Buckets:
    """The buckets of one job, as of the start of the session. Raises ValueError for invalid annotations.

    `of` has the bucket of each task whose role has an affinity or anti-affinity, and `largest` the size of the largest.
    """

    def __init__(self, annotations: Mapping[str, str], tasks: Collection[Task]) -> None:
        self.roles = roles = {role: number for number, role in enumerate(dict.fromkeys(task.role for task in tasks))}
        self._affinity = Relation(AFFINITY, annotations.get(AFFINITY, "").split(";"), roles)
        self.anti_affinity = Relation(ANTI_AFFINITY, annotations.get(ANTI_AFFINITY, "").split(";"), roles)
        order = _checked(TASK_ORDER, annotations.get(TASK_ORDER, ""), roles)
        self._order = {role: place - len(order) for place, role in enumerate(order)}
        kinds = self.anti_affinity.to_others, self._affinity.to_itself, self._affinity.to_others
        self._urgency = {role: n for n, kind in enumerate((*kinds, self.anti_affinity.to_itself)) for role in kind}
        self.of: dict[Task, Bucket] = {}
        self._fill([task for task in tasks if task.role in self._urgency and not task.role_is_label])
        self.largest = max(Counter(self.of.values()).values(), default=0)

    def rank(self, task: Task) -> tuple[int, int]:
        """Return a sort key within a bucket: the annotated order, and then the most restrictive kind of rule."""
        return self._order.get(task.role, 0), -self._urgency[task.role]

    def _fill(self, tasks: list[Task]) -> None:
        """Make a bucket for each node with tasks. Every other task joins the best bucket, or a new one."""
        tasks.sort(key=lambda task: (0, node) if (node := _first_node(task)) else (1, self.rank(task), task.pod.name))
        buckets: list[Bucket] = []
        role_of = np.array([self.roles[task.role] for task in tasks], np.intp)
        bucket_of, sizes = np.zeros(len(tasks), np.intp), np.zeros(len(tasks))
        for done, task in enumerate(tasks):
            checkpoint()
            index = len(buckets)
            if node := _first_node(task):
                index -= bool(buckets) and node in buckets[-1].nodes
            elif buckets:
                liking = self._affinity.of(task.role).astype(float) - self.anti_affinity.of(task.role)
                totals = np.bincount(bucket_of[:done], liking[role_of[:done]])
                if (best := totals.max()) >= 0:
                    index = int(np.where(totals == best, sizes[:index], np.inf).argmin())
            if index == len(buckets):
                buckets.append(Bucket(index))
            bucket = self.of[task] = buckets[index]
            bucket_of[done] = index
            if node:
                bucket.nodes[node] += 1
            else:
                bucket.tasks[task] = bucket.waiting
                bucket.waiting += 1
                sizes[index] += sum(amount / 2**20 if n == MEMORY else amount for n, amount in task.request.items())


def _first_node(task: Task) -> str:
    """Return the node that a task had when the session began, or ""."""
    return "" if task.status in PLACED else task.node


def _checked(key: str, text: str, roles: Collection[str]) -> list[str]:
    """Return the roles in a comma-separated list. Raises ValueError."""
    names = list(filter(None, text.split(",")))
    for name, count in Counter(names).items():
        if name not in roles or count > 1:
            fault = "twice in one list" if count > 1 else "although no pod has it"
            raise ValueError(f"{key} names the role {name[:64]!r} {fault}")
    return names
