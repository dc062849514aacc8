"""nodegroup: keeps each queue on the node groups of its affinity, and within its limits there."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import msgspec
import numpy as np

from scheduler.api.volcano import ROOT_QUEUE, NodeGroupTerms, QueueAffinity
from scheduler.config.volcano.types import Switch
from scheduler.framework.status import unresolvable
from scheduler.volcano.model.resource import EMPTY, Resource
from scheduler.volcano.model.task import ALLOCATED_STATUSES
from scheduler.volcano.nodes.fit import Rejection
from scheduler.volcano.session import plugin

if TYPE_CHECKING:
    from scheduler.config.volcano.types import PluginOption
    from scheduler.framework.cycle import Cycle
    from scheduler.volcano.model.queue import QueueInfo
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.nodes.ranking import Scores

GROUP_LABEL: Final = "volcano.sh/nodegroup-name"
LIMITS_ANNOTATION: Final = "volcano.sh/nodegroup-resource-limits"

_Limits = dict[str, dict[str, str | int | float | None] | None] | None
_NO_TERMS: Final = NodeGroupTerms()
_REQUIRED_SCORE: Final = 100.0
_PREFERRED_SCORE: Final = 50.0
_AVOIDED_SCORE: Final = -1.0


class _QueueRules:
    """A queue's affinity, and its limits and allocations by node group. `limits` is None if they are invalid."""

    def __init__(self, queue: QueueInfo, affinity: QueueAffinity) -> None:
        self._wanted = affinity.node_group_affinity or _NO_TERMS
        self._avoided = affinity.node_group_anti_affinity or _NO_TERMS
        self._unset = self._wanted == self._avoided == _NO_TERMS
        wanted = {*self._wanted.required, *self._wanted.preferred}
        self._allowed = wanted.difference(self._avoided.required).union(self._avoided.preferred)
        self.limits = _parse_limits(queue.queue.metadata.annotations.get(LIMITS_ANNOTATION) or "{}")
        self.allocated: dict[str, Resource] = {}

    def rejection(self, group: str | None, request: Resource, *, strict: bool) -> str:
        """Return why a request may not go to a group (None for unlabelled nodes), or ""."""
        if self.limits is None:
            return "node group resource limit annotation invalid"
        if group is None:
            return "" if self._unset and not strict else "node group label not found"
        if self._unset:
            return "node group affinity not specified"
        if group not in self._allowed:
            return "node does not satisfy the node group affinity"
        if group in self.limits:
            names, limit = self.limits[group]
            if names.intersection((self.allocated.get(group, EMPTY) + request).exceeding(limit)):
                return "node group resource limit exceeded"
        return ""

    def score(self, group: str | None, *, ordered: bool) -> float:
        """Score a group. If `ordered`, earlier preferred groups score higher."""
        if group in self._avoided.preferred:
            return _AVOIDED_SCORE
        score = _REQUIRED_SCORE if group in self._wanted.required else 0.0
        ranks = {name: rank if ordered else 0 for rank, name in enumerate(self._wanted.preferred)}
        if group in ranks:
            score += _PREFERRED_SCORE * (len(ranks) - ranks[group]) / len(ranks)
        return score


def _parse_limits(text: str) -> dict[str, tuple[set[str], Resource]] | None:
    """Return each group's limited resource names and their amounts, or None for an invalid annotation."""
    try:
        groups: _Limits = msgspec.json.decode(text, type=_Limits)
        return {
            group: (set(amounts), Resource.parse({name: str(0 if v is None else v) for name, v in amounts.items()}))
            for group, amounts in (groups or {}).items()
            if amounts
        }
    except (msgspec.DecodeError, ValueError):
        return None


class NodeGroup(plugin.Predicate, plugin.NodeOrder, plugin.Accounting):
    """Source: volcano pkg/scheduler/plugins/nodegroup/nodegroup.go."""

    def __init__(self, option: PluginOption, session: plugin.SessionView) -> None:
        super().__init__(option, session)
        self._strict = option.arguments.get_bool("strict", default=True)
        self._ordered = option.arguments.get_bool("enablePreferredOrder", default=False)
        self._groups = session.state.nodes.labels(GROUP_LABEL)
        self._rules = {name: _QueueRules(queue, self._affinity(name)) for name, queue in session.queues.items()}
        self._counted: dict[str, str] = {}
        """The node group of each task that counts against a limit."""
        for job in session.jobs.values():
            if self._rules[job.queue].limits:
                for task in job.tasks.values():
                    if task.status in ALLOCATED_STATUSES:
                        self.on_allocate(task)

    def predicate(self, task: Task, cycle: Cycle) -> list[Rejection]:
        """Reject the nodes of groups that the task's queue may not use."""
        rules = self._rules_of(task)
        reasons = self._groups.decide(lambda group: rules.rejection(group, task.request, strict=self._strict), object)
        ids = self._groups.ids[cycle.nodes.rows]
        return [
            Rejection(unresolvable(reason).by("nodegroup"), (reasons == reason)[ids])
            for reason in set(reasons)
            if reason
        ]

    def node_order(self, task: Task, cycle: Cycle) -> Scores:
        """Score each node by its group."""
        rules = self._rules_of(task)
        scores = self._groups.decide(lambda group: rules.score(group, ordered=self._ordered), np.float64)
        return scores[self._groups.ids[cycle.feasible]]

    def on_allocate(self, task: Task) -> None:
        """Count the task in its node's group."""
        rules, row = self._rules_of(task), self.session.state.nodes.rows.get(task.node)
        if rules.limits and row is not None and (group := self._groups.values[self._groups.ids[row]]) is not None:
            self._counted[task.uid] = group
            rules.allocated[group] = rules.allocated.get(group, EMPTY) + task.request

    def on_deallocate(self, task: Task) -> None:
        """Undo `on_allocate`."""
        if (group := self._counted.pop(task.uid, None)) is not None:
            self._rules_of(task).allocated[group] -= task.request

    def _rules_of(self, task: Task) -> _QueueRules:
        return self._rules[self.session.jobs[task.job].queue]

    def _affinity(self, name: str) -> QueueAffinity:
        """Return a queue's affinity or, with enableHierarchy, that of its nearest ancestor that has one."""
        seen = set()
        while name not in seen and (queue := self.session.queues.get(name)) is not None:
            if queue.spec.affinity is not None:
                return queue.spec.affinity
            seen.add(name)
            if name != ROOT_QUEUE and self.option.enabled(Switch.HIERARCHY):
                name = queue.spec.parent or ROOT_QUEUE
        return QueueAffinity()
