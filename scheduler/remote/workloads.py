"""Finds a workload's pods in the cluster by their owner references."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final
from urllib.parse import urlencode

import msgspec

from scheduler.api import type_names
from scheduler.api.meta import ObjectMeta  # noqa: TC001 - msgspec resolves annotations at run time
from scheduler.api.owners import controller_of
from scheduler.client.errors import ApiError, TransportError
from scheduler.client.kinds import UNFINISHED_PODS, Resource
from scheduler.remote.leader import ReachError

if TYPE_CHECKING:
    from collections.abc import Collection

    from scheduler.api.type_names import ObjectType
    from scheduler.client.transport.session import Session

_INTERMEDIATE: Final = {type_names.DEPLOYMENT: type_names.REPLICA_SET, type_names.CRON_JOB: type_names.JOB}


class _Spec(msgspec.Struct, frozen=True, rename="camel"):
    node_name: str = ""


class _Condition(msgspec.Struct):
    type: str = ""
    message: str = ""


class _Status(msgspec.Struct, frozen=True):
    conditions: tuple[_Condition, ...] | None = None


class _Object(msgspec.Struct):
    metadata: ObjectMeta
    spec: _Spec = _Spec()
    status: _Status = _Status()


class _List(msgspec.Struct):
    items: list[_Object]


async def choose_pod(session: Session, kind: ObjectType, namespace: str, name: str) -> tuple[str, str]:
    """Return the name of a workload's newest pending pod, or else of its newest pod, and a summary of all its pods.

    Raises ReachError if the workload cannot be read or has no pods.
    """
    title = f"{kind.kind} {namespace}/{name}"
    try:
        workload = msgspec.json.decode(await session.request("GET", _path(kind, namespace, name)), type=_Object)
        owners = [workload]
        if kind in _INTERMEDIATE:
            owners = await _children(session, _path(_INTERMEDIATE[kind], namespace), owners)
        query = urlencode({"fieldSelector": UNFINISHED_PODS.field})
        pods = await _children(session, f"{_path(type_names.POD, namespace)}?{query}", owners)
    except (ApiError, TransportError, msgspec.DecodeError) as exc:
        raise ReachError(f"cannot find the pods of {title}: {exc}") from exc
    conditions = workload.status.conditions or ()
    failure = "".join(f"; its controller reports: {one.message}" for one in conditions if one.type == "ReplicaFailure")
    if not pods:
        raise ReachError(f"{title} has no pending or running pods{failure}")
    pending = [pod for pod in pods if not pod.spec.node_name]
    chosen = max(pending or pods, key=lambda pod: pod.metadata.creation_timestamp or "")
    return chosen.metadata.name, f"{title}: {len(pods) - len(pending)} placed, {len(pending)} pending{failure}"


async def _children(session: Session, path: str, owners: Collection[_Object]) -> list[_Object]:
    """List the objects that one of `owners` controls, except those being deleted."""
    uids = {owner.metadata.uid for owner in owners}
    return [
        item
        for item in msgspec.json.decode(await session.request("GET", path), type=_List).items
        if (owner := controller_of(item.metadata)) and owner.uid in uids and not item.metadata.deletion_timestamp
    ]


def _path(kind: ObjectType, namespace: str, name: str = "") -> str:
    return Resource(_Object, kind.kind, kind.plural, kind.group, kind.version, namespaced=True).path(namespace, name)
