"""Finds a custom resource and its pods in the cluster, through API discovery and owner references.

Operators own their pods through any chain of objects: a TrainJob through a JobSet and its Jobs, and a SparkApplication
through its driver pod. The chain is therefore followed upwards from the pods, and needs no description of the kind.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import msgspec

from scheduler.api.meta import ObjectMeta  # noqa: TC001 - msgspec resolves annotations at run time
from scheduler.client.discovery import discover
from scheduler.client.errors import ApiError, TransportError
from scheduler.remote.leader import ReachError

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.api.meta import OwnerReference
    from scheduler.client.kinds import Resource
    from scheduler.client.transport.session import Session

_METADATA_ONLY: Final = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json"
READ_ERRORS: Final = (ApiError, TransportError, msgspec.DecodeError)


class UnknownTypeError(ReachError):
    """The cluster serves no namespaced type of this name, or several."""


class _Item(msgspec.Struct):
    metadata: ObjectMeta


class _List(msgspec.Struct):
    items: list[_Item] | None = None


async def find_resource(session: Session, text: str) -> Resource[Any]:
    """Return the namespaced resource that TYPE[.VERSION][.GROUP] names. Raises ReachError or UnknownTypeError."""
    name, _, suffix = text.lower().partition(".")
    try:
        found = await discover(session, lambda group: not suffix or group in (suffix, suffix.partition(".")[2]))
    except READ_ERRORS as exc:
        raise ReachError(f"cannot look up the type {text!r} in the cluster: {exc}") from exc
    by_group: dict[str, Resource[Any]] = {}
    for served in found.served:
        one = served.resource
        if one.namespaced and name in served.names and suffix in ("", one.group, f"{one.version}.{one.group}"):
            by_group.setdefault(one.group, one)
    if len(by_group) > 1:
        choices = " or ".join(f"{one.plural}.{group}" for group, one in sorted(by_group.items()))
        raise UnknownTypeError(f"it is ambiguous, so write {choices}")
    if not by_group:
        unread = "".join(f"; {version} cannot be read: {error}" for version, error in sorted(found.failures.items()))
        raise UnknownTypeError(f"the cluster has no such workload type{unread}")
    return next(iter(by_group.values()))


async def owned_uids(
    session: Session, workload: ObjectMeta, namespace: str, pods: Sequence[ObjectMeta]
) -> tuple[set[str], list[str]]:
    """Return the UIDs of a workload and of its descendants among the pods and their owners.

    Also return the kinds of owners that could not be listed, whose pods may be missing. Each kind is listed once.
    """
    known = {meta.uid: meta for meta in pods}
    owned = {workload.uid}
    listed = {("", "Pod")}
    unread: list[str] = []
    level: Sequence[ObjectMeta] = pods
    seen = set(known)
    while level:
        owners = [owner for meta in level for owner in meta.owner_references if owner.uid != workload.uid]
        for group, kind in sorted({_type_of(owner) for owner in owners} - listed):
            listed.add((group, kind))
            try:
                known |= {meta.uid: meta for meta in await _list(session, group, kind, namespace)}
            except READ_ERRORS:
                unread.append(f"{kind}.{group}")
        uids = {owner.uid for owner in owners if owner.uid in known} - seen
        seen |= uids
        level = [known[uid] for uid in uids]
    while children := {uid for uid in seen - owned if any(owner.uid in owned for owner in known[uid].owner_references)}:
        owned |= children
    return owned, unread


def _type_of(owner: OwnerReference) -> tuple[str, str]:
    return owner.api_version.rpartition("/")[0], owner.kind


async def _list(session: Session, group: str, kind: str, namespace: str) -> list[ObjectMeta]:
    """List a kind's metadata. Core and cluster-wide kinds give none: no operator owns its pods through them."""
    found = await discover(session, group.__eq__)
    versions = found.versions_of(group, kind)
    if not versions and found.failures:
        raise TransportError(next(iter(found.failures.values())))
    if not versions or not versions[0].namespaced:
        return []
    body = await session.request("GET", versions[0].path(namespace), accept=_METADATA_ONLY)
    return [item.metadata for item in msgspec.json.decode(body, type=_List).items or ()]
