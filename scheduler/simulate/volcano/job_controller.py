"""Models Volcano's Job controller: a Job's pods are created only once its group has left the Pending phase."""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.api.objects import Namespace, PersistentVolumeClaim, Pod, PriorityClass
from scheduler.api.volcano import OPEN, PENDING, ROOT_QUEUE
from scheduler.assembly.errors import ManifestError
from scheduler.client.kinds import PODS, resource_for_kind
from scheduler.simulate.admission.completion import new_namespace
from scheduler.simulate.admission.create import try_create
from scheduler.simulate.admission.errors import AdmissionError, ForbiddenError, Rejection
from scheduler.simulate.admission.plugins import AdmissionPlugins
from scheduler.simulate.cluster_world import ClusterWorld
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.volcano.job_objects import job_claims, job_group, task_pods
from scheduler.simulate.volcano.job_spec import read_job
from scheduler.simulate.volcano.objects import objects_of, to_stored, with_identity
from scheduler.simulate.world import key_of
from scheduler.volcano.kinds import JOBS, POD_GROUPS, QUEUES
from scheduler.volcano.ownership import pod_schedulers, serves

if TYPE_CHECKING:
    from collections.abc import Callable, Container, Iterator

    from scheduler.client.memory import MemoryCluster
    from scheduler.simulate.volcano.job_spec import Job, TaskSpec
    from scheduler.simulate.world import Key, World

_FINAL_ACTIONS: Final = ("AbortJob", "TerminateJob", "CompleteJob")


class _Missing(NamedTuple):
    """A task's pods that do not exist yet. `rejection` is the reason why they will never be created, if known."""

    job: Job
    task: TaskSpec
    group: str
    pods: list[Pod]
    rejection: str


class JobController:
    """Adds the groups and claims of a scheduler's Jobs to `world`, and releases each missing pod once.

    `created` is the creation time of the pods. Raises ManifestError for an invalid template.
    """

    def __init__(self, world: World, scheduler_name: str, created: str) -> None:
        self._created = created
        self._world: ClusterWorld | None = None
        self.findings: list[Finding] = world.findings
        self._missing: list[_Missing] = []
        self._jobs: list[Job] = []
        self._classes = list(world.of(PriorityClass).values())
        owned = {
            (group.metadata.namespace, owner.name): group.metadata.name
            for group in objects_of(world, POD_GROUPS).values()
            for owner in group.metadata.owner_references
            if owner.api_version == JOBS.resource.api_version
        }
        for key, stored in objects_of(world, JOBS).items():
            job = read_job(stored)
            if job.active and serves(scheduler_name, pod_schedulers(JOBS.read(stored))):
                self._jobs.append(job)
                uid = job.metadata.uid
                named_as_job = not uid or key in objects_of(world, POD_GROUPS)
                try:
                    self._add(world, job, owned.get(key) or (key[1] if named_as_job else f"{key[1]}-{uid}"))
                except AdmissionError as exc:
                    raise ManifestError(f"Job {'/'.join(key)}: {exc}") from exc

    def _add(self, world: World, job: Job, group: str) -> None:
        is_new = (job.metadata.namespace, group) not in objects_of(world, POD_GROUPS)
        if ("", job.metadata.namespace) not in world.of(Namespace):
            world.put(new_namespace(job.metadata.namespace))
        problem = _queue_problem(world, job.spec.queue) if is_new else ""
        rejection = f"Volcano's webhook rejects the Job: {problem}" if problem else _create_claims(world, job)
        if is_new and not rejection:
            priorities = {item.metadata.name: item.value for item in self._classes}
            world.put(to_stored(POD_GROUPS, job_group(job, group, priorities)))
        for task in job.spec.tasks:
            if pods := [pod for pod in task_pods(job, task, group) if key_of(pod) not in world.pods]:
                with suppress(ForbiddenError):  # only validates; `release` reports rejections
                    world.index(AdmissionPlugins).admit_pod(pods[0])
                self._missing.append(_Missing(job, task, group, pods, rejection))

    def release(
        self, cluster: MemoryCluster, *, before_enqueue: bool = False, world: Callable[[], World] | None = None
    ) -> list[Pod]:
        """Return the pods to create now. `before_enqueue` ignores the phase of their group.

        `world` returns the cluster's current view for admission. By default, one is built from the cluster.
        """
        tasks, self._missing = self._missing, []
        released: list[Pod] = []
        for missing in tasks:
            if _obstacle(cluster, missing, before_enqueue=before_enqueue):
                self._missing.append(missing)
            else:
                released += self._create(world() if world else self._world_of(cluster), missing)
        return released

    def _world_of(self, cluster: MemoryCluster) -> World:
        if self._world is None:
            self._world = ClusterWorld(cluster, "volcano")
            self._world.findings = self.findings
        return self._world

    def _create(self, world: World, missing: _Missing) -> Iterator[Pod]:
        """Yield the pods that pass admission, and keep the others with their rejection."""
        for pod in missing.pods:
            result = try_create(world, with_identity(pod, self._created), strict=False)
            if isinstance(result, Rejection):
                self._missing.append(missing._replace(pods=[pod], rejection=result.message))
            else:
                yield result

    def uncreated(self, cluster: MemoryCluster, *, before_enqueue: bool = False) -> Iterator[tuple[Pod, str]]:
        """Yield the pods that were not released, each with the reason."""
        for missing in self._missing:
            reason = _obstacle(cluster, missing, before_enqueue=before_enqueue)
            yield from ((pod, reason) for pod in missing.pods)

    def policy_findings(self, removed: Container[Key]) -> Iterator[Finding]:
        """Yield the policies that the `removed` pods would trigger. One that ends its Job is a failure."""
        for job in self._jobs:
            namespace, name = job.metadata.namespace, job.metadata.name
            for task in job.spec.tasks:
                pods = ((namespace, f"{name}-{task.name}-{index}") for index in range(task.replicas))
                if (action := job.spec.eviction_action(task)) and (count := sum(key in removed for key in pods)):
                    message = f"an eviction in its task {task.name} triggers {action}, which is not simulated"
                    subject, ends = f"Job {namespace}/{name}", action in _FINAL_ACTIONS
                    yield Finding(FindingKind.NOT_SIMULATED, subject, message, count, hides_pods=ends)


