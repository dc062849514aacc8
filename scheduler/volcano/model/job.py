"""A PodGroup with its tasks and running totals. Source: volcano pkg/scheduler/api/job_info.go."""

from __future__ import annotations

import math
from collections import Counter
from typing import TYPE_CHECKING, Final

from scheduler.api.quantity import parse
from scheduler.api.resource_names import EPHEMERAL_STORAGE
from scheduler.api.times import parse_time
from scheduler.api.volcano import DEFAULT_QUEUE, INQUEUE, PENDING, QUEUE_GATE, RUNNING, SCHEDULED, PodGroup
from scheduler.volcano.model.resource import EMPTY, MAX_AMOUNT, Resource
from scheduler.volcano.model.subgroups import READY_STATUSES, SubGroup, SubGroups, counts_as_ready
from scheduler.volcano.model.task import ALLOCATED_STATUSES, TaskStatus

if TYPE_CHECKING:
    from collections.abc import Collection, Iterable

    from scheduler.api.hypernodes import NetworkTopology
    from scheduler.volcano.model.task import Task

NO_GROUP: Final = PodGroup()
"""The `group` of a job whose PodGroup does not exist. Such a job is in no session."""


class _Total:
    """A sum of requests. Equal requests share an object, so counting them is cheap and accumulates no rounding."""

    __slots__ = ("_counts", "_value")

    def __init__(self) -> None:
        self._counts: dict[int, tuple[Resource, int]] = {}
        self._value: Resource | None = EMPTY

    def add(self, request: Resource, sign: int) -> None:
        _, count = self._counts.pop(id(request), (request, 0))
        if count + sign:
            self._counts[id(request)] = (request, count + sign)
        self._value = None

    def value(self) -> Resource:
        if self._value is None:
            self._value = Resource.total(request * count for request, count in self._counts.values())
        return self._value


def requests_of(tasks: Iterable[Task]) -> Resource:
    """Return the sum of the tasks' requests."""
    total = _Total()
    for task in tasks:
        total.add(task.request, 1)
    return total.value()


