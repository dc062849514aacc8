"""A document of a described kind, or of a kind that one refers to."""

from __future__ import annotations

from typing import Any, Final

import msgspec

from scheduler.api.decode import DecodeError, decode_as
from scheduler.api.objects import ObjectMeta, OwnerReference
from scheduler.api.owners import controller_of
from scheduler.assembly.errors import ManifestError
from scheduler.simulate.kinds.merging import applied
from scheduler.simulate.workloads import LAST_APPLIED

DocumentKey = tuple[str, str, str, str]
"""API group, kind, namespace and name."""

SAVED_REVISIONS: Final = "snapshot.berth.dev/template-revisions"


class _Envelope(msgspec.Struct):
    metadata: ObjectMeta = ObjectMeta()
    spec: dict[str, Any] | None = None


class Document(msgspec.Struct, frozen=True):
    """A parsed object and where it was read. `dumped` is its value in the cluster, or None if it is new."""

    place: str
    value: dict[str, Any]
    metadata: ObjectMeta
    dumped: dict[str, Any] | None = None

    @classmethod
    def read(cls, place: str, value: dict[str, Any], *, namespaced: bool = True) -> Document:
        """Check a parsed object's metadata, and default its namespace. Raises ManifestError."""
        try:
            metadata = decode_as(_Envelope, value).metadata
            if not metadata.name:
                raise DecodeError("missing; an object needs a name", "metadata.name")
        except DecodeError as exc:
            raise ManifestError(f"{place}: {value['kind']}: {exc}") from exc
        namespace = (metadata.namespace or "default") if namespaced else ""
        value = value | {"metadata": value["metadata"] | {"namespace": namespace}}
        metadata = msgspec.structs.replace(metadata, namespace=namespace)
        return cls(place, value, metadata, value if metadata.creation_timestamp else None)

    @property
    def key(self) -> DocumentKey:
        """API group, kind, namespace and name."""
        return document_key(self.value)

    @property
    def stored(self) -> bool:
        """Whether an API server has stored it with this spec."""
        return self.dumped is not None and self.dumped.get("spec") == self.value.get("spec")

    @property
    def saved_revisions(self) -> list[str]:
        """If the dump is from a snapshot, which trims pod templates: the hashes of the whole ones."""
        annotations = (self.dumped["metadata"].get("annotations") if self.dumped else None) or {}
        return annotations[SAVED_REVISIONS].split(",") if annotations.get(SAVED_REVISIONS) else []

    @property
    def reference(self) -> OwnerReference:
        """The owner reference of the objects that it controls."""
        meta, kind = self.metadata, self.value["kind"]
        uid = meta.uid or f"{kind}/{meta.namespace}/{meta.name}"
        return OwnerReference(api_version=self.value["apiVersion"], kind=kind, name=meta.name, uid=uid, controller=True)

    @property
    def controller(self) -> DocumentKey | None:
        """The key of its controller, or None."""
        if (owner := controller_of(self.metadata)) is None:
            return None
        return owner.api_version.rpartition("/")[0], owner.kind, self.metadata.namespace, owner.name

    def with_value(self, value: dict[str, Any]) -> Document:
        """Return the document after a change to `value`."""
        return msgspec.structs.replace(Document.read(self.place, value), dumped=self.dumped)

    def applied_over(self, old: Document | None) -> Document:
        """Return the result of applying this manifest over an earlier document. A dump replaces it instead."""
        if old is None or old.dumped is None or self.dumped is not None:
            return self
        try:
            last = msgspec.json.decode(old.metadata.annotations.get(LAST_APPLIED, "{}"))
        except msgspec.DecodeError:
            last = {}  # The API server does not validate the annotation.
        identity = {key: value for key, value in self.value["metadata"].items() if value is not None}
        manifest = {key: value for key, value in self.value.items() if key != "status"} | {"metadata": identity}
        value = applied(old.dumped, manifest, last) | {"status": old.dumped.get("status")}
        value["metadata"] = value["metadata"] | {"creationTimestamp": old.metadata.creation_timestamp}
        return Document(self.place, value, decode_as(ObjectMeta, value["metadata"]), old.dumped)


def document_key(value: dict[str, Any]) -> DocumentKey:
    """Return the key of an object whose metadata has a name and a namespace."""
    metadata = value["metadata"]
    return value["apiVersion"].rpartition("/")[0], value["kind"], metadata["namespace"], metadata["name"]
