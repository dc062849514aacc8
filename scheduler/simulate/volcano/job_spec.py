"""A Volcano Job, with the defaults and validation of Volcano's admission webhooks."""

from __future__ import annotations

from graphlib import CycleError, TopologicalSorter
from typing import Annotated, Final, TypeAlias

import msgspec
from msgspec import field
from msgspec.structs import replace

from scheduler.api.decode import DecodeError, decode_as
from scheduler.api.hypernodes import NetworkTopology  # noqa: TC001 - msgspec resolves annotations at run time
from scheduler.api.kinds import manifest_of
from scheduler.api.meta import Model, ObjectMeta
from scheduler.api.objects import PersistentVolumeClaimSpec, Pod
from scheduler.api.volcano import DEFAULT_QUEUE

_Count: TypeAlias = Annotated[int, msgspec.Meta(ge=0, le=150_000)]  # the most pods that Kubernetes supports
_ACTIVE: Final = ("", "Pending", "Running", "Restarting")


class DependsOn(Model, frozen=True, kw_only=True):
    """The tasks that must run first: all of them, or one if `iteration` is "any"."""

    name: tuple[str, ...] = ()
    iteration: str = ""


class Policy(Model, frozen=True, kw_only=True):
    """The action that the controller takes on an event. The event "*" matches all."""

    action: str = ""
    event: str = ""
    events: tuple[str, ...] = ()


class PartitionPolicy(Model, frozen=True, kw_only=True):
    """Divides a task's replicas, in the order of their indexes, into sub-groups of one size."""

    total_partitions: _Count = 0
    partition_size: _Count = 0
    min_partitions: _Count = 0
    network_topology: NetworkTopology | None = None


class TaskSpec(Model, frozen=True, kw_only=True):
    """The replicas of one pod template."""

    name: str = ""
    replicas: _Count = 0
    min_available: _Count | None = None
    template: Pod = field(default_factory=Pod)
    depends_on: DependsOn = field(default_factory=DependsOn)
    partition_policy: PartitionPolicy | None = None
    policies: tuple[Policy, ...] = ()

    @property
    def minimum(self) -> int:
        """The number of replicas that the task needs."""
        if self.min_available is not None:
            return self.min_available
        policy = self.partition_policy
        return policy.min_partitions * policy.partition_size if policy and policy.min_partitions else self.replicas


class JobVolume(Model, frozen=True, kw_only=True):
    """A claim that all pods mount: an existing one, or one that the controller creates."""

    volume_claim_name: str = ""
    volume_claim: PersistentVolumeClaimSpec | None = None


class JobSpec(Model, frozen=True, kw_only=True):
    """The fields that determine a Job's group and pods."""

    scheduler_name: str = ""
    min_available: _Count = 0
    queue: str = ""
    priority_class_name: str = ""
    tasks: tuple[TaskSpec, ...] = ()
    volumes: tuple[JobVolume, ...] = ()
    network_topology: NetworkTopology | None = None
    policies: tuple[Policy, ...] = ()

    def eviction_action(self, task: TaskSpec) -> str:
        """Return the action on the eviction of a task's pod, or "". The task's policies come first."""
        policies = (*task.policies, *self.policies)
        return next((each.action for each in policies if {"PodEvicted", "*"} & {each.event, *each.events}), "")


class _State(Model, frozen=True, kw_only=True):
    phase: str = ""


class _Status(Model, frozen=True, kw_only=True):
    state: _State = field(default_factory=_State)


class Job(Model, frozen=True, kw_only=True):
    """A batch.volcano.sh/v1alpha1 Job."""

    metadata: ObjectMeta = field(default_factory=ObjectMeta)
    spec: JobSpec = field(default_factory=JobSpec)
    status: _Status = field(default_factory=_Status)

    @property
    def active(self) -> bool:
        """Whether the controller still creates pods for the Job."""
        return self.status.state.phase in _ACTIVE


def read_job(stored: Model) -> Job:
    """Decode a stored Job, apply the defaults and validate it. Raises DecodeError."""
    job = decode_as(Job, manifest_of(stored))
    tasks = tuple(replace(task, name=task.name or f"default{index}") for index, task in enumerate(job.spec.tasks))
    spec = replace(
        job.spec,
        tasks=tasks,
        scheduler_name=job.spec.scheduler_name or "volcano",
        queue=job.spec.queue or DEFAULT_QUEUE,
        min_available=job.spec.min_available or sum(task.minimum for task in tasks),
    )
    _validate_tasks(tasks)
    validate_topology(spec.network_topology, "spec.networkTopology")
    if spec.min_available > sum(task.replicas for task in tasks):
        raise DecodeError("greater than the total replicas of the tasks", "spec.minAvailable")
    for index, volume in enumerate(spec.volumes):
        if not volume.volume_claim_name and volume.volume_claim is None:
            raise DecodeError("needs volumeClaimName or volumeClaim", f"spec.volumes[{index}]")
    return replace(job, spec=spec)


def _validate_tasks(tasks: tuple[TaskSpec, ...]) -> None:
    if not tasks:
        raise DecodeError("a Job needs at least one task", "spec.tasks")
    names = [task.name for task in tasks]
    for index, task in enumerate(tasks):
        path = f"spec.tasks[{index}]"
        if task.name in names[:index]:
            raise DecodeError(f"duplicate task name {task.name}", f"{path}.name")
        _validate_partitions(task, path)
        if task.minimum > task.replicas:
            raise DecodeError("greater than replicas", f"{path}.minAvailable")
        if not task.template.spec.containers:
            raise DecodeError("a pod needs at least one container", f"{path}.template.spec.containers")
        if unknown := [name for name in task.depends_on.name if name not in names]:
            raise DecodeError(f"there is no task {unknown[0]}", f"{path}.dependsOn")
    try:
        TopologicalSorter({task.name: task.depends_on.name for task in tasks}).prepare()
    except CycleError as exc:
        raise DecodeError(f"dependsOn has a cycle: {', '.join(exc.args[1])}", "spec.tasks") from exc


def _validate_partitions(task: TaskSpec, path: str) -> None:
    if (policy := task.partition_policy) is None:
        return
    for name, count in (("totalPartitions", policy.total_partitions), ("partitionSize", policy.partition_size)):
        if not count:
            raise DecodeError("must be at least 1", f"{path}.partitionPolicy.{name}")
    if task.replicas != (total := policy.total_partitions * policy.partition_size):
        raise DecodeError(f"must be totalPartitions times partitionSize, which is {total}", f"{path}.replicas")
    if policy.min_partitions > policy.total_partitions:
        raise DecodeError("greater than totalPartitions", f"{path}.partitionPolicy.minPartitions")
    if policy.min_partitions and task.minimum != (needed := policy.min_partitions * policy.partition_size):
        raise DecodeError(f"must be minPartitions times partitionSize, which is {needed}", f"{path}.minAvailable")
    validate_topology(policy.network_topology, f"{path}.partitionPolicy.networkTopology")


def validate_topology(topology: NetworkTopology | None, path: str) -> None:
    """Raise DecodeError for a networkTopology that Volcano's CRDs or webhooks reject."""
    if topology is None or topology.highest_tier_allowed is None:
        return
    if topology.highest_tier_allowed < 0:
        raise DecodeError("must not be negative", f"{path}.highestTierAllowed")
    if topology.highest_tier_name:
        raise DecodeError("set either highestTierAllowed or highestTierName", path)
