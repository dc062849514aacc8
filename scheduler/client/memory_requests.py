"""The effect of an `ObjectRequest` in the in-memory cluster."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from scheduler.api.decode import DecodeError, decode_as
from scheduler.api.kinds import manifest_of
from scheduler.client.errors import ApiError

if TYPE_CHECKING:
    from scheduler.client.objectwriter import Manifest, ObjectRequest

_INLINE_STATUS: Final = frozenset({("scheduling.volcano.sh", "podgroups")})
"""The resources whose status is an ordinary field. All others are assumed to have a status subresource."""


def apply_request(request: ObjectRequest, stored: Any, *, suffix: str) -> Any:
    """Return the object after a request: `stored` if it is unchanged, None if deleted. Raises ApiError.

    `suffix` completes a generateName.
    """
    subject, body = f'{request.resource.plural} "{request.name}"', request.body or {}
    inline = (request.resource.group, request.resource.plural) in _INLINE_STATUS
    if request.method == "POST":
        if stored is not None:
            raise ApiError(409, "AlreadyExists", f"{subject} already exists")
        prefix = body.get("metadata", {}).get("generateName")
        if not (request.name or prefix):
            raise ApiError(422, "Invalid", "metadata.name: name or generateName is required")
        new = _merge(body, {"metadata": {"name": request.name or prefix + suffix}})
        return _decode(request, new if inline else _with_status(new, {}))
    if stored is None or (inline and request.subresource):
        raise ApiError(404, "NotFound", f"{subject} not found")
    old = manifest_of(stored)
    expected = body.get("preconditions" if request.method == "DELETE" else "metadata") or {}
    for field, label in (("uid", "UID"), ("resourceVersion", "ResourceVersion")):
        if expected.get(field) and expected[field] != old["metadata"][field]:
            raise ApiError(
                409, "Conflict", f"{subject}: Precondition failed: {label} in precondition: {expected[field]}"
            )
    if request.method in ("GET", "DELETE"):
        return stored if request.method == "GET" else None
    new = _merge(old, body) if request.method == "PATCH" else body
    if request.subresource and request.resource.plural == "pods":  # Unlike other kinds, they accept annotations there.
        kept = {**old["metadata"], "annotations": new["metadata"].get("annotations", {})}
        new = _with_status({**old, "metadata": kept} if "annotations" in body.get("metadata", {}) else old, new)
    elif not inline:
        new = _with_status(old, new) if request.subresource else _with_status(new, old)
    return stored if new == old else _decode(request, new)


def _with_status(manifest: Manifest, source: Manifest) -> Manifest:
    rest = {key: value for key, value in manifest.items() if key != "status"}
    return {**rest, "status": source["status"]} if "status" in source else rest


def _merge(target: Any, patch: Any) -> Any:
    """Return the result of a JSON merge patch (RFC 7386)."""
    if not isinstance(patch, dict):
        return patch
    merged = dict(target) if isinstance(target, dict) else {}
    for key, value in patch.items():
        if value is None:
            merged.pop(key, None)
        else:
            merged[key] = _merge(merged.get(key), value)
    return merged


def _decode(request: ObjectRequest, manifest: Manifest) -> Any:
    try:
        item = decode_as(request.resource.type, manifest)
    except DecodeError as exc:
        raise ApiError(422, "Invalid", str(exc)) from exc
    if request.name and request.resource.key(item) != (request.namespace, request.name):
        raise ApiError(400, "BadRequest", "the name and namespace of an object cannot change")
    return item
