"""Builds the PodGroup, pods and claims that Volcano's controller creates for a Job (pkg/controllers/job)."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import msgspec
from msgspec.structs import replace

from scheduler.api.decode import DecodeError, decode_as
from scheduler.api.defaults import apply_defaults
from scheduler.api.hypernodes import HARD
from scheduler.api.objects import ObjectMeta, OwnerReference, PersistentVolumeClaim, Pod
from scheduler.api.volcano import COOLDOWN_TIME, GROUP_NAME, PREEMPTABLE, TASK_SPEC, PodGroup, PodGroupSpec
from scheduler.simulate.snapshot.trimming import Trimmer
from scheduler.volcano.kinds import JOBS
from scheduler.volcano.status.manifests import min_resources

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

    from scheduler.api.hypernodes import NetworkTopology
    from scheduler.simulate.volcano.job_spec import Job, TaskSpec

_TRIMMER = Trimmer()
_PARTITION = "volcano.sh/partition-id"


def job_group(job: Job, name: str, priorities: Mapping[str, int]) -> PodGroup:
    """Return the Job's PodGroup. `priorities` has the values of the priority classes."""
    spec = job.spec
    return PodGroup(
        metadata=replace(job.metadata, name=name, uid="", owner_references=(_owner(job),)),
        spec=PodGroupSpec(
            min_member=spec.min_available,
            min_task_member={task.name: task.minimum for task in spec.tasks},
            queue=spec.queue,
            priority_class_name=spec.priority_class_name,
            min_resources=min_resources(_minimum_pods(job, priorities)),
            network_topology=_topology(spec.network_topology),
            sub_group_policy=tuple(_sub_group_policies(job)),
        ),
    )


def _sub_group_policies(job: Job) -> Iterator[dict[str, Any]]:
    for task in job.spec.tasks:
        if (policy := task.partition_policy) is not None:
            topology = _topology(policy.network_topology)
            yield {
                "name": task.name,
                "subGroupSize": policy.partition_size,
                "minSubGroups": policy.min_partitions,
                "labelSelector": {"matchLabels": {TASK_SPEC: task.name}},
                "matchLabelKeys": [_PARTITION],
                **({"networkTopology": topology} if topology else {}),
            }


def _topology(topology: NetworkTopology | None) -> dict[str, Any] | None:
    return None if topology is None else _TRIMMER.value(topology) | {"mode": topology.mode or HARD}


def _minimum_pods(job: Job, priorities: Mapping[str, int]) -> Iterator[tuple[Pod, int]]:
    """Yield minAvailable pods as (template, count), by priority. Task minima come first if all of them fit.

    As in Volcano, the templates have no defaults yet, so a limit without a request is not counted as one.
    """
    tasks = sorted(job.spec.tasks, key=lambda task: -priorities.get(task.template.spec.priority_class_name, 0))
    left = job.spec.min_available
    if left < sum(task.minimum for task in tasks):
        portions = [(task, task.replicas) for task in tasks]
    else:
        portions = [(task, task.minimum) for task in tasks] + [(task, task.replicas - task.minimum) for task in tasks]
    for task, available in portions:
        if count := min(available, left):
            left -= count
            yield task.template, count


def task_pods(job: Job, task: TaskSpec, group: str) -> Iterator[Pod]:
    """Yield the task's pods, with API server defaults. Raises DecodeError."""
    pod, meta, template = _defaulted(job, task), job.metadata, task.template.metadata
    for index in range(task.replicas):
        common = {
            TASK_SPEC: task.name,
            "volcano.sh/task-index": str(index),
            "volcano.sh/job-name": meta.name,
            "volcano.sh/queue-name": job.spec.queue,
        }
        labels = template.labels | common | _inherited(meta.labels) | {"volcano.sh/job-namespace": meta.namespace}
        if task.partition_policy is not None:
            labels[_PARTITION] = str(index // task.partition_policy.partition_size)
        metadata = ObjectMeta(
            name=f"{meta.name}-{task.name}-{index}",
            namespace=meta.namespace,
            labels=labels,
            annotations=template.annotations | common | _inherited(meta.annotations) | {GROUP_NAME: group},
            owner_references=(_owner(job),),
        )
        yield replace(pod, metadata=metadata)


def job_claims(job: Job) -> Iterator[PersistentVolumeClaim]:
    """Yield the claims for the Job's volumes that name none. Raises DecodeError."""
    for name, volume in zip(_claim_names(job), job.spec.volumes, strict=True):
        if not volume.volume_claim_name and volume.volume_claim is not None:
            metadata = {"name": name, "namespace": job.metadata.namespace}
            manifest = _with_defaults("PersistentVolumeClaim", metadata, _TRIMMER.value(volume.volume_claim))
            yield decode_as(PersistentVolumeClaim, manifest)


def _claim_names(job: Job) -> list[str]:
    return [each.volume_claim_name or f"{job.metadata.name}-pvc-{index}" for index, each in enumerate(job.spec.volumes)]


def _defaulted(job: Job, task: TaskSpec) -> Pod:
    spec = _TRIMMER.value(task.template.spec)
    spec.setdefault("schedulerName", job.spec.scheduler_name)
    spec.setdefault("priorityClassName", job.spec.priority_class_name)
    for name in dict.fromkeys(_claim_names(job)):
        spec.setdefault("volumes", []).append({"name": name, "persistentVolumeClaim": {"claimName": name}})
    try:
        return decode_as(Pod, _with_defaults("Pod", {"name": task.name}, spec))
    except DecodeError as exc:
        raise DecodeError(exc.detail, f"spec.tasks[{job.spec.tasks.index(task)}].template.{exc.path}") from exc


def _with_defaults(kind: str, metadata: dict[str, str], spec: dict[str, Any]) -> dict[str, Any]:
    return apply_defaults({"apiVersion": "v1", "kind": kind, "metadata": metadata, "spec": msgspec.to_builtins(spec)})


def _inherited(values: dict[str, str]) -> dict[str, str]:
    return {key: values[key] for key in (PREEMPTABLE, COOLDOWN_TIME) if key in values}


def _owner(job: Job) -> OwnerReference:
    names, meta = JOBS.resource, job.metadata
    return OwnerReference(api_version=names.api_version, kind=names.kind, name=meta.name, uid=meta.uid, controller=True)
