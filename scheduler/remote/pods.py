"""Reads pods from the API server, with the caller's own credentials."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final
from urllib.parse import urlencode

import msgspec

from scheduler.api.decode import DecodeError, decode_as
from scheduler.api.objects import Pod
from scheduler.client.errors import ApiError
from scheduler.client.kinds import PODS, UNFINISHED_PODS
from scheduler.client.transport.session import Session
from scheduler.remote.custom_workloads import READ_ERRORS
from scheduler.remote.leader import ReachError

if TYPE_CHECKING:
    from scheduler.client.auth import Connection

_ERRORS: Final = (*READ_ERRORS, DecodeError)


class _List(msgspec.Struct):
    items: list[msgspec.Raw] = []


async def get_pod(connection: Connection, namespace: str, name: str) -> Pod | None:
    """Return a pod, or None if it does not exist. Raises ReachError."""
    try:
        async with Session(connection, qps=0) as session:
            return decode_as(Pod, await session.request("GET", PODS.path(namespace, name)))
    except _ERRORS as exc:
        if isinstance(exc, ApiError) and exc.is_not_found:
            return None
        raise ReachError(f"cannot get pod {namespace}/{name}: {exc}") from exc


async def list_pending(connection: Connection, namespace: str, selector: str) -> list[Pod]:
    """Return the pods that wait for a node and match a label selector. "" means all namespaces. Raises ReachError."""
    query = urlencode({"fieldSelector": f"spec.nodeName=,{UNFINISHED_PODS.field}", "labelSelector": selector})
    try:
        async with Session(connection, qps=0) as session:
            body = await session.request("GET", f"{PODS.path(namespace)}?{query}")
        pods = [decode_as(Pod, raw) for raw in msgspec.json.decode(body, type=_List).items]
    except _ERRORS as exc:
        scope = f"namespace {namespace}" if namespace else "all namespaces"
        raise ReachError(f"cannot list the pods of {scope}: {exc}") from exc
    return [pod for pod in pods if not pod.metadata.deletion_timestamp]
