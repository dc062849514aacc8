"""A pod as a member of a job."""

from __future__ import annotations

import enum
import re
import sys
from functools import lru_cache
from typing import TYPE_CHECKING, Final

import msgspec

from scheduler.api.resource_names import PODS
from scheduler.api.volcano import GROUP_NAME, PLUGIN_ANNOTATIONS, PREEMPTABLE, QUEUE_GATE, TASK_PRIORITY, TASK_SPEC
from scheduler.config.volcano.types import as_bool
from scheduler.volcano.model.resource import Resource

if TYPE_CHECKING:
    from scheduler.api.objects import Pod
    from scheduler.cache.pods import PodInfo

_INTEGER: Final = re.compile(r"[+-]?[0-9]{1,19}")


class TaskStatus(enum.StrEnum):
    """Volcano's task states. Allocated and Pipelined exist only during a session."""

    PENDING = "Pending"
    ALLOCATED = "Allocated"
    PIPELINED = "Pipelined"
    BINDING = "Binding"
    BOUND = "Bound"
    RUNNING = "Running"
    RELEASING = "Releasing"
    SUCCEEDED = "Succeeded"
    FAILED = "Failed"
    UNKNOWN = "Unknown"


ALLOCATED_STATUSES: Final = (TaskStatus.ALLOCATED, TaskStatus.BINDING, TaskStatus.BOUND, TaskStatus.RUNNING)


class Task(msgspec.Struct, gc=False, eq=False, kw_only=True):
    """A job's pod, compared by identity. Only `Job.move` changes `status` and `node`."""

    pod: PodInfo
    uid: str
    job: str
    """The job's key, namespace/name."""
    status: TaskStatus
    node: str
    request: Resource
    """Includes one unit of `pods`."""
    best_effort: bool
    role: str
    priority: int
    priority_class: str
    preemptable: bool
    index: int | None
    """The number that ends a name of the form job-role-number."""
    annotations: tuple[tuple[str, str], ...] = ()
    """The pod's `PLUGIN_ANNOTATIONS`."""
    role_is_label: bool = False
    """Whether the role comes from a label, which task-topology does not read."""

    def annotation(self, key: str) -> str:
        """Return one of the `annotations`, or ""."""
        return next((value for name, value in self.annotations if name == key), "")

    @property
    def gated(self) -> bool:
        """Whether the pod has scheduling gates."""
        return bool(self.pod.gates)

    @property
    def queue_gated(self) -> bool:
        """Whether the pod's only scheduling gate is one that the scheduler removes once the queue has room."""
        return self.pod.gates == (QUEUE_GATE,) and self.annotation(QUEUE_GATE) == "true"

    def with_pod(self, pod: PodInfo) -> Task:
        """Return a copy for a changed record of the same pod."""
        request = request_of(pod)
        return msgspec.structs.replace(self, pod=pod, request=request, best_effort=request.is_empty())


def job_key(pod: Pod) -> str:
    """Return the namespace/name of the pod's PodGroup, or "" if it names none."""
    group = pod.metadata.annotations.get(GROUP_NAME)
    return sys.intern(f"{pod.metadata.namespace}/{group}") if group else ""


def new_task(pod: Pod, info: PodInfo) -> Task:
    """Build the task of a pod."""
    annotations, labels = pod.metadata.annotations, pod.metadata.labels
    priority = _integer(annotations.get(TASK_PRIORITY, ""), 32)
    if priority is None:
        priority = 1 if pod.spec.priority is None else pod.spec.priority
    request = request_of(info)
    prefix, _, suffix = info.name.rpartition("-")
    return Task(
        pod=info,
        uid=info.uid,
        job=job_key(pod),
        status=_status(info),
        node=info.node_name,
        request=request,
        best_effort=request.is_empty(),
        role=sys.intern(annotations.get(TASK_SPEC) or labels.get(TASK_SPEC, "")),
        priority=priority,
        priority_class=pod.spec.priority_class_name,
        preemptable=as_bool(annotations.get(PREEMPTABLE, labels.get(PREEMPTABLE, "true"))) is True,
        index=_integer(suffix, 64) if "-" in prefix else None,
        annotations=tuple([item for item in annotations.items() if item[0] in PLUGIN_ANNOTATIONS]),
        role_is_label=not annotations.get(TASK_SPEC) and TASK_SPEC in labels,
    )


def request_of(pod: PodInfo) -> Resource:
    """Return a pod's requests in Volcano's units."""
    return _shared_request(tuple(pod.usage.requests.items()))


@lru_cache(maxsize=1024)
def _shared_request(counts: tuple[tuple[str, int], ...]) -> Resource:
    return Resource.from_counts(dict(counts) | {PODS: 1})


def _integer(text: str, bits: int) -> int | None:
    limit = 1 << (bits - 1)
    return int(text) if text and _INTEGER.fullmatch(text) and -limit <= int(text) < limit else None


def _status(pod: PodInfo) -> TaskStatus:
    if pod.phase in ("Succeeded", "Failed", "Unknown"):
        return TaskStatus(pod.phase)
    if pod.terminating:
        return TaskStatus.RELEASING
    if not pod.node_name:
        return TaskStatus.PENDING
    return TaskStatus.RUNNING if pod.phase == "Running" else TaskStatus.BOUND
