"""Finds the gang in the file of `--fill`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import msgspec

from scheduler.api.kinds import manifest_of
from scheduler.api.objects import Pod, PriorityClass
from scheduler.api.type_names import KUBERNETES_GANGS, VOLCANO_GANGS
from scheduler.simulate.gang_copies import GangCopies
from scheduler.simulate.gang_kinds import GROUP_KINDS, NEEDS, groups_of
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.simulate.inputs.manifests import Manifests
    from scheduler.simulate.workloads import Workload


def gang_in(found: Manifests, manifests: Manifests, volcano_name: str | None) -> GangCopies | None:
    """Return the copies of the gang that `found` holds, or None if it has none. Raises ValueError.

    `found` has declared all kinds of PodGroup. `manifests` is the simulation's input, which may have the PodGroup.
    `volcano_name` is None without a Volcano profile.
    """
    enabled = {kind.key for kind in manifests.declared_kinds}
    pods, workloads = [item for item in found.objects if isinstance(item, Pod)], list(found.workloads.values())
    members = [*pods, *(workload.pod(workload.name, workload.uid) for workload in workloads)]
    named = {(api, key_of(pod)[0], name) for pod in members for api, name in groups_of(pod).items()}
    for api, kind in GROUP_KINDS.items():
        if kind.key not in enabled and any(isinstance(item, kind.resource.type) for item in found.objects):
            raise ValueError(f"its PodGroup of {api} needs {NEEDS[api]}")
    if not (named := {one for one in named if GROUP_KINDS[one[0]].key in enabled}):
        return None if volcano_name is None else _volcano_gang(found, manifests, members, workloads, volcano_name)
    api, namespace, name = min(named)
    if len(named) > 1 or not all(api in groups_of(pod) for pod in members):
        raise ValueError("--fill needs all its pods and workloads to be members of one PodGroup")
    groups = (item for item in (*found.objects, *manifests.objects) if isinstance(item, GROUP_KINDS[api].resource.type))
    stored = next((item for item in groups if key_of(item) == (namespace, name)), None)
    if stored is None:
        raise ValueError(f"its PodGroup {namespace}/{name} is neither in this file nor in the input")
    if api == KUBERNETES_GANGS and not GROUP_KINDS[api].read(stored).is_gang and stored not in found.objects:
        return None  # The copies join the input's basic group.
    return GangCopies(api, manifest_of(stored), pods, workloads)


def _volcano_gang(
    found: Manifests, manifests: Manifests, members: Sequence[Pod], workloads: Sequence[Workload], scheduler_name: str
) -> GangCopies | None:
    """Return the gang that Volcano's controllers make of a Volcano Job, or of a pod that names no group."""
    from scheduler.simulate.volcano.job_objects import job_group, task_pods
    from scheduler.simulate.volcano.job_spec import read_job
    from scheduler.volcano.kinds import JOBS
    from scheduler.volcano.status.manifests import group_for

    jobs = [item for item in found.objects if isinstance(item, JOBS.resource.type)]
    if len(jobs) + len(members) != 1:
        return None
    group: dict[str, Any]
    if members:
        if members[0].spec.scheduler_name != scheduler_name:
            return None
        group = group_for(members[0], workloads[0].annotations if workloads else {})
        group["metadata"] = dict(zip(("namespace", "name"), key_of(members[0]), strict=True))
        return GangCopies(VOLCANO_GANGS, group, members, ())
    job = read_job(jobs[0])
    priorities = {one.metadata.name: one.value for one in manifests.objects if isinstance(one, PriorityClass)}
    group = msgspec.json.decode(msgspec.json.encode(job_group(job, job.metadata.name, priorities)))
    pods = [pod for task in job.spec.tasks for pod in task_pods(job, task, job.metadata.name)]
    return GangCopies(VOLCANO_GANGS, group, pods, ())
