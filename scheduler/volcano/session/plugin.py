"""The interface of Volcano's plugins. `tiers` combines their answers."""

from __future__ import annotations

import abc
import enum
from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Mapping, Sequence

    from scheduler.cache.state import ClusterState
    from scheduler.config.volcano.types import PluginOption, VolcanoConf
    from scheduler.framework import interface
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.handle import Handle
    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.queue import QueueInfo
    from scheduler.volcano.model.resource import Resource
    from scheduler.volcano.model.result import Hold, SessionResult
    from scheduler.volcano.model.subgroups import SubGroup
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.nodes.fit import Rejection
    from scheduler.volcano.nodes.pool import SessionNodes
    from scheduler.volcano.nodes.ranking import Scores
    from scheduler.volcano.topology.network import Network


class Vote(enum.Enum):
    """A rejection is final. A permit makes the plugin's tier the last one asked."""

    REJECT = -1
    ABSTAIN = 0
    PERMIT = 1


class VictimOrder(Protocol):
    """The part of `order.Order` that plugins use."""

    def victims(self, victims: Iterable[Task], preemptor: QueueInfo) -> Iterator[Task]:
        """Yield victims in the order of eviction."""


class SessionView(Protocol):
    """The session as plugins see it. They may add events, shares, queue figures and `wake_at` to `result`."""

    state: ClusterState
    nodes: SessionNodes
    queues: Mapping[str, QueueInfo]
    tasks: Mapping[str, Task]
    total: Resource
    used: Resource
    """The sum over all nodes when the session opened."""
    now: float
    result: SessionResult

    @property
    def jobs(self) -> Mapping[str, Job]:
        """The jobs by key. `Roster.of` returns their totals."""

    @property
    def order(self) -> VictimOrder:
        """The combined order, available once all plugins are built."""


class Plugin:
    """A plugin, built anew for each session. It also subclasses one class below for each question that it answers."""

    def __init__(self, option: PluginOption, session: SessionView) -> None:
        self.option = option
        self.session = session

    @classmethod
    def companion(cls, conf: VolcanoConf, handle: Handle, former: interface.Plugin | None) -> interface.Plugin | None:
        """Return the part of the plugin that outlives sessions, if it has one. Raises ValueError for bad arguments.

        It declares the plugin's watches, polls and permissions, and is in `session.nodes.profile.plugins` under the
        plugin's name. `former` is the one from before a reload.
        """
        del conf, handle, former
        return None

    def close(self) -> None:
        """Report to `session.result` after the last action."""


class JobOrder(Plugin, abc.ABC):
    """Orders the jobs of a queue."""

    @abc.abstractmethod
    def job_key(self, job: Job) -> float:
        """Return a sort key. Lower goes first."""


class TaskOrder(Plugin, abc.ABC):
    """Orders the tasks of a job."""

    @abc.abstractmethod
    def task_key(self, task: Task) -> float:
        """Return a sort key. Lower goes first."""


class TaskComparison(Plugin, abc.ABC):
    """Orders the tasks of a job in a way that no sort key expresses."""

    @abc.abstractmethod
    def compare_tasks(self, left: Task, right: Task) -> float:
        """Return a negative number if `left` goes first, and 0 for a tie."""


class SubGroupOrder(Plugin, abc.ABC):
    """Orders the sub-groups of a job."""

    @abc.abstractmethod
    def sub_group_key(self, sub_group: SubGroup) -> float:
        """Return a sort key. Lower goes first."""


class QueueOrder(Plugin, abc.ABC):
    """Orders queues."""

    @abc.abstractmethod
    def compare_queues(self, left: QueueInfo, right: QueueInfo) -> float:
        """Return a negative number if `left` goes first, and 0 for a tie."""


class VictimQueueOrder(Plugin, abc.ABC):
    """Orders the queues that lose tasks."""

    @abc.abstractmethod
    def compare_victim_queues(self, left: QueueInfo, right: QueueInfo, preemptor: QueueInfo) -> float:
        """Return a negative number if `left` loses tasks first, and 0 for a tie."""


class JobValid(Plugin, abc.ABC):
    """Keeps jobs from being placed."""

    @abc.abstractmethod
    def check_valid(self, job: Job) -> Hold | None:
        """Return why the job is invalid, or None."""


class JobReady(Plugin, abc.ABC):
    """Decides when a job's tasks are bound."""

    @abc.abstractmethod
    def job_ready(self, job: Job) -> bool:
        """Return whether enough tasks are allocated."""


class JobPipelined(Plugin, abc.ABC):
    """Decides whether an unready job keeps its placements and evictions."""

    @abc.abstractmethod
    def job_pipelined(self, job: Job) -> Vote:
        """Vote on keeping them."""