def _create_claims(world: World, job: Job) -> str:
    """Create the Job's missing claims. Return why one is rejected, or an empty string."""
    for claim in job_claims(job):
        if key_of(claim) not in world.of(PersistentVolumeClaim):
            result = try_create(world, claim)
            if isinstance(result, Rejection):
                return f"claim {claim.metadata.name} is rejected: {result.message}"
    return ""


def _queue_problem(world: World, name: str) -> str:
    queues = {key[1]: QUEUES.read(stored) for key, stored in objects_of(world, QUEUES).items()}
    if name not in queues:
        return f"queue {name} does not exist"
    if queues[name].status.state != OPEN:
        return f"queue {name} is {queues[name].status.state}"
    if name == ROOT_QUEUE or any(queue.spec.parent == name for queue in queues.values()):
        return f"queue {name} is not a leaf queue"
    return ""


def _obstacle(cluster: MemoryCluster, missing: _Missing, *, before_enqueue: bool) -> str:
    """Return why the pods cannot be created yet, or an empty string."""
    if missing.rejection:
        return missing.rejection
    job, depends_on = missing.job, missing.task.depends_on
    group = POD_GROUPS.read(cluster.get(resource_for_kind(POD_GROUPS), job.metadata.namespace, missing.group))
    if group.status.phase in ("", PENDING) and not before_enqueue:
        return f"PodGroup {missing.group} is not Inqueue"
    needed = [task for task in job.spec.tasks if task.name in depends_on.name]
    waiting = [task.name for task in needed if not _is_running(cluster, job, task)]
    if not waiting or (depends_on.iteration == "any" and len(waiting) < len(needed)):
        return ""
    return f"waiting for tasks in dependsOn: {', '.join(waiting)}"


def _is_running(cluster: MemoryCluster, job: Job, task: TaskSpec) -> bool:
    meta = job.metadata
    pods = (cluster.get(PODS, meta.namespace, f"{meta.name}-{task.name}-{index}") for index in range(task.replicas))
    return sum(pod is not None and pod.status.phase in ("Running", "Succeeded") for pod in pods) >= task.minimum
