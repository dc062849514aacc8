"""Converts the older versions of resource.k8s.io that Kubernetes v1.37.2 can serve to v1.

Only v1beta1 has other fields: it keeps a device's fields below `basic`, and a request's fields beside its name.
Source: pkg/apis/resource/v1beta1/conversion.go and pkg/registry/resource/rest/storage_resource.go.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any, Final

from scheduler.api.decode import DecodeError
from scheduler.api.resources import KINDS
from scheduler.simulate.inputs.history import mapping_at

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.api.meta import Model

_GROUP: Final = "resource.k8s.io"
_V1: Final = f"{_GROUP}/v1"
_V1BETA1: Final = f"{_GROUP}/v1beta1"
OLDER_VERSIONS: Final = {
    **dict.fromkeys(("DeviceClass", "ResourceSlice", "ResourceClaim", "ResourceClaimTemplate"), ("v1beta2", "v1beta1")),
    "DeviceTaintRule": ("v1beta2", "v1alpha3"),
}
"""The versions that are converted, by kind and newest first."""

_REQUEST_FIELDS: Final = ("name", "firstAvailable")
_EXACT_FIELDS: Final = ("selectors", "adminAccess", "tolerations", "capacity", "derivedAttributes")
_EXACT_SCALARS: Final = ("deviceClassName", "allocationMode", "count")
_REMOVED_FROM_RULES: Final = ("deviceClassName", "selectors")
_IN_DEVICE: Final = re.compile(r"(\bspec\.devices\[\d+\]\.)(?!name\b)")
_IN_REQUEST: Final = re.compile(r"(\.requests\[\d+\])\.exactly")


def is_older_version(value: dict[str, Any]) -> bool:
    """Return whether a document is a device object in one of `OLDER_VERSIONS`."""
    group, _, version = value["apiVersion"].partition("/")
    return group == _GROUP and version in OLDER_VERSIONS.get(value["kind"], ())


def why_not_convertible(value: dict[str, Any]) -> str:
    """Return why v1 cannot express a document of an older version, or "". Without its field, a rule taints more."""
    if value["kind"] == "DeviceTaintRule" and is_older_version(value):
        for field in _REMOVED_FROM_RULES:
            if mapping_at(value, "spec", "deviceSelector").get(field):
                return f"{_V1} has no equivalent of spec.deviceSelector.{field}"
    return ""


def to_v1(value: dict[str, Any]) -> dict[str, Any]:
    """Return a device object of an older version in v1, and any other document as it is. Raises DecodeError.

    The argument is not modified. Values of a wrong type are passed on, for the decoder to report.
    """
    if not is_older_version(value):
        return value
    converted = value | {"apiVersion": _V1}
    if value["apiVersion"] != _V1BETA1 or value["kind"] not in _CHANGED_LISTS:
        return converted
    path, convert = _CHANGED_LISTS[value["kind"]]
    *parents, last = path.split(".")
    if not isinstance(items := mapping_at(value, *parents).get(last), list):
        return converted
    parent = converted
    for key in parents:
        parent[key] = dict(parent[key])
        parent = parent[key]
    parent[last] = [convert(each, f"{path}[{at}]") if isinstance(each, dict) else each for at, each in enumerate(items)]
    return converted


def type_of(value: dict[str, Any]) -> type[Model] | None:
    """Return the built-in type that a document decodes to, once it is converted."""
    is_converted = is_older_version(value) and not why_not_convertible(value)
    return KINDS.get((_V1 if is_converted else value["apiVersion"], value["kind"]))


def with_written_paths(message: str, value: dict[str, Any]) -> str:
    """Return a message about `to_v1(value)` with the paths that the fields have in `value`."""
    if value["apiVersion"] != _V1BETA1:
        return message
    return _IN_REQUEST.sub(r"\1", _IN_DEVICE.sub(r"\1basic.", message))


def _device(device: dict[str, Any], path: str) -> dict[str, Any]:
    for key in device:
        if key not in ("name", "basic"):
            raise DecodeError("a device of v1beta1 has only name and basic; its fields go below basic", f"{path}.{key}")
    basic = device.get("basic")
    if not isinstance(basic, dict | None):
        raise DecodeError("must be an object", f"{path}.basic")
    return {**(basic or {}), "name": device.get("name")}


def _request(request: dict[str, Any], path: str) -> dict[str, Any]:
    if "exactly" in request:
        raise DecodeError("v1beta1 has no such field; its fields go beside the request's name", f"{path}.exactly")
    is_exact = any(map(request.get, _EXACT_SCALARS)) or any(request.get(key) is not None for key in _EXACT_FIELDS)
    if is_exact == bool(request.get("firstAvailable")):
        raise DecodeError("set either deviceClassName, with count and selectors beside it, or firstAvailable", path)
    if not is_exact:
        return {key: item for key, item in request.items() if key not in (*_EXACT_SCALARS, *_EXACT_FIELDS)}
    exactly = {key: item for key, item in request.items() if key not in _REQUEST_FIELDS}
    return {"name": request.get("name"), "exactly": exactly}


_CHANGED_LISTS: Final[dict[str, tuple[str, Callable[[dict[str, Any], str], dict[str, Any]]]]] = {
    "ResourceSlice": ("spec.devices", _device),
    "ResourceClaim": ("spec.devices.requests", _request),
    "ResourceClaimTemplate": ("spec.spec.devices.requests", _request),
}
