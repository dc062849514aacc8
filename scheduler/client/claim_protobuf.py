"""Applies a merge patch to a ResourceClaim in protobuf form, which keeps a driver's parameters byte for byte.

The API server stores opaque parameters as the client sent them, and checks their immutability by comparing bytes. Any
JSON write reformats them, so it is rejected if they have spaces or an unescaped "<", as those from Python clients do.

Field numbers: k8s.io/api/resource/v1/generated.proto and k8s.io/apimachinery/pkg/runtime/generated.proto.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping, Sequence

    from scheduler.client.errors import ApiError

PROTOBUF: Final = "application/vnd.kubernetes.protobuf"
_MAGIC: Final = b"k8s\x00"
_OBJECT: Final = 2
_VARINT, _DELIMITED = 0, 2
_PATHS: Final = {
    ("metadata", "uid"): (1, 5),
    ("metadata", "resourceVersion"): (1, 6),
    ("metadata", "finalizers"): (1, 14),
    ("status", "allocation"): (3, 1),
    ("status", "reservedFor"): (3, 2),
    ("status", "devices"): (3, 4),
}
_REMOVE_ONLY: Final = frozenset({"allocation", "devices"})
_CONSUMER: Final = {"apiGroup": 1, "resource": 3, "name": 4, "uid": 5}


def can_help(patch: Mapping[str, Any], rejection: ApiError) -> bool:
    """Return whether a patch was rejected for changing an immutable field, and `patched` supports all its fields."""
    if rejection.status != 422 or not any(text in rejection.message for text in ("immutable", "cannot be modified")):
        return False
    return all(
        isinstance(fields, dict)
        and all((part, name) in _PATHS and (name not in _REMOVE_ONLY or fields[name] is None) for name in fields)
        for part, fields in patch.items()
    )


def patched(stored: bytes, patch: Mapping[str, Any]) -> bytes:
    """Return the body of the update that has the effect of a patch. Raises ValueError if `stored` is malformed."""
    if not stored.startswith(_MAGIC):
        raise ValueError("the response is not in protobuf format")
    message = stored.removeprefix(_MAGIC)
    for part, fields in patch.items():
        for name, value in fields.items():
            values = [value] if isinstance(value, str) else value or ()
            message = _replace(message, (_OBJECT, *_PATHS[part, name]), [_encode(each) for each in values])
    return _MAGIC + message


def _encode(value: str | Mapping[str, str]) -> bytes:
    if isinstance(value, str):
        return value.encode()
    return b"".join(_field(number, value.get(name, "").encode()) for name, number in _CONSUMER.items())


def _replace(message: bytes, path: Sequence[int], values: Sequence[bytes]) -> bytes:
    """Return a message in which the field at a path of field numbers has these values."""
    fields = list(_fields(message))
    if len(path) > 1:
        values = [_replace(b"".join(value for number, value, _ in fields if number == path[0]), path[1:], values)]
    others = (encoded for number, _, encoded in fields if number != path[0])
    return b"".join((*others, *(_field(path[0], value) for value in values)))


def _fields(message: bytes) -> Iterator[tuple[int, bytes, bytes]]:
    """Yield the number, the content and the whole encoding of each field."""
    start = 0
    while start < len(message):
        tag, position = _read_varint(message, start)
        length, position = _read_varint(message, position)
        end = position + length if tag & 7 == _DELIMITED else position
        if tag & 7 not in (_VARINT, _DELIMITED) or end > len(message):
            raise ValueError(f"protobuf field {tag >> 3} is truncated or has an unexpected type")
        yield tag >> 3, message[position:end], message[start:end]
        start = end


def _read_varint(message: bytes, start: int) -> tuple[int, int]:
    value = 0
    for index, byte in enumerate(message[start : start + 10]):
        value |= (byte & 0x7F) << 7 * index
        if byte < 0x80:
            return value, start + index + 1
    raise ValueError("a protobuf integer is truncated")


def _field(number: int, content: bytes) -> bytes:
    return _varint(number << 3 | _DELIMITED) + _varint(len(content)) + content


def _varint(value: int) -> bytes:
    return bytes([value]) if value < 0x80 else bytes([value & 0x7F | 0x80]) + _varint(value >> 7)
