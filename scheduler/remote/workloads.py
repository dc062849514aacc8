"""Finds a workload's pods in the cluster by their owner references."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final
from urllib.parse import urlencode

import msgspec

from scheduler.api import type_names
from scheduler.api.meta import ObjectMeta  # noqa: TC001 - msgspec resolves annotations at run time
from scheduler.api.owners import controller_of
from scheduler.client.kinds import UNFINISHED_PODS, Resource
from scheduler.remote.custom_workloads import READ_ERRORS, owned_uids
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


class _Custom(msgspec.Struct):
    """A custom resource, whose spec and status may have any shape."""

    metadata: ObjectMeta
    status: Any = None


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
        pods = await _children(session, _pods_path(namespace), owners)
    except READ_ERRORS as exc:
        raise ReachError(f"cannot find the pods of {title}: {exc}") from exc
    conditions = workload.status.conditions or ()
    failure = "".join(f"; its controller reports: {one.message}" for one in conditions if one.type == "ReplicaFailure")
    if not pods:
        raise ReachError(f"{title} has no pending or running pods{failure}")
    return _choose(title, pods, failure)


async def choose_custom_pod(session: Session, resource: Resource[Any], namespace: str, name: str) -> tuple[str, str]:
    """Do what `choose_pod` does for a custom resource, which may own its pods through any other objects."""
    title = f"{resource.kind} {namespace}/{name}"
    try:
        workload = msgspec.json.decode(await session.request("GET", resource.path(namespace, name)), type=_Custom)
        everyone = msgspec.json.decode(await session.request("GET", _pods_path(namespace)), type=_List).items
    except READ_ERRORS as exc:
        raise ReachError(f"cannot find the pods of {title}: {exc}") from exc
    owned, unread = await owned_uids(session, workload.metadata, namespace, [pod.metadata for pod in everyone])
    pods = [pod for pod in everyone if pod.metadata.uid in owned and not pod.metadata.deletion_timestamp]
    remark = f"; cannot list {', '.join(unread)}, so the pods of those are not counted" if unread else ""
    if not pods:
        raise ReachError(f"{title} owns no pending or running pods{_last_condition(workload.status)}{remark}")
    return _choose(title, pods, remark)


def _last_condition(status: Any) -> str:
    """Describe the last true condition of a status, such as Suspended or Failed. Return "" if it has none."""
    conditions = status.get("conditions") if isinstance(status, dict) else None
    for one in reversed(conditions) if isinstance(conditions, list) else ():
        if isinstance(one, dict) and one.get("status") == "True" and one.get("type"):
            return f"; its controller reports {one['type']}" + (f": {one['message']}" if one.get("message") else "")
    return ""


def _choose(title: str, pods: list[_Object], remark: str) -> tuple[str, str]:
    pending = [pod for pod in pods if not pod.spec.node_name]
    chosen = max(pending or pods, key=lambda pod: pod.metadata.creation_timestamp or "")
    return chosen.metadata.name, f"{title}: {len(pods) - len(pending)} placed, {len(pending)} pending{remark}"


async def _children(session: Session, path: str, owners: Collection[_Object]) -> list[_Object]:
    """List the objects that one of `owners` controls, except those being deleted."""
    uids = {owner.metadata.uid for owner in owners}
    return [
        item
        for item in msgspec.json.decode(await session.request("GET", path), type=_List).items
        if (owner := controller_of(item.metadata)) and owner.uid in uids and not item.metadata.deletion_timestamp
    ]


def _pods_path(namespace: str) -> str:
    return f"{_path(type_names.POD, namespace)}?{urlencode({'fieldSelector': UNFINISHED_PODS.field})}"


def _path(kind: ObjectType, namespace: str, name: str = "") -> str:
    return Resource(_Object, kind.kind, kind.plural, kind.group, kind.version, namespaced=True).path(namespace, name)