class Job:
    """A gang. It outlives sessions, which undo their changes to it.

    `ready_count` counts allocated and succeeded tasks. `version` increases with every change, even a tentative
    one, which also adds the key to `changed`. The cache increases `revision` for the changes that matter to decisions.
    """

    def __init__(self, key: str, changed: dict[str, None] | None = None) -> None:
        self.key = key
        self._changed = {} if changed is None else changed
        self.namespace, _, self.name = key.partition("/")
        self.tasks: dict[str, Task] = {}
        self.priority = self.ready_count = self.version = self.revision = 0
        self._allocated, self._pending, self._gated = _Total(), _Total(), _Total()
        self.schedulers: Counter[str] = Counter()
        """The number of tasks by scheduler name."""
        self._by_status: dict[TaskStatus, dict[str, Task]] = {}
        self._ready_roles: Counter[str] = Counter()
        self.pending_best_effort = 0
        self.sub_groups: SubGroups | None = None
        """None unless the group has sub-group policies or a network topology."""
        self.was_bound = False
        """Whether this process has bound members, or has taken over a gang that was partly bound."""
        self.group = NO_GROUP
        self.set_group(NO_GROUP)

    @property
    def phase(self) -> str:
        """The group's phase, including an admission that its status does not show yet."""
        return self._phase

    @phase.setter
    def phase(self, phase: str) -> None:
        self._phase = phase
        self.touch()

    @property
    def has_topology(self) -> bool:
        """Whether the group or one of its sub-groups has a network topology."""
        return bool(self.topologies())

    def topologies(self) -> list[NetworkTopology]:
        """Return the distinct network topologies of the group and of its sub-groups."""
        if self.sub_groups is None:
            return []
        found = dict.fromkeys([self.sub_groups.topology, *(each.topology for each in self.sub_groups)])
        return [topology for topology in found if topology is not None]

    def touch(self) -> None:
        """Note a change."""
        self.version += 1
        self._changed[self.key] = None

    def set_group(self, group: PodGroup) -> None:
        """Read the PodGroup. If it cannot be scheduled as written, `error` says why."""
        spec, created = group.spec, group.metadata.creation_timestamp
        same_spec, self.group = spec == self.group.spec, group
        self.queue = spec.queue or DEFAULT_QUEUE
        self.phase = group.status.phase or PENDING
        self.min_member = spec.min_member
        self.roles_apply = spec.min_member >= sum(spec.min_task_member.values())
        self._role_minimums = {role: n for role, n in spec.min_task_member.items() if n and self.roles_apply}
        self.created = 0.0
        self.min_resources: Resource | None = None
        self.error = ""
        try:
            if not same_spec or self.sub_groups is None:
                self._divide()
            self.created = parse_time(created) if created else 0.0
            for text in (spec.min_resources or {}).values():
                parse(text)  # resourcequota also reads the names that `Resource` leaves out
            self.min_resources = None if spec.min_resources is None else Resource.parse(spec.min_resources)
        except ValueError as exc:
            self.error = f"the PodGroup is invalid: {exc}"
        if any(amount < 0 for _, amount in (self.min_resources or EMPTY).items()):
            self.min_resources, self.error = None, "spec.minResources must not be negative"
        if huge := [name for name, amount in (self.min_resources or EMPTY).items() if amount >= MAX_AMOUNT]:
            self.min_resources, self.error = None, f"spec.minResources is out of range for {', '.join(huge)}"
        if min([spec.min_member, *spec.min_task_member.values()]) < 0:
            self.error = "spec.minMember and spec.minTaskMember must not be negative"

    def add(self, task: Task) -> None:
        """Add a task that is not in the job."""
        self.tasks[task.uid] = task
        self.schedulers[task.pod.scheduler_name] += 1
        if self.sub_groups is not None:
            self.sub_groups.add(task)
        self._account(task, 1)

    def remove(self, task: Task) -> None:
        """Remove a task."""
        del self.tasks[task.uid]
        self.schedulers[task.pod.scheduler_name] -= 1
        self._account(task, -1)
        if self.sub_groups is not None:
            self.sub_groups.remove(task)

    def move(self, task: Task, status: TaskStatus, node: str) -> None:
        """Change a task's status and node."""
        self._account(task, -1)
        task.status, task.node = status, node
        self._account(task, 1)

    def with_status(self, status: TaskStatus) -> Collection[Task]:
        """Return a view of the tasks with a status."""
        tasks = self._by_status.get(status)
        return tasks.values() if tasks else ()

    def count(self, *statuses: TaskStatus) -> int:
        """Return the number of tasks with any of the statuses."""
        return sum([len(self._by_status.get(status, ())) for status in statuses])

    def counts(self) -> dict[TaskStatus, int]:
        """Return the number of tasks for each status that occurs."""
        return {status: len(tasks) for status, tasks in self._by_status.items()}

    @property
    def allocated(self) -> Resource:
        """The requests of the allocated, binding, bound and running tasks."""
        return self._allocated.value()

    @property
    def pending_request(self) -> Resource:
        """The requests of the pending tasks."""
        return self._pending.value()

    @property
    def reserved(self) -> Resource:
        """The part of an admitted job's minResources that it does not use yet.

        As in Volcano, ephemeral storage is not reserved, and a running job below minMember reserves nothing.
        """
        running = self.phase == RUNNING and self.count(*ALLOCATED_STATUSES) >= self.min_member
        if self.min_resources is None or not (running or self.phase == INQUEUE):
            return EMPTY
        unused = self.min_resources.excess(self.allocated)
        return self.without_gated(Resource({n: amount for n, amount in unused.items() if n != EPHEMERAL_STORAGE}))

    @property
    def valid_count(self) -> int:
        """The number of tasks that are ready or may become so."""
        return self.ready_count + self.count(TaskStatus.PENDING, TaskStatus.PIPELINED)

    @property
    def scheduled_count(self) -> int:
        """The number of tasks that are bound, running or finished."""
        return self.count(TaskStatus.BOUND, TaskStatus.RUNNING, TaskStatus.SUCCEEDED, TaskStatus.FAILED)

    def was_scheduled(self) -> bool:
        """Return whether a scheduler is known to have placed members: this one, or one that wrote the condition."""
        return self.was_bound or any(condition.type == SCHEDULED for condition in self.group.status.conditions)

    def is_pending(self) -> bool:
        """Return whether the group still has to be enqueued."""
        return self._phase == PENDING

    def is_unplaced(self) -> bool:
        """Return whether the group has to be enqueued or has pending tasks. One enqueued without pods has neither."""
        return self.is_pending() or bool(self.with_status(TaskStatus.PENDING))

    def is_ready(self) -> bool:
        """Return whether minMember is met. Pending BestEffort tasks count."""
        return self.ready_count + self.pending_best_effort >= self.min_member

    def is_pipelined(self) -> bool:
        """Like `is_ready`, also counting pipelined tasks."""
        return self.ready_count + self.pending_best_effort + self.count(TaskStatus.PIPELINED) >= self.min_member

    def is_starving(self) -> bool:
        """Return whether ready and pipelined tasks are fewer than minMember."""
        return self.ready_count + self.count(TaskStatus.PIPELINED) < self.min_member

    def is_partly_bound(self) -> bool:
        """Return whether some members hold resources while the gang still needs pending ones."""
        if TaskStatus.PENDING not in self._by_status or not self.count(*ALLOCATED_STATUSES):
            return False
        return self.ready_count < self.min_member or not self.parts_ready()

    def parts_ready(self) -> bool:
        """Return whether every role is ready, and minSubGroups is met."""
        return self.roles_ready() and (self.sub_groups is None or self.sub_groups.suffice(SubGroup.is_ready))

    def parts_pipelined(self) -> bool:
        """Like `parts_ready`, also counting pipelined tasks."""
        return self.roles_pipelined() and (self.sub_groups is None or self.sub_groups.suffice(SubGroup.is_pipelined))

    def role_surplus(self, role: str) -> float:
        """Return how many ready tasks a role has above its minTaskMember, or infinity if it has no minimum."""
        least = self._role_minimums.get(role)
        return math.inf if least is None else self._ready_roles[role] - least

    def role_ready(self, role: str) -> bool:
        """Return whether a role's minTaskMember is met. Pending BestEffort tasks count."""
        return self._ready_roles[role] >= self._role_minimums.get(role, 0)

    def roles_ready(self) -> bool:
        """Return whether every role is ready. The minimums are ignored if their sum exceeds minMember."""
        return all(map(self.role_ready, self._role_minimums))

    def roles_pipelined(self) -> bool:
        """Like `roles_ready`, also counting pipelined tasks."""
        return self._roles_met_with(TaskStatus.PIPELINED)

    def roles_valid(self) -> bool:
        """Like `roles_ready`, also counting pipelined and pending tasks."""
        return self._roles_met_with(TaskStatus.PIPELINED, TaskStatus.PENDING)

    def without_gated(self, resource: Resource) -> Resource:
        """Subtract the requests of the tasks that have another gate than the queue gate, stopping at zero."""
        gated = self._gated.value()
        if gated.is_empty():
            return resource
        return Resource({name: max(amount - gated.get(name), 0.0) for name, amount in resource.items()})

    def _divide(self) -> None:
        """Build the sub-groups from the spec. Raises ValueError, and leaves none."""
        spec, self.sub_groups = self.group.spec, None
        if spec.sub_group_policy or spec.network_topology is not None:
            self.sub_groups = SubGroups(spec)
            for task in self.tasks.values():
                self.sub_groups.add(task)
                self.sub_groups.account(task, 1)

    def _roles_met_with(self, *statuses: TaskStatus) -> bool:
        if self.roles_ready():
            return True
        extra = Counter(t.role for status in statuses for t in self.with_status(status) if not counts_as_ready(t))
        return all(self._ready_roles[role] + extra[role] >= least for role, least in self._role_minimums.items())

    def _account(self, task: Task, sign: int) -> None:
        status = task.status
        self.touch()
        if sign > 0:
            self._by_status.setdefault(status, {})[task.uid] = task
        elif len(self._by_status[status]) == 1:
            del self._by_status[status]
        else:
            del self._by_status[status][task.uid]
        if self.sub_groups is not None:
            self.sub_groups.account(task, sign)
        if counts_as_ready(task):
            self._ready_roles[task.role] += sign
        if status in READY_STATUSES:
            self.ready_count += sign
        if status is TaskStatus.PENDING:
            self.pending_best_effort += sign * task.best_effort
            self._pending.add(task.request, sign)
        elif status in ALLOCATED_STATUSES:
            self._allocated.add(task.request, sign)
        if task.pod.gates and task.pod.gates != (QUEUE_GATE,):
            self._gated.add(task.request, sign)
