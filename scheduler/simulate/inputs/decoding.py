"""Decodes parsed documents into objects, with errors that name the place and the field."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import msgspec

from scheduler.api.decode import DecodeError, decode_as
from scheduler.api.defaults import apply_defaults, default_in_place
from scheduler.api.stored import decode_stored
from scheduler.assembly.errors import ManifestError
from scheduler.simulate.inputs.decode_errors import explained
from scheduler.simulate.inputs.device_checks import check_device_object
from scheduler.simulate.inputs.device_versions import to_v1, with_written_paths
from scheduler.simulate.inputs.history import mapping_at
from scheduler.simulate.workloads import workload_of

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.api.kinds import Kind
    from scheduler.api.meta import Model
    from scheduler.simulate.workloads import Workload


def decode_declared(place: str, value: dict[str, Any], kinds: Sequence[Kind[Any]]) -> Model | None:
    """Decode and validate a document if its group and kind are declared. Raises ManifestError."""
    group, _, version = value["apiVersion"].rpartition("/")
    metadata = mapping_at(value, "metadata")
    key = metadata.get("namespace") or "default", metadata.get("name")
    versions = {
        kind.resource.version: kind
        for kind in kinds
        if (kind.resource.group, kind.resource.kind) == (group, value["kind"]) and kind.only in (None, key)
    }
    if not versions:
        return None
    if version not in versions:
        raise ManifestError(f"{place}: {value['kind']} has version {version}, but plugins read {', '.join(versions)}")
    resource = versions[version].resource
    decode_document(place, value, resource.type, own=False)
    namespace = (value["metadata"].get("namespace") or "default") if resource.namespaced else ""
    item = versions[version].stored({**value, "metadata": {**value["metadata"], "namespace": namespace}})
    try:
        versions[version].read(item)
    except DecodeError as exc:
        raise ManifestError(f"{place}: {exc}") from exc
    return item


def decode_workload(place: str, value: dict[str, Any]) -> Workload | None:
    """Decode a workload, or return None if it has no template. Raises ManifestError."""
    metadata = value.get("metadata")
    name = metadata.get("name") if isinstance(metadata, dict) else None
    try:
        return workload_of(value, place)
    except DecodeError as exc:
        named = f"{value['kind']} {name}" if name else value["kind"]
        raise ManifestError(f"{place}: {named}: {explained(exc, value)}") from exc


def decode_document(place: str, value: dict[str, Any], type_: type[Model], *, own: bool) -> Model:
    """Decode an object of a known type, with the API server's conversion and defaults.

    `own` permits modifying `value`. Raises ManifestError, which names the field.
    """
    metadata = value.get("metadata")
    name = metadata.get("name") if isinstance(metadata, dict) else None
    converted = None
    try:
        if name is None or name == "":
            raise DecodeError("missing; an object needs a name", "metadata.name")
        converted = to_v1(value)
        item = _decoded(type_, converted, own=own)
        check_device_object(item)
    except DecodeError as exc:
        named = f"{value['kind']} {name}" if name else value["kind"]
        problem = explained(exc, value) if converted is None else with_written_paths(explained(exc, converted), value)
        raise ManifestError(f"{place}: {named}: {problem}") from exc
    return item


def _decoded(type_: type[Model], value: dict[str, Any], *, own: bool) -> Model:
    if own:
        return decode_as(type_, default_in_place(value))
    try:
        found = decode_stored(type_, msgspec.json.encode(value))
    except (TypeError, ValueError, RecursionError):
        found = None
    return found if found is not None else decode_as(type_, apply_defaults(value))
