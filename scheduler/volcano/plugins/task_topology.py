"""The task-topology plugin. Source: volcano pkg/scheduler/plugins/task-topology."""

from __future__ import annotations

from collections import defaultdict
from functools import partial
from itertools import chain
from typing import TYPE_CHECKING, Final

import numpy as np

from scheduler.framework.runtime.scoring import MAX_NODE_SCORE, view_of
from scheduler.volcano.model.result import GroupEvent
from scheduler.volcano.model.roster import Roster
from scheduler.volcano.model.task import TaskStatus
from scheduler.volcano.nodes.columns import demand
from scheduler.volcano.plugins.task_topology_buckets import ANNOTATIONS, PLACED, Bucket, Buckets
from scheduler.volcano.session import plugin

if TYPE_CHECKING:
    from scheduler.config.volcano.types import PluginOption
    from scheduler.framework.cycle import Cycle
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.nodes.ranking import Scores

INVALID: Final = "InvalidTaskTopology"


class TaskTopology(plugin.TaskComparison, plugin.NodeOrder, plugin.NodeLocal, plugin.Accounting):
    """Prefers to place a job's roles together or apart, as its PodGroup's annotations say.

    Unlike in Volcano, a placement that is taken back no longer counts.
    """

    def __init__(self, option: PluginOption, session: plugin.SessionView) -> None:
        super().__init__(option, session)
        self._weight = float(option.arguments.get_int("task-topology.weight", 1))
        self._annotated = {
            key
            for key, job in Roster.of(session.jobs).unplaced().items()
            if not job.group.metadata.annotations.keys().isdisjoint(ANNOTATIONS) and job.count(TaskStatus.PENDING)
        }
        self._buckets: dict[str, Buckets | None] = {}
        self._placed: dict[str, dict[Task, tuple[int, int]]] = {}
        """By job, the node's row and the role's number of each task that this session has placed."""
        self._pipelined: dict[Task, int] = {}
        self._pipelined_amounts: dict[str, Scores] = defaultdict(partial(np.zeros, session.nodes.table.size))

    def compare_tasks(self, left: Task, right: Task) -> float:
        """Put tasks with a bucket first: by its number of waiting tasks, then by its age, then by role."""
        ours, theirs = self._buckets_of(left), self._buckets_of(right)
        if ours is None or theirs is None:
            return 0
        first, second = ours.of.get(left), theirs.of.get(right)
        if first is None or second is None or ours is not theirs:
            return (first is None) - (second is None)
        key, other = (-first.waiting, first.index, ours.rank(left)), (-second.waiting, second.index, ours.rank(right))
        return (key > other) - (key < other)

    def node_order(self, task: Task, cycle: Cycle) -> Scores | None:
        """Count the bucket's tasks that are on a node or fit there, less the repelling ones just placed there."""
        buckets = self._buckets_of(task)
        if buckets is None or (bucket := buckets.of.get(task)) is None:
            return None
        table = self.session.nodes.table
        counts, fits = self._room(task, bucket)
        for node, count in bucket.nodes.items():
            if (row := table.rows.get(node)) is not None:
                counts[row] += count
        repelling = buckets.anti_affinity.of(task.role)
        if (placed := self._placed.get(task.job)) and repelling.any():
            rows, roles = np.fromiter(chain.from_iterable(placed.values()), np.intp).reshape(-1, 2).T
            counts -= np.bincount(rows, repelling[roles], table.size)
        scores: Scores = (counts * fits)[view_of(cycle).rows] * self._weight * MAX_NODE_SCORE / buckets.largest
        return scores

    def is_node_local(self, cycle: Cycle) -> bool:
        """Return whether the pod's job has no task topology."""
        return self.session.tasks[cycle.pod.uid].job not in self._annotated

    def usage_score(self, cycle: Cycle, row: int) -> float:
        """Return 0: the pods that share a search are not scored."""
        del cycle, row
        return 0

    def on_allocate(self, task: Task) -> None:
        """Count a placed task on its node."""
        if task.status not in PLACED:
            return
        row = self.session.nodes.table.rows[task.node]
        if task.status is TaskStatus.PIPELINED:
            self._pipelined[task] = row
            self._count_pipelined(task, row, 1)
        if (buckets := self._buckets_of(task)) is not None and (bucket := buckets.of.get(task)) is not None:
            self._placed.setdefault(task.job, {})[task] = row, buckets.roles[task.role]
            bucket.move(task, task.node, 1)

    def on_deallocate(self, task: Task) -> None:
        """Undo `on_allocate`. An evicted task still counts, as in Volcano."""
        if (row := self._pipelined.pop(task, None)) is not None:
            self._count_pipelined(task, row, -1)
        if (placed := self._placed.get(task.job, {}).pop(task, None)) and (buckets := self._buckets_of(task)):
            buckets.of[task].move(task, self.session.nodes.table.name(placed[0]), -1)

    def _buckets_of(self, task: Task) -> Buckets | None:
        """Return the buckets of a task's job. They are built on first use, since most waiting jobs get no turn."""
        if task.job in self._annotated and task.job not in self._buckets:
            job = self.session.jobs[task.job]
            try:
                self._buckets[job.key] = Buckets(job.group.metadata.annotations, job.tasks.values())
            except ValueError as exc:
                self._buckets[job.key] = None
                message = f"the task topology is ignored: {exc}"
                self.session.result.events.append(GroupEvent(job.key, "Warning", INVALID, message))
        return self._buckets.get(task.job)

    def _room(self, task: Task, bucket: Bucket) -> tuple[Scores, Scores]:
        """Return by node how many of the bucket's waiting tasks fit together with `task`, and whether it fits at all.

        Volcano leaves out tasks at random until the rest fit. Here the last ones are left out first.
        """
        nodes, size = self.session.nodes, self.session.nodes.table.size
        counts, fits = np.full(size, np.inf), np.ones(size, np.bool_)
        for name, totals in bucket.totals(task).items():
            # Volcano counts idle and releasing resources here, without subtracting those of pipelined tasks.
            free = nodes.future_idle(name, slice(0, size)) + self._pipelined_amounts.get(name, 0)
            fits &= free >= totals[0]
            np.minimum(counts, totals.searchsorted(free, side="right"), out=counts)
        return counts, fits

    def _count_pipelined(self, task: Task, row: int, sign: int) -> None:
        for name, amount in demand(task.pod.usage).items():
            self._pipelined_amounts[name][row] += sign * amount
