"""Decodes list pages and watch events, one object at a time.

An undecodable object is returned as `Unreadable` and does not affect the others.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Generic

import msgspec

from scheduler.api.decode import DecodeError, decode_as
from scheduler.api.unreadable import decode_partial
from scheduler.client.errors import StreamError, error_from_status
from scheduler.client.kinds import T

if TYPE_CHECKING:
    from scheduler.client.errors import ApiError
    from scheduler.client.kinds import Key, Resource

__all__ = ["Change", "GarbageError", "ObjectReader", "Page", "Unreadable"]

_INITIAL_EVENTS_END = "k8s.io/initial-events-end"
_DECODE_ERRORS = (msgspec.MsgspecError, RecursionError, UnicodeDecodeError)


_PREFIXES = {f'{{"type":"{kind}","object":'.encode(): kind for kind in ("ADDED", "MODIFIED", "DELETED")}
"""The prefixes of the API server's watch lines. The object lies between the prefix and the final brace."""
_MAX_PREFIX_BYTES = max(map(len, _PREFIXES))


class GarbageError(Exception):
    """A watch line is not a valid watch event."""


class _Envelope(msgspec.Struct):
    type: str
    object: msgspec.Raw


class _ListMeta(msgspec.Struct, rename="camel"):
    resource_version: str | None = ""
    continue_: str | None = msgspec.field(default="", name="continue")


class _List(msgspec.Struct):
    metadata: _ListMeta
    items: list[msgspec.Raw] | None = None


class _Meta(msgspec.Struct, rename="camel"):
    resource_version: str | None = ""
    annotations: dict[str, msgspec.Raw] | None = None


class _Named(msgspec.Struct):
    metadata: _Meta


@dataclass(frozen=True, slots=True)
class Unreadable:
    """An object that could not be decoded. Its key and version are empty if they are undecodable too."""

    key: Key
    resource_version: str
    problem: str
    partial: Any = field(default=None, compare=False)
    """The decodable fields (see `api.unreadable`), for the informer; None if the name is not among them."""

    def __str__(self) -> str:
        """Return the object's namespace and name, for messages."""
        return "/".join(part for part in self.key if part) or "(object without a readable name)"


@dataclass(frozen=True, slots=True)
class Page:
    """One page of a list: its resource version, continue token and raw items."""

    resource_version: str
    next_token: str
    items: list[msgspec.Raw]


class Change(msgspec.Struct, Generic[T], frozen=True):
    """One watch event.

    ``kind`` is ADDED, MODIFIED, DELETED, BOOKMARK or ERROR. ``object`` is the decoded object, an `Unreadable`, or None
    for bookmarks and errors; ``raw`` is its JSON. ``initial_end`` marks the bookmark that ends a streamed list.
    """

    kind: str
    resource_version: str = ""
    object: T | Unreadable | None = None
    raw: msgspec.Raw | None = None
    error: ApiError | None = None
    initial_end: bool = False


class ObjectReader(Generic[T]):
    """Reads lists and watch lines of one resource."""

    def __init__(self, resource: Resource[T]) -> None:
        self._type = resource.type
        self._envelopes = msgspec.json.Decoder(_Envelope)
        self._lists = msgspec.json.Decoder(_List)
        self._names = msgspec.json.Decoder(_Named)
        self._plural = resource.plural

    def page(self, body: bytes) -> Page:
        """Decode a list page, leaving its items raw. Raises StreamError if the body is not a list."""
        try:
            page = self._lists.decode(body)
        except _DECODE_ERRORS as exc:
            raise StreamError(f"the list of {self._plural} can't be read: {exc}") from exc
        return Page(page.metadata.resource_version or "", page.metadata.continue_ or "", page.items or [])

    def item(self, raw: msgspec.Raw) -> T | Unreadable:
        """Decode one object, or return an `Unreadable`."""
        try:
            return decode_as(self._type, raw)
        except DecodeError as exc:
            error = str(exc)
        partial = decode_partial(self._type, raw, error)
        if partial is None:
            return Unreadable(("", ""), "", error)
        meta = partial.metadata
        return Unreadable((meta.namespace, meta.name), meta.resource_version, error, partial)

    def change(self, line: bytes) -> Change[T]:
        """Decode one watch line. Raises GarbageError if it is not a watch event."""
        start = line.find(b":{", 8, _MAX_PREFIX_BYTES + 1) + 1
        kind = _PREFIXES.get(line[:start])
        if kind is not None and line.endswith(b"}"):
            raw = msgspec.Raw(line[start:-1])
            try:
                readable = decode_as(self._type, raw)
            except DecodeError:
                pass  # the general path below handles other line layouts and undecodable objects
            else:
                return Change(kind, readable.metadata.resource_version, readable, raw)
        try:
            event = self._envelopes.decode(line)
            if event.type == "BOOKMARK":
                meta = self._names.decode(event.object).metadata
                end = bytes((meta.annotations or {}).get(_INITIAL_EVENTS_END, b"")) == b'"true"'
                return Change("BOOKMARK", meta.resource_version or "", initial_end=end)
        except _DECODE_ERRORS as exc:
            raise GarbageError(f"{type(exc).__name__}: {exc}") from exc
        if event.type == "ERROR":
            return Change("ERROR", error=error_from_status(event.object))
        if event.type not in ("ADDED", "MODIFIED", "DELETED"):
            raise GarbageError(f"unknown type of watch event {event.type[:40]!r}")
        obj = self.item(event.object)
        version = obj.resource_version if isinstance(obj, Unreadable) else obj.metadata.resource_version
        return Change(event.type, version, obj, event.object)
