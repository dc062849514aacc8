"""A session's decisions and their reasons. Jobs and pods are keyed by namespace/name."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import msgspec

from scheduler.volcano.model.resource import EMPTY, Resource
from scheduler.volcano.model.task import TaskStatus

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.api.volcano import PodGroup, PodGroupCondition, Queue
    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.group.transaction import Plan
    from scheduler.framework.node_requests import Verdict
    from scheduler.framework.pod_reasons import Wait

INVALID_HIERARCHY: Final = "InvalidHierarchy"
"""The reason of a hold for a job whose queue is not a leaf below the root."""
TOPOLOGY: Final = "topology"
"""The limit of a hold for a job that its network topology keeps from being placed."""


class Hold(msgspec.Struct, frozen=True):
    """Why a job was held back. The session fills in `plugin` and `stage`."""

    message: str
    reason: str = ""
    """Volcano's reason, such as NotEnoughTasks."""
    queue: str = ""
    """The queue whose limit applies, which may be an ancestor of the job's."""
    limit: str = ""
    """capability, deserved, closed, hierarchy, cluster, quota, topology or search."""
    needed: Resource | None = None
    allowed: Resource | None = None
    plugin: str = ""
    stage: str = ""
    """valid, enqueue, overused, allocate, topology, search, preempt, reclaim or error."""
    domain: str = ""
    """The HyperNode that came closest."""
    nodes: frozenset[str] = frozenset()
    """The nodes of that HyperNode."""


class Placement(msgspec.Struct, frozen=True):
    """A pod's node. `top` has the scores, by node and plugin, of that node and the next best."""

    pod: PodInfo
    job: str
    node: str
    feasible: int = 0
    top: dict[str, dict[str, float]] = {}


class Eviction(msgspec.Struct, frozen=True):
    """A victim, its job, and the action that chose it."""

    pod: PodInfo
    job: str
    reason: str


class WaitingTask(msgspec.Struct, frozen=True):
    """A pod that the session did not bind, with the reason and message that Volcano gives it."""

    pod: PodInfo
    status: TaskStatus
    reason: str
    message: str
    node: str = ""
    """Where it fit, even if that placement was discarded."""
    nominated_node: str = ""
    fit_error: str = ""
    rejected_by: frozenset[str] = frozenset()
    """The plugins that rejected nodes for it."""
    needed: bool = False
    """Whether it is one of the tasks that the gang needs to be ready."""
    rank: int = 0
    """Its place in the order in which allocate tries the job's tasks."""
    stale_nomination: bool = False
    """Whether its pod has a nominated node that it cannot use."""
    queue_gated: bool = False
    """Whether its only scheduling gate is one that the scheduler removes."""
    refusal: str = ""
    """Why no node can ever run it."""

    @property
    def is_placeable(self) -> bool:
        """Whether it is pending, and needs nothing but room on a node and in its queue."""
        return self.status is TaskStatus.PENDING and not self.refusal and (self.queue_gated or not self.pod.gates)


class JobResult(msgspec.Struct, frozen=True, kw_only=True):
    """A job after the last action. A job that has not changed may keep the same object in later sessions."""

    key: str
    group: PodGroup
    queue: str
    phase: str
    condition: PodGroupCondition | None = None
    """Without transition ID and time."""
    counts: dict[TaskStatus, int] = {}
    ready: bool = False
    pipelined: bool = False
    unready: int = 0
    """How many of minMember found no place."""
    fit_error: str = ""
    """Volcano's summary, "pod group is not ready, 3 Pending, 3 minAvailable; ..."."""
    waiting: tuple[WaitingTask, ...] = ()
    holds: tuple[Hold, ...] = ()
    allocated: Resource = EMPTY
    pending: Resource = EMPTY
    deferred: bool = False
    """Whether the caller excluded it from an action, so that the messages may lack the real obstacle."""
    obstacle: Wait | None = None
    """The state of its waiting pods, if the cause is neither room nor a queue's limit."""
    priority: int = 0
    min_resources: Resource | None = None


class SkippedJob(msgspec.Struct, frozen=True):
    """A job that no action saw. `reason` is PodGroupNotFound, InvalidPodGroup, QueueNotFound or InvalidQueue."""

    key: str
    group: PodGroup | None
    reason: str
    message: str
    pods: tuple[PodInfo, ...] = ()
    """Its pending pods."""


class QueueResult(msgspec.Struct):
    """A queue after the last action. `allocated` and `request` cover its own jobs; queue plugins fill in the rest."""

    queue: Queue
    allocated: Resource = EMPTY
    request: Resource = EMPTY
    deserved: Resource | None = None
    capability: Resource | None = None
    """The real capability: the limit after other queues' guarantees."""
    inqueue: Resource = EMPTY
    share: float = 0.0
    overused: bool = False
    error: str = ""
    """Why the queue is not part of the hierarchy."""


class Ceiling(msgspec.Struct, frozen=True):
    """A queue's limits in a cluster of any size, and its usage after the last action, including its descendants.

    `allocatable` limits `allocated` when tasks are placed. `admissible` limits `committed` when groups are enqueued.
    """

    queue: str
    allocatable: Resource
    allocated: Resource
    admissible: Resource
    committed: Resource


class QueueLimit(msgspec.Struct, frozen=True):
    """The limits of a queue that no node can lift. `ceilings` are its own and its ancestors'."""

    closed: bool
    ceilings: tuple[Ceiling, ...]


class GroupEvent(msgspec.Struct, frozen=True):
    """An event that a plugin wants recorded for a job's PodGroup."""

    job: str
    type: str
    reason: str
    message: str


class SessionResult(msgspec.Struct, kw_only=True):
    """The outcome of one session. Nothing takes effect until `plan` is executed."""

    uid: str = ""
    plan: Plan | None = None
    binds: dict[str, Placement] = {}
    pipelined: dict[str, Placement] = {}
    evictions: dict[str, Eviction] = {}
    scores: dict[str, dict[str, float]] = {}
    """The total of every scored node for each pod, if requested."""
    jobs: dict[str, JobResult] = {}
    skipped: dict[str, SkippedJob] = {}
    queues: dict[str, QueueResult] = {}
    limits: dict[str, QueueLimit] = {}
    """For the queues with waiting jobs that have any."""
    verdicts: Mapping[str, Verdict] = {}
    """By job, which of its pods no node would help. The runner fills it in."""
    shared_queues: set[str] = set()
    """The queues in which another scheduler's jobs hold resources, which `queues` does not count."""
    total: Resource = EMPTY
    job_shares: Mapping[str, float] = {}
    events: list[GroupEvent] = []
    errors: list[str] = []
    """Exceptions that were contained."""
    trials: dict[str, int] = {}
    """By job, the work spent on the choice of domains: node searches, domains examined, and tentative evictions."""
    wake_at: float | None = None
    """When the outcome may change without any event, in seconds since the epoch."""
    seconds: float = 0.0
    action_seconds: dict[str, float] = {}
    plugin_seconds: dict[tuple[str, str], float] = {}
    """By plugin, and OnSessionOpen or OnSessionClose."""


def changed_keys(before: Mapping[str, object], after: Mapping[str, object]) -> list[str]:
    """Return the keys that were added or removed, or whose value is another object."""
    old = before.get
    return [key for key, value in after.items() if old(key) is not value] + [key for key in before if key not in after]
