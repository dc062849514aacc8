"""Reads the few fields of a pod that writers need, from the API server instead of the cache."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from scheduler.client.errors import TransportError
from scheduler.client.kinds import PODS

if TYPE_CHECKING:
    from scheduler.client.transport.session import Session

__all__ = ["StoredPod", "read_pod"]


class _Metadata(msgspec.Struct, rename="camel"):
    uid: str | None = ""
    resource_version: str = ""
    annotations: dict[str, str] | None = None


class _Spec(msgspec.Struct, rename="camel"):
    node_name: str | None = ""


class StoredPod(msgspec.Struct):
    """A pod's identity, version, annotations and node."""

    metadata: _Metadata
    spec: _Spec = msgspec.field(default_factory=_Spec)


async def read_pod(session: Session, namespace: str, name: str, *, within: float) -> StoredPod:
    """Return the pod as it is stored now. Raises ApiError or TransportError."""
    body = await session.request("GET", PODS.path(namespace, name), within=within)
    try:
        return msgspec.json.decode(body, type=StoredPod)
    except (msgspec.MsgspecError, UnicodeDecodeError, RecursionError) as exc:
        raise TransportError(f"the response for pod {namespace}/{name} cannot be decoded: {exc}") from exc
