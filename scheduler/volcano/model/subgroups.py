"""The sub-groups of a job. Source: volcano pkg/scheduler/api/sub_job_info.go."""

from __future__ import annotations

import re
from collections import Counter
from typing import TYPE_CHECKING, Final

import msgspec

from scheduler.api.hypernodes import NetworkTopology, SubGroupPolicy  # noqa: TC001 - msgspec resolves annotations
from scheduler.api.selectors import EVERYTHING, NOTHING, Selector, SelectorError, compile_label_selector
from scheduler.volcano.model.task import ALLOCATED_STATUSES, TaskStatus

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from scheduler.api.volcano import PodGroupSpec
    from scheduler.volcano.model.task import Task

_NUMBER: Final = re.compile(r"[0-9]{1,18}")
READY_STATUSES: Final = frozenset({*ALLOCATED_STATUSES, TaskStatus.SUCCEEDED})
_Key = tuple[str, ...]


class _Layout(msgspec.Struct, rename="camel"):
    """The fields of a PodGroup's spec that define its sub-groups."""

    network_topology: NetworkTopology | None
    sub_group_policy: tuple[SubGroupPolicy, ...]


class SubGroup(msgspec.Struct, eq=False, kw_only=True):
    """Tasks that are placed together or not at all. `policy` is None for the tasks that match no policy.

    `ready` counts the allocated, succeeded and pending BestEffort tasks.
    """

    name: str = ""
    policy: str | None = None
    size: int
    topology: NetworkTopology | None
    index: int = 0
    """The value of the policy's first label, if that is a number."""
    tasks: dict[str, Task] = {}
    ready: int = 0
    pipelined: int = 0

    def is_ready(self) -> bool:
        """Return whether subGroupSize is met."""
        return self.ready >= self.size

    def is_pipelined(self) -> bool:
        """Like `is_ready`, also counting pipelined tasks."""
        return self.ready + self.pipelined >= self.size


class SubGroups:
    """Divides the tasks of a group that has policies or a network topology. Raises ValueError for a malformed spec.

    Without policies, all tasks form one sub-group of minMember. `faults` describes the policies that match no pod.
    """

    def __init__(self, spec: PodGroupSpec) -> None:
        written = {"networkTopology": spec.network_topology, "subGroupPolicy": spec.sub_group_policy}
        try:
            layout = msgspec.convert(written, _Layout)
        except msgspec.ValidationError as exc:
            raise ValueError(str(exc).replace("`$.", "`spec.")) from exc
        self.topology, self.policies = layout.network_topology, layout.sub_group_policy
        self.minimums = {policy.name: policy.min_sub_groups for policy in self.policies}
        self.faults: list[str] = []
        self._selectors = [self._selector(policy) for policy in self.policies]
        self._default_size = 1 if self.policies else spec.min_member
        self._by_key: dict[_Key, SubGroup] = {}
        self._keys: dict[str, _Key] = {}

    def __iter__(self) -> Iterator[SubGroup]:
        return iter(self._by_key.values())

    def of(self, task: Task) -> SubGroup:
        """Return the sub-group of a task that was added."""
        return self._by_key[self._keys[task.uid]]

    def add(self, task: Task) -> None:
        """Put a task in the sub-group of the first policy that it matches."""
        policy, values = self._match(task)
        key = (policy.name, *values) if policy else ()
        if key not in self._by_key:
            self._by_key[key] = self._new(policy, values)
        self._keys[task.uid] = key
        self._by_key[key].tasks[task.uid] = task

    def remove(self, task: Task) -> None:
        """Remove a task, and its sub-group if that is then empty."""
        tasks = self._by_key[key := self._keys.pop(task.uid)].tasks
        del tasks[task.uid]
        if not tasks:
            del self._by_key[key]

    def account(self, task: Task, sign: int) -> None:
        """Add a task's status to the counts of its sub-group, or with the sign -1 take it away."""
        sub_group = self.of(task)
        sub_group.ready += sign * counts_as_ready(task)
        sub_group.pipelined += sign * (task.status is TaskStatus.PIPELINED)

    def surplus(self, condition: Callable[[SubGroup], bool]) -> dict[str, int]:
        """Return by how many each policy's sub-groups that meet a condition exceed its minSubGroups."""
        met = Counter(each.policy for each in self if condition(each))
        return {name: met[name] - least for name, least in self.minimums.items()}

    def suffice(self, condition: Callable[[SubGroup], bool]) -> bool:
        """Return whether every policy has minSubGroups that meet a condition."""
        return not any(self.minimums.values()) or min(self.surplus(condition).values()) >= 0

    def _selector(self, policy: SubGroupPolicy) -> Selector:
        if not policy.match_label_keys:
            self.faults.append(f'policy "{policy.name}" has no matchLabelKeys')
            return NOTHING
        try:
            return EVERYTHING if policy.label_selector is None else compile_label_selector(policy.label_selector)
        except SelectorError as exc:
            self.faults.append(f'policy "{policy.name}" has an invalid labelSelector: {exc}')
            return NOTHING

    def _match(self, task: Task) -> tuple[SubGroupPolicy | None, list[str]]:
        labels = task.pod.shape.pod.metadata.labels
        for policy, selector in zip(self.policies, self._selectors, strict=True):
            values = [labels.get(key, "") for key in policy.match_label_keys]
            if all(values) and selector.matches(labels):
                return policy, values
        return None, []

    def _new(self, policy: SubGroupPolicy | None, values: list[str]) -> SubGroup:
        if policy is None:
            return SubGroup(size=self._default_size, topology=self.topology)
        return SubGroup(
            name="-".join([policy.name, *values]),
            policy=policy.name,
            size=policy.sub_group_size,
            topology=policy.network_topology,
            index=int(values[0]) if _NUMBER.fullmatch(values[0]) else 0,
        )


def counts_as_ready(task: Task) -> bool:
    """Return whether a task counts towards the minimum of its role and of its sub-group."""
    return task.status in READY_STATUSES or (task.best_effort and task.status is TaskStatus.PENDING)
