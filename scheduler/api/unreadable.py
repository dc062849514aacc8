"""Partial copies of objects that cannot be decoded, so that event handlers still learn that they exist."""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING, Any, Final, TypeVar

import msgspec
from msgspec.structs import fields, replace

from scheduler.api.decode import DecodeError, decode_as

if TYPE_CHECKING:
    from scheduler.api.meta import ObjectMeta

T = TypeVar("T")

_MARK: Final = "berth: unreadable"
"""The annotation that holds the error. The API server rejects this key, so no real object has it."""


def decode_partial(type_: type[T], raw: msgspec.Raw, error: str) -> T | None:
    """Return the decodable fields of an object, marked with `error`; None if its name is not among them."""
    try:
        item = _decodable_fields(type_, raw)
    except (DecodeError, TypeError):  # TypeError: a field without a default is missing
        return None
    if not item.metadata.name:
        return None
    marked: T = replace(item, metadata=replace(item.metadata, annotations={_MARK: error}))
    return marked


def require_complete(meta: ObjectMeta) -> None:
    """Raise the original DecodeError if the metadata belongs to a result of `decode_partial`."""
    if _MARK in meta.annotations:
        raise DecodeError(meta.annotations[_MARK])


def _decodable_fields(type_: Any, raw: msgspec.Raw) -> Any:
    parts = decode_as(dict[str, msgspec.Raw], raw)
    values = {}
    for field in fields(type_):
        if field.encode_name in parts:
            decode = _decodable_fields if isinstance(field.default, msgspec.Struct) else decode_as
            with suppress(DecodeError):
                values[field.name] = decode(field.type, parts[field.encode_name])
    return type_(**values)
