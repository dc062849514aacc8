"""Declarations of the kinds that a plugin watches and writes."""

from __future__ import annotations

import copy
import re
from typing import TYPE_CHECKING, Any, Final, Generic, NamedTuple, TypeVar, cast, overload

import msgspec

from scheduler.api.decode import DecodeError, decode_as
from scheduler.api.meta import ObjectReference
from scheduler.api.resources import KINDS, RESOURCES, CustomObject, custom_type, resource_of

if TYPE_CHECKING:
    from scheduler.api.meta import Model

T = TypeVar("T")

_NAMES: Final = re.compile(r"([a-z0-9][a-z0-9.-]*/)?[a-z][a-z0-9-]* [A-Za-z][A-Za-z0-9-]* [a-z][a-z0-9-]*")
_VERBS: Final = ("get", "create", "update", "patch", "delete")


class Kind(Generic[T]):
    """A kind of API object, such as `Kind("example.com/v1", "Rack", "racks", namespaced=False)`.

    Objects are read as dicts, or as the msgspec struct `type`. Kinds in `api.resources` are always read as Berth's own
    structs. A profile schedules only while the kinds that it watches are synced, except for `optional` ones.
    """

    @overload
    def __init__(
        self: Kind[Any], api_version: str, kind: str, plural: str, *, namespaced: bool = True, optional: bool = False
    ) -> None: ...

    @overload
    def __init__(
        self,
        api_version: str,
        kind: str,
        plural: str,
        *,
        namespaced: bool = True,
        optional: bool = False,
        type: type[T],
    ) -> None: ...

    def __init__(
        self,
        api_version: str,
        kind: str,
        plural: str,
        *,
        namespaced: bool = True,
        optional: bool = False,
        type: Any = None,  # noqa: A002 (as in msgspec)
    ) -> None:
        if not _NAMES.fullmatch(f"{api_version} {kind} {plural}"):
            raise ValueError(
                f'invalid Kind{api_version, kind, plural}: expected names like ("example.com/v1", "Rack", "racks")'
            )
        own = KINDS.get((api_version, kind))
        if own is not None and type not in (None, own):
            raise ValueError(f"{kind} is always read as scheduler.api.objects.{kind}; omit `type`")
        self.custom = own is None
        self.optional = optional
        self.resource = resource_of(own or custom_type(api_version, kind, plural, namespaced=namespaced))
        self.key = self.resource.type.__name__
        """The kind's name in the object store: "Service", or "racks.v1.example.com" for a custom kind."""
        self._type: Any = own or type or dict
        self.only: tuple[str, str] | None = None
        """The namespace and name of the only object to watch, or None for all."""

    def __repr__(self) -> str:
        return f"Kind({self.key})"

    def __str__(self) -> str:
        return f"{self.resource.plural}.{self.resource.group}".rstrip(".")

    def named(self, namespace: str, name: str) -> Kind[T]:
        """Return an entry for `Plugin.watches` that needs only one object."""
        narrowed = copy.copy(self)
        narrowed.only = namespace, name
        return narrowed

    def allow(self, *verbs: str, subresource: str = "") -> Permission:
        """Return an entry for `Plugin.writes`."""
        if not verbs or not set(verbs) <= set(_VERBS):
            raise ValueError(f"{self}: invalid verbs {verbs}: expected some of {', '.join(_VERBS)}")
        return Permission(self.resource.group, f"{self.resource.plural}/{subresource}".rstrip("/"), verbs)

    def stored(self, manifest: dict[str, Any]) -> Model:
        """Convert a manifest to the form in which the object store holds it. Raises DecodeError."""
        return decode_as(self.resource.type, manifest)

    def read(self, stored: Any) -> T:
        """Convert a stored object to the declared type, once per version. Raises a DecodeError that names it."""
        if not isinstance(stored, CustomObject):
            return cast("T", stored)
        if self._type not in stored.views:
            try:
                stored.views[self._type] = decode_as(self._type, manifest_of(stored))
            except DecodeError as exc:
                name = f"{stored.metadata.namespace}/{stored.metadata.name}".lstrip("/")
                raise DecodeError(f"{self.resource.kind} {name} is invalid: {exc}") from exc
        return cast("T", stored.views[self._type])

    def reference(self, namespace: str, name: str, uid: str = "") -> ObjectReference:
        """Return a reference to an object, for events. `kubectl describe` shows only events with the object's UID."""
        names = self.resource
        return ObjectReference(api_version=names.api_version, kind=names.kind, namespace=namespace, name=name, uid=uid)


class Permission(NamedTuple):
    """The RBAC verbs needed on a resource or subresource."""

    group: str
    resource: str
    verbs: tuple[str, ...]


def built_in(*names: str, optional: bool = False) -> tuple[Kind[Any], ...]:
    """Return kinds from `api.resources` by name, such as "Service"."""
    known = {resource.kind: resource for resource in RESOURCES}
    return tuple(Kind(known[name].api_version, name, known[name].plural, optional=optional) for name in names)


def manifest_of(stored: Model) -> dict[str, Any]:
    """Return a stored object as a new dict, with its apiVersion and kind."""
    names = resource_of(type(stored))
    fields = msgspec.json.decode(stored.raw if isinstance(stored, CustomObject) else msgspec.json.encode(stored))
    if isinstance(stored, CustomObject):  # the in-memory cluster assigns these after decoding
        meta = msgspec.to_builtins(stored.metadata)
        assigned = ("namespace", "uid", "resourceVersion", "creationTimestamp")
        fields["metadata"].update({name: meta[name] for name in assigned if meta[name]})
    return {**fields, "apiVersion": names.api_version, "kind": names.kind}