class SubGroupReady(Plugin, abc.ABC):
    """Decides when the placements of a sub-group are kept."""

    @abc.abstractmethod
    def sub_group_ready(self, sub_group: SubGroup) -> bool:
        """Return whether enough tasks are allocated."""

    @abc.abstractmethod
    def sub_group_pipelined(self, sub_group: SubGroup) -> bool:
        """Return whether enough tasks are allocated or pipelined."""


class JobStarving(Plugin, abc.ABC):
    """Decides whether a job may evict."""

    @abc.abstractmethod
    def job_starving(self, job: Job) -> bool:
        """Return whether the job needs more tasks placed."""


class JobEnqueueable(Plugin, abc.ABC):
    """Admits pending groups."""

    @abc.abstractmethod
    def job_enqueueable(self, job: Job) -> Vote | Hold:
        """Vote on a job that has minResources. A Hold is a rejection."""

    def job_enqueued(self, job: Job) -> None:
        """Account for an admitted job, which may have no minResources."""


class Overused(Plugin, abc.ABC):
    """Stops a queue from taking more."""

    @abc.abstractmethod
    def check_overused(self, queue: QueueInfo) -> Hold | None:
        """Return why the queue is overused, or None."""


class Allocatable(Plugin, abc.ABC):
    """Enforces queue limits."""

    @abc.abstractmethod
    def check_allocatable(self, queue: QueueInfo, task: Task) -> Hold | None:
        """Return why the queue cannot take the task, or None."""


class Preemptive(Plugin, abc.ABC):
    """Decides whether a queue may reclaim."""

    @abc.abstractmethod
    def check_preemptive(self, queue: QueueInfo, task: Task) -> Hold | None:
        """Return why the queue may not reclaim for the task, or None."""


class Preemptable(Plugin, abc.ABC):
    """Chooses victims within a queue."""

    @abc.abstractmethod
    def preemptable(self, preemptor: Task, candidates: Sequence[Task]) -> Sequence[Task] | None:
        """Return the candidates that may be evicted, or None to abstain."""


class Reclaimable(Plugin, abc.ABC):
    """Chooses victims in other queues."""

    @abc.abstractmethod
    def reclaimable(self, reclaimer: Task, candidates: Sequence[Task]) -> Sequence[Task] | None:
        """Return the candidates that may be evicted, or None to abstain."""


class GangEvictable(Plugin, abc.ABC):
    """Chooses the victims of gangpreempt and gangreclaim."""

    @abc.abstractmethod
    def gang_evictable(self, job: Job, candidates: Sequence[Task], *, reclaim: bool) -> Sequence[Task]:
        """Return the candidates that may be evicted for a job."""


class Lender(Plugin, abc.ABC):
    """Knows what queues have borrowed. gangreclaim asks it whatever its tier."""

    @abc.abstractmethod
    def borrowed(self, candidates: Sequence[Task]) -> Sequence[Task]:
        """Return the first candidates of each queue that use more than it deserves."""


class Topology(Plugin):
    """Confines groups to parts of the network."""

    network: Network


class Accounting(Plugin, abc.ABC):
    """Follows the session's operations."""

    @abc.abstractmethod
    def on_allocate(self, task: Task) -> None:
        """Count a task that was allocated or pipelined, or whose eviction was discarded."""

    @abc.abstractmethod
    def on_deallocate(self, task: Task) -> None:
        """Stop counting a task that was evicted, or whose placement was discarded."""


class Predicate(Plugin, abc.ABC):
    """Filters nodes."""

    @abc.abstractmethod
    def predicate(self, task: Task, cycle: Cycle) -> list[Rejection]:
        """Return the nodes that cannot run the task, by reason."""


class NodeOrder(Plugin, abc.ABC):
    """Scores nodes."""

    @abc.abstractmethod
    def node_order(self, task: Task, cycle: Cycle) -> Scores | None:
        """Return a score for each row of `cycle.feasible`, or None to abstain."""

    def score_details(self, task: Task, cycle: Cycle) -> dict[str, Scores]:
        """Return the named parts that add up to `node_order`, if it has any."""
        del task, cycle
        return {}


class NodeLocal(Plugin, abc.ABC):
    """Lets replicas share a node search. All Predicate plugins must subclass this; other scores are recomputed."""

    @abc.abstractmethod
    def is_node_local(self, cycle: Cycle) -> bool:
        """Return whether the results ignore the pod's labels and job, and other pods except for a node's own usage."""

    @abc.abstractmethod
    def usage_score(self, cycle: Cycle, row: int) -> float:
        """Return the part of one node's score that depends on its usage."""
