"""Reads the file of `--fill`: a pod, a workload, a gang, or an object of a described kind."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from scheduler.api.objects import Pod
from scheduler.api.resources import CustomObject, resource_of
from scheduler.api.unsupported import refusal
from scheduler.cli.simulate.fill_gangs import gang_in
from scheduler.simulate.capacity import fill
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.gang_kinds import GROUP_KINDS
from scheduler.simulate.inputs.described import unread_finding
from scheduler.simulate.inputs.manifests import ManifestError, Manifests, read_manifests
from scheduler.simulate.object_capacity import fill_objects
from scheduler.simulate.object_copies import ObjectCopies
from scheduler.simulate.workloads import API_VERSIONS

if TYPE_CHECKING:
    from collections.abc import Coroutine, Iterable

    from scheduler.api.meta import Model
    from scheduler.simulate.capacity import Filling
    from scheduler.simulate.workloads import Workload


def read_fill(
    path: str, manifests: Manifests, volcano_name: str | None = None
) -> partial[Coroutine[None, None, Filling]]:
    """Return `fill` or `fill_objects`, bound to what the file holds. Raises ManifestError.

    The file's findings are added to `manifests`. `volcano_name` is None without a Volcano profile.
    """
    found = read_fill_file(path, manifests)
    described = [each for each in found.custom.objects.values() if found.custom.is_described(each.value)]
    if not described:
        try:
            gang = gang_in(found, manifests, volcano_name)
        except ValueError as exc:
            raise ManifestError(f"{path}: {exc}") from exc
        if gang is not None:
            others = (item for item in found.objects if not isinstance(item, CustomObject))
            manifests.findings += [*found.findings, *_ignored(path, others)]
            return partial(fill_objects, copies=gang)
        pod, workload = template_in(path, found, manifests)
        return partial(fill, pod=pod, workload=workload)
    objects, workloads = found.as_read()
    _require_one(path, len(described) + len(workloads) + sum(isinstance(item, Pod) for item in objects))
    # These findings come from an expansion without the cluster's workloads and the configuration's kinds.
    alone = found.custom.resolution
    outdated = {*alone.findings, *(unread_finding(key, value) for key, value in alone.objects.items())}
    found.custom.resolve(manifests.workloads, ())
    copies = ObjectCopies(described[0], found.custom, manifests)
    manifests.findings += [*(each for each in found.findings if each not in outdated), *copies.findings]
    manifests.findings += _ignored(path, objects)
    return partial(fill_objects, copies=copies)


def read_fill_file(path: str, manifests: Manifests) -> Manifests:
    """Read a file with the namespace, WorkloadKinds and runtimes of `manifests`. Raises ManifestError."""
    found, custom = Manifests(), manifests.custom
    found.namespace = manifests.namespace
    found.custom = custom.with_objects(custom.used_objects())
    read_manifests([path], over=found)
    for workload in found.workloads.values():
        if workload.unsupported:
            raise ManifestError(f"{path}: {refusal(workload.title, workload.unsupported)}")
    documents = {(value["apiVersion"], value["kind"]) for _, value in found.undeclared()}
    jobs = (kind for kind in manifests.declared_kinds if kind.resource.group == "batch.volcano.sh")
    found.declare(
        [one for one in (*GROUP_KINDS.values(), *jobs) if (one.resource.api_version, one.resource.kind) in documents]
    )
    return found


def template_in(path: str, found: Manifests, manifests: Manifests) -> tuple[Pod, Workload | None]:
    """Return the only pod in `found` and its workload, and add the findings to `manifests`. Raises ManifestError."""
    manifests.findings += [*found.findings, *_ignored(path, found.objects)]
    pods = [item for item in found.objects if isinstance(item, Pod)]
    pods += [workload.pod(workload.name, f"fill/{workload.name}") for workload in found.workloads.values()]
    _require_one(path, len(pods))
    return pods[0], next(iter(found.workloads.values()), None)


def _require_one(path: str, count: int) -> None:
    if count != 1:
        raise ManifestError(f"{path}: found {count or 'no'} pods or workloads; --fill needs exactly one")


def _ignored(path: str, objects: Iterable[Model]) -> list[Finding]:
    others = sorted({resource_of(type(item)).kind for item in objects} - {"Pod", *API_VERSIONS})
    message = f"--fill ignores the {', '.join(others)} in this file; pass other objects with -f"
    return [Finding(FindingKind.NOT_SIMULATED, path, message)] if others else []
