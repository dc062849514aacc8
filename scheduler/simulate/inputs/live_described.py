"""Lists a live cluster's objects of described kinds, and the objects that those refer to."""

from __future__ import annotations

import asyncio
from http import HTTPStatus
from typing import TYPE_CHECKING, Any, Final

import msgspec

from scheduler.api.objects import Pod  # noqa: TC001 - msgspec resolves annotations at run time
from scheduler.api.owners import controller_of
from scheduler.client import kinds
from scheduler.client.discovery import discover
from scheduler.client.errors import ApiError
from scheduler.client.transport.session import Session
from scheduler.simulate.inputs.collection import CLUSTER
from scheduler.simulate.inputs.live import READ_ERRORS, connect_to, list_objects
from scheduler.simulate.kinds.catalog import Catalog
from scheduler.simulate.kinds.description import is_description, read_description
from scheduler.simulate.progress import unseen
from scheduler.simulate.workloads import is_workload

if TYPE_CHECKING:
    from scheduler.client.auth import Connection
    from scheduler.simulate.inputs.collection import Manifests
    from scheduler.simulate.progress import Progress

_EFFECT: Final = "their pods are read, but not their templates, replica counts or gangs"
_EFFECT_OF_USED: Final = "the workloads that refer to them are not simulated"


class LiveDescribed(msgspec.Struct):
    """The listed documents, the succeeded pods that they control, and a note on each kind that could not be read."""

    documents: list[dict[str, Any]] = []
    succeeded: list[Pod] = []
    notes: list[str] = []


def add_described(found: Manifests, kubeconfig: str, context: str, progress: Progress = unseen) -> None:
    """Add the cluster's described objects beneath those of the files. Raises ManifestError.

    Call it after the files are read, because they may describe more kinds, and before `declare`.
    """
    catalog = Catalog(read_description(*entry) for entry in found.undeclared() if is_description(entry[1]))

    async def read() -> LiveDescribed:
        return await read_described(await connect_to(kubeconfig, context), catalog, progress)

    live = asyncio.run(read())
    found.findings += [found.noted(CLUSTER, note) for note in live.notes]
    found.add_beneath(live.documents, live.succeeded)


async def read_described(connection: Connection, catalog: Catalog, progress: Progress = unseen) -> LiveDescribed:
    """List the objects of the catalog's kinds that the cluster serves.

    Discovery comes first, because a server answers "forbidden" also for a kind that is not installed.
    """
    wanted = _wanted(catalog)
    groups = {group for group, _ in wanted}
    live = LiveDescribed()
    async with Session(connection, qps=0) as session:
        try:
            served = await discover(session, groups.__contains__)
        except READ_ERRORS as exc:
            return LiveDescribed(notes=[f"Skipped custom workloads, because API discovery failed ({exc}): {_EFFECT}."])
        live.notes += [
            f"Skipped the workloads of {version}, because its discovery failed ({error}): {_EFFECT}."
            for version, error in sorted(served.failures.items())
        ]
        for (group, kind), (versions, effect) in wanted.items():
            by_version = {resource.version: resource for resource in served.versions_of(group, kind)}
            # The objects of an undescribed version are listed too, so that each gets a finding.
            if version := next((each for each in (*versions, *by_version) if each in by_version), ""):
                resource = by_version[version]
                header = {"apiVersion": resource.api_version, "kind": kind}
                live.documents += [item | header for item in await _list(session, resource, progress, live, effect)]
        # Operators do not restart a succeeded pod. Without it, its index would look vacant.
        if owners := {each["metadata"].get("uid") for each in live.documents if _is_described(catalog, each)}:
            pods = await _list(session, kinds.PODS, progress, live, "succeeded pods may be recreated")
            live.succeeded = [pod for pod in pods if (owner := controller_of(pod.metadata)) and owner.uid in owners]
    return live


def _is_described(catalog: Catalog, document: dict[str, Any]) -> bool:
    return catalog.of(document["apiVersion"], document["kind"]) is not None


def _wanted(catalog: Catalog) -> dict[tuple[str, str], tuple[tuple[str, ...], str]]:
    """Return the preferred versions of each group and kind, and the effect of not reading it."""
    wanted = {(each.group, each.kind): (each.versions, _EFFECT) for each in catalog}
    for used in (used for each in catalog for use in each.uses.values() for used in use.kinds):
        if not is_workload(used.api_version, used.kind):
            group, _, version = used.api_version.rpartition("/")
            wanted.setdefault((group, used.kind), ((version,), _EFFECT_OF_USED))
    return wanted


async def _list(
    session: Session, resource: kinds.Resource[Any], progress: Progress, live: LiveDescribed, effect: str
) -> list[Any]:
    """List a resource, or of pods the succeeded ones. A failure adds a note to `live`."""
    name = f"{resource.plural}.{resource.group}".rstrip(".")
    try:
        fields = "status.phase=Succeeded" if resource is kinds.PODS else ""
        return await list_objects(session, resource, progress, fields=fields)
    except READ_ERRORS as exc:
        status = exc.status if isinstance(exc, ApiError) else 0
        if status == HTTPStatus.FORBIDDEN:
            live.notes.append(f"Skipped because you have no permission to list {name} in all namespaces: {effect}.")
        elif status != HTTPStatus.NOT_FOUND:  # its CRD was deleted after discovery
            live.notes.append(f"Skipped {name}, which cannot be listed ({exc}): {effect}.")
        return []
