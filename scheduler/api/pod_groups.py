"""The fields of a scheduling.k8s.io/v1beta1 PodGroup that scheduling reads."""

from __future__ import annotations

from typing import Annotated, Any, Final

from scheduler.api.kinds import Kind
from scheduler.api.meta import Int32, Int64, Model, ObjectMeta
from scheduler.api.unsupported import Unsupported, refusal, unsupported_fields

INITIALLY_SCHEDULED: Final = "PodGroupInitiallyScheduled"


class GangPolicy(Model, frozen=True, kw_only=True):
    """GangSchedulingPolicy."""

    min_count: Int32


class SchedulingPolicy(Model, frozen=True, kw_only=True):
    """PodGroupSchedulingPolicy. Without `gang` it is the basic policy."""

    gang: GangPolicy | None = None


class TopologyConstraint(Model, frozen=True, kw_only=True):
    """The node label whose value all members share."""

    key: str


class SchedulingConstraints(Model, frozen=True, kw_only=True):
    """PodGroupSchedulingConstraints."""

    topology: tuple[TopologyConstraint, ...] = ()


class DisruptionMode(Model, frozen=True, kw_only=True):
    """With `all`, the members are preempted only together."""

    all: dict[str, Any] | None = None


class PodGroupSpec(Model, frozen=True, kw_only=True):
    """PodGroupSpec."""

    scheduling_policy: SchedulingPolicy
    scheduling_constraints: SchedulingConstraints | None = None
    disruption_mode: DisruptionMode | None = None
    priority: Int32 | None = None
    priority_class_name: str = ""
    parent_composite_pod_group_name: Annotated[str, Unsupported] = ""
    resource_claims: tuple[Unsupported, ...] = ()
    preemption_policy: str | None = None


class Condition(Model, frozen=True, kw_only=True):
    """metav1.Condition."""

    type: str = ""
    status: str = ""
    reason: str = ""
    message: str = ""
    observed_generation: Int64 = 0
    last_transition_time: str | None = None


class PodGroupStatus(Model, frozen=True, kw_only=True):
    """PodGroupStatus."""

    conditions: tuple[Condition, ...] = ()


class PodGroup(Model, frozen=True, kw_only=True):
    """PodGroup."""

    metadata: ObjectMeta = ObjectMeta()
    spec: PodGroupSpec
    status: PodGroupStatus = PodGroupStatus()

    @property
    def key(self) -> tuple[str, str]:
        """Namespace and name."""
        return self.metadata.namespace, self.metadata.name

    @property
    def unsupported(self) -> str:
        """The message that stops its members if it has a field that Berth does not support, or ""."""
        return refusal(f"PodGroup {'/'.join(self.key)}", unsupported_fields(self.spec))

    @property
    def priority(self) -> int:
        """The priority, which all members must have too."""
        return self.spec.priority or 0

    @property
    def is_gang(self) -> bool:
        """Whether the policy is `gang`."""
        return self.spec.scheduling_policy.gang is not None

    @property
    def min_count(self) -> int:
        """The gang's minCount, or 1 for the basic policy."""
        gang = self.spec.scheduling_policy.gang
        return 1 if gang is None else gang.min_count

    @property
    def topology_key(self) -> str:
        """The node label whose value all members must share, or ""."""
        constraints = self.spec.scheduling_constraints
        return constraints.topology[0].key if constraints is not None and constraints.topology else ""

    @property
    def disrupted_together(self) -> bool:
        """Whether preempting one member preempts all."""
        return self.spec.disruption_mode is not None and self.spec.disruption_mode.all is not None


POD_GROUPS: Final = Kind("scheduling.k8s.io/v1beta1", "PodGroup", "podgroups", optional=True, type=PodGroup)
"""Optional, so that a cluster without this API still schedules the pods that have no group."""
WRITES: Final = (POD_GROUPS.allow("patch", subresource="status"),)
