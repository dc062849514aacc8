"""Volcano's PodGroup and Queue (scheduling.volcano.sh/v1beta1), its annotations, and ResourceQuota.

The structs hold only the fields that Berth reads. Their defaults are those of Volcano's CRDs.
"""

from __future__ import annotations

from typing import Any, Final

from msgspec import field

from scheduler.api.admission import ResourceQuota as ResourceQuota
from scheduler.api.meta import Int32, Model, ObjectMeta, ResourceList

API_GROUP: Final = "scheduling.volcano.sh"
API_VERSION: Final = f"{API_GROUP}/v1beta1"
DEFAULT_QUEUE: Final = "default"
ROOT_QUEUE: Final = "root"

# Annotations. Some are also read as labels.
GROUP_NAME: Final = "scheduling.k8s.io/group-name"
QUEUE_NAME: Final = "scheduling.volcano.sh/queue-name"
GROUP_MIN_MEMBER: Final = "scheduling.volcano.sh/group-min-member"
TASK_SPEC: Final = "volcano.sh/task-spec"
TASK_PRIORITY: Final = "volcano.sh/task-priority"
PREEMPTABLE: Final = "volcano.sh/preemptable"
SLA_WAITING_TIME: Final = "volcano.sh/sla-waiting-time"
TOPOLOGY_MODE: Final = "volcano.sh/network-topology-mode"
TOPOLOGY_TIER: Final = "volcano.sh/network-topology-highest-tier"
CLOSED_BY_PARENT: Final = "volcano.sh/closed-by-parent"
SCHEDULER_NAME: Final = "berth.dev/scheduler-name"
"""On a PodGroup, the scheduler that it belongs to while it has no pods."""
COOLDOWN_TIME: Final = "volcano.sh/cooldown-time"
STRATEGY_TYPE: Final = "volcano.sh/resource-strategy-scoring-type"
STRATEGY_WEIGHT: Final = "volcano.sh/resource-strategy-weight"
QUEUE_GATE: Final = "scheduling.volcano.sh/queue-allocation-gate"
"""The name of a scheduling gate, and of the annotation that lets the scheduler remove it if its value is "true"."""
PLUGIN_ANNOTATIONS: Final = frozenset({COOLDOWN_TIME, STRATEGY_TYPE, STRATEGY_WEIGHT, QUEUE_GATE})
"""The pod annotations that only single plugins or features read."""
POD_ANNOTATIONS: Final = PLUGIN_ANNOTATIONS | frozenset(
    {GROUP_NAME, QUEUE_NAME, GROUP_MIN_MEMBER, TASK_SPEC, TASK_PRIORITY, PREEMPTABLE, TOPOLOGY_MODE, TOPOLOGY_TIER}
)
"""The pod annotations that decisions depend on."""

# PodGroup phases.
PENDING: Final = "Pending"
INQUEUE: Final = "Inqueue"
RUNNING: Final = "Running"
COMPLETED: Final = "Completed"
UNKNOWN: Final = "Unknown"
PHASES: Final = (PENDING, INQUEUE, RUNNING, COMPLETED, UNKNOWN)

# PodGroup condition types.
SCHEDULED: Final = "Scheduled"
UNSCHEDULABLE: Final = "Unschedulable"

# Queue states.
OPEN: Final = "Open"
CLOSING: Final = "Closing"
CLOSED: Final = "Closed"


class PodGroupSpec(Model, frozen=True, kw_only=True):
    """A gang's minimum size, queue and priority."""

    min_member: Int32 = 0
    min_task_member: dict[str, Int32] = field(default_factory=dict)
    queue: str = DEFAULT_QUEUE
    priority_class_name: str = ""
    min_resources: ResourceList | None = None
    network_topology: dict[str, Any] | None = None
    sub_group_policy: tuple[dict[str, Any], ...] = ()


class PodGroupCondition(Model, frozen=True, kw_only=True):
    """A Scheduled or Unschedulable condition. `transition_id` identifies the session that set it."""

    type: str = ""
    status: str = ""
    transition_id: str = field(default="", name="transitionID")
    last_transition_time: str | None = None
    reason: str = ""
    message: str = ""


class PodGroupStatus(Model, frozen=True, kw_only=True):
    """A group's phase (empty until first written), conditions and pod counts."""

    phase: str = ""
    conditions: tuple[PodGroupCondition, ...] = ()
    running: Int32 = 0
    succeeded: Int32 = 0
    failed: Int32 = 0


class PodGroup(Model, frozen=True, kw_only=True):
    """A set of pods that are scheduled together."""

    metadata: ObjectMeta = field(default_factory=ObjectMeta)
    spec: PodGroupSpec = field(default_factory=PodGroupSpec)
    status: PodGroupStatus = field(default_factory=PodGroupStatus)


class Guarantee(Model, frozen=True, kw_only=True):
    """The resources reserved for a queue."""

    resource: ResourceList = field(default_factory=dict)


class NodeGroupTerms(Model, frozen=True, kw_only=True):
    """The node group names of an affinity or anti-affinity."""

    required: tuple[str, ...] = field(default=(), name="requiredDuringSchedulingIgnoredDuringExecution")
    preferred: tuple[str, ...] = field(default=(), name="preferredDuringSchedulingIgnoredDuringExecution")


class QueueAffinity(Model, frozen=True, kw_only=True):
    """The node groups that a queue uses or avoids."""

    node_group_affinity: NodeGroupTerms | None = None
    node_group_anti_affinity: NodeGroupTerms | None = None


class QueueSpec(Model, frozen=True, kw_only=True):
    """A queue's share, limits and parent."""

    weight: Int32 = 1
    capability: ResourceList = field(default_factory=dict)
    guarantee: Guarantee = field(default_factory=Guarantee)
    deserved: ResourceList = field(default_factory=dict)
    reclaimable: bool = True
    priority: Int32 = 0
    parent: str = ""
    affinity: QueueAffinity | None = None


class QueueStatus(Model, frozen=True, kw_only=True):
    """A queue's state (empty until a controller opens it), group counts by phase, and allocated resources."""

    state: str = ""
    unknown: Int32 = 0
    pending: Int32 = 0
    running: Int32 = 0
    inqueue: Int32 = 0
    completed: Int32 = 0
    allocated: ResourceList = field(default_factory=dict)


class Queue(Model, frozen=True, kw_only=True):
    """A cluster-scoped queue of PodGroups."""

    metadata: ObjectMeta = field(default_factory=ObjectMeta)
    spec: QueueSpec = field(default_factory=QueueSpec)
    status: QueueStatus = field(default_factory=QueueStatus)


class TemplateSpec(Model, frozen=True, kw_only=True):
    """The scheduler that a pod template names, if any."""

    scheduler_name: str = ""


class TaskTemplate(Model, frozen=True, kw_only=True):
    """The pod template of a Volcano Job's task."""

    spec: TemplateSpec = field(default_factory=TemplateSpec)


class VolcanoTask(Model, frozen=True, kw_only=True):
    """A task of a Volcano Job."""

    template: TaskTemplate = field(default_factory=TaskTemplate)


class VolcanoJobSpec(Model, frozen=True, kw_only=True):
    """The schedulers of a Volcano Job and of its tasks."""

    scheduler_name: str = ""
    tasks: tuple[VolcanoTask, ...] = ()


class VolcanoJob(Model, frozen=True, kw_only=True):
    """A batch.volcano.sh Job, read to find the scheduler of a group that has no pods yet."""

    metadata: ObjectMeta = field(default_factory=ObjectMeta)
    spec: VolcanoJobSpec = field(default_factory=VolcanoJobSpec)
