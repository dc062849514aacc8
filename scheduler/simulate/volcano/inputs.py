"""Declares, checks and trims the Volcano objects of a simulation's input."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from scheduler.api.decode import DecodeError
from scheduler.api.hypernodes import HYPER_NODES
from scheduler.api.kinds import Kind
from scheduler.assembly.errors import ManifestError
from scheduler.simulate.inputs.history import Identity
from scheduler.simulate.snapshot.trimming import Trimmer
from scheduler.simulate.volcano.job_objects import job_claims, task_pods
from scheduler.simulate.volcano.job_spec import read_job
from scheduler.simulate.volcano.plugin_inputs import plugin_kinds, snapshot_findings, topology_findings
from scheduler.simulate.world import key_of
from scheduler.volcano.kinds import JOBS, WATCHES
from scheduler.volcano.ownership import pod_schedulers, serves

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.api.meta import Model
    from scheduler.config.volcano.types import VolcanoConf
    from scheduler.simulate.inputs.manifests import Manifests

_BY_TYPE: Final = {kind.resource.type: kind for kind in WATCHES if kind.custom}


def with_volcano_kinds(declared: Sequence[Kind[Any]], confs: Iterable[VolcanoConf] = ()) -> list[Kind[Any]]:
    """Add Volcano's kinds, and those that the plugins of `confs` read. Raises ConfigError.

    Volcano's own are optional, so that Jobs can be tried on a cluster without Volcano.
    """
    known = {kind.key for kind in declared}
    for_plugins = [kind for kind in plugin_kinds(confs) if kind.key not in known]
    known.update(kind.key for kind in for_plugins)
    missing = (kind.resource for kind in _BY_TYPE.values() if kind.key not in known)
    added = (
        Kind(each.api_version, each.kind, each.plural, namespaced=each.namespaced, optional=True) for each in missing
    )
    return [*declared, *for_plugins, *added]


def check_objects(manifests: Manifests, scheduler_name: str, confs: Sequence[VolcanoConf] = ()) -> None:
    """Validate the Volcano objects, and report other schedulers' Jobs and what `confs` lack. Raises ManifestError."""
    for item in manifests.objects:
        kind = _BY_TYPE.get(type(item))
        title = f"Job {'/'.join(key_of(item))}: " if kind is JOBS else ""
        try:
            if kind is JOBS:
                if not serves(scheduler_name, names := _check_job(item)):
                    name = " and ".join(sorted(names))
                    message = f"Skipped {title}it names the scheduler {name}, not {scheduler_name}."
                    manifests.notes.append(message)
                    key = Identity(JOBS.resource.group, JOBS.resource.kind, *key_of(item))
                    manifests.findings.append(manifests.history.not_simulated(key, message))
            elif kind is not None:
                kind.read(item)
        except DecodeError as exc:
            raise ManifestError(f"{manifests.place_of(item) or 'cluster'}: {title}{exc}") from exc
    manifests.findings += [*topology_findings(manifests), *snapshot_findings(manifests, confs)]


def _check_job(stored: Model) -> set[str]:
    """Build a Job's claims and one pod per task, and return its pods' schedulers. Raises DecodeError."""
    job = read_job(stored)
    list(job_claims(job))
    for task in job.spec.tasks:
        next(task_pods(job, task, ""), None)
    return pod_schedulers(JOBS.read(stored))


def trim_objects(objects: Iterable[Model], keep_whole: Sequence[Kind[Any]]) -> list[Model]:
    """Reduce Volcano objects to the fields that scheduling reads, so that a snapshot has no commands or secrets."""
    trimmer, whole = Trimmer(), {kind.key for kind in keep_whole}

    def trim(item: Model) -> Model:
        kind = HYPER_NODES if isinstance(item, HYPER_NODES.resource.type) else _BY_TYPE.get(type(item))
        if kind is None or kind.key in whole:
            return item
        if kind is HYPER_NODES:  # The CRD requires the tier, even if it is 0.
            value = trimmer.value(kind.read(item))
            return kind.stored(value | {"spec": {"tier": 0, **value.get("spec", {})}})
        return kind.stored(trimmer.value(read_job(item) if kind is JOBS else kind.read(item)))

    return [trim(item) for item in objects]
