"""Reads and writes single objects of any kind, for plugins."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

from scheduler.client.errors import ApiError
from scheduler.client.kinds import RBAC_FIX, resource_for_kind

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable

    from scheduler.api.kinds import Kind
    from scheduler.client.kinds import Resource

Manifest = dict[str, Any]


class ObjectRequest(NamedTuple):
    """One HTTP request for an object. The body of a PATCH is a JSON merge patch."""

    method: str
    resource: Resource[Any]
    namespace: str
    name: str
    body: Manifest | None = None
    subresource: str = ""


async def _discard(request: ObjectRequest) -> Manifest:
    if request.method == "GET":
        raise ApiError(404, "NotFound", "there is no cluster")
    return request.body or {}


class ObjectWriter:
    """Sends requests through `send`; by default, writes are discarded.

    Objects are whole dicts, so an update loses no field. Methods raise ApiError for a rejection, NotLeadingError if
    this replica may not write, and TransportError if the outcome is unknown. Conflicts are not retried.
    """

    def __init__(self, send: Callable[[ObjectRequest], Awaitable[Manifest]] = _discard) -> None:
        self._send = send

    async def get(self, kind: Kind[Any], namespace: str, name: str) -> Manifest | None:
        """Read an object from the API server, bypassing the cache. Return None if it does not exist."""
        return await _unless_gone(self._request("GET", kind, (namespace, name)))

    async def create(self, kind: Kind[Any], manifest: Manifest) -> Manifest:
        """Create an object and return it. The manifest needs no apiVersion or kind."""
        return await self._request("POST", kind, _key(manifest), manifest)

    async def update(self, kind: Kind[Any], manifest: Manifest, *, status: bool = False) -> Manifest:
        """Replace an object, or its status subresource, if its resourceVersion is still current."""
        if not manifest.get("metadata", {}).get("resourceVersion"):
            raise ValueError(f"{kind}: an update needs metadata.resourceVersion")
        return await self._request("PUT", kind, _key(manifest), manifest, status=status)

    async def patch(
        self, kind: Kind[Any], namespace: str, name: str, patch: Manifest, *, status: bool = False
    ) -> Manifest:
        """Apply a JSON merge patch to an object or its status. A metadata.resourceVersion in it is a precondition."""
        return await self._request("PATCH", kind, (namespace, name), patch, status=status)

    async def delete(self, kind: Kind[Any], namespace: str, name: str, *, uid: str = "") -> bool:
        """Delete an object. Return False if it does not exist, or has another UID than the given one."""
        options = {"apiVersion": "v1", "kind": "DeleteOptions", "preconditions": {"uid": uid} if uid else {}}
        return await _unless_gone(self._request("DELETE", kind, (namespace, name), options)) is not None

    async def _request(
        self, method: str, kind: Kind[Any], key: tuple[str, str], body: Manifest | None = None, *, status: bool = False
    ) -> Manifest:
        names, (namespace, name) = resource_for_kind(kind), key
        if name in ("", ".", "..") and method != "POST":  # the request would address the whole collection
            raise ValueError(f"{kind}: invalid object name {name!r}")
        if bool(namespace) != names.namespaced:
            raise ValueError(f"{kind}: a namespace is {'required' if names.namespaced else 'not allowed'}")
        if method in ("POST", "PUT"):
            body = {"apiVersion": names.api_version, "kind": names.kind, **(body or {})}
        try:
            return await self._send(ObjectRequest(method, names, *key, body, "status" if status else ""))
        except ApiError as exc:
            if exc.status == 403 and " cannot " in str(exc):  # RBAC, as opposed to admission
                raise ApiError(403, exc.reason, f"{exc}: declare it in the plugin's `writes`, and {RBAC_FIX}") from exc
            raise


def _key(manifest: Manifest) -> tuple[str, str]:
    meta = manifest.get("metadata", {})
    return meta.get("namespace", ""), meta.get("name", "")


async def _unless_gone(request: Awaitable[Manifest]) -> Manifest | None:
    try:
        return await request
    except ApiError as exc:
        if exc.is_not_found or exc.is_replaced:
            return None
        raise
