"""Tracks the versions of each workload and custom object across inputs, to tell the change from the cluster."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.inputs.harmless_kinds import is_harmless
from scheduler.simulate.workloads import LAST_APPLIED

if TYPE_CHECKING:
    from collections.abc import Iterator

_TEMPLATES: Final = ("template", "tasks")
_POD_COUNTS: Final = ("replicas", "currentNumberScheduled", "active", "running", "pending")
"""The status fields in which controllers count their pods."""


class Identity(NamedTuple):
    """The identity of an object across API versions. A missing namespace counts as "default"."""

    group: str
    kind: str
    namespace: str
    name: str


class History:
    """The latest document of each object, and the input that changed it. `sources` names all inputs."""

    def __init__(self) -> None:
        self.sources: set[str] = set()
        self._latest: dict[Identity, dict[str, Any]] = {}
        self._changed_by: dict[Identity, str] = {}
        self._origins: dict[Finding, str] = {}

    def add(self, source: str, value: dict[str, Any]) -> None:
        """Record a document from the input `source`."""
        if is_harmless(value["apiVersion"], value["kind"]):
            return
        self.sources.add(source)
        key = identity_of(value)
        old = self._latest.get(key)
        if old is not None and _restates(old, value):
            if _is_stored(value) and not _is_stored(old):
                self._changed_by.pop(key, None)  # the dump comes after the manifest
            return
        self._latest[key] = value
        if old is not None or not _is_stored(value):
            self._changed_by[key] = source

    def add_first(self, source: str, value: dict[str, Any]) -> None:
        """Record a document as the version that precedes the latest one."""
        key = identity_of(value)
        later, later_source = self._latest.pop(key, None), self._changed_by.pop(key, source)
        self.add(source, value)
        if later is not None:
            self.add(later_source, later)

    def __iter__(self) -> Iterator[tuple[Identity, dict[str, Any]]]:
        return iter(self._latest.items())

    def is_changed(self, key: Identity) -> bool:
        """Return whether the object is new, or differs from its first version."""
        return key in self._changed_by

    def not_simulated(self, key: Identity, message: str) -> Finding:
        """Return a finding on an object whose pods are missing from the result. It fails if the object is changed."""
        subject = f"{key.kind} {key.namespace}/{key.name}"
        finding = Finding(FindingKind.NOT_SIMULATED, subject, message, hides_pods=self.is_changed(key))
        if finding.hides_pods:
            self._origins[finding] = self._changed_by[key]
        return finding

    def failures_from(self, source: str) -> list[Finding]:
        """Return the failures of `not_simulated` on the objects that this input was the last to change."""
        return [finding for finding, origin in self._origins.items() if origin == source]

    def with_pods(self) -> set[tuple[str, str, str]]:
        """Return the kind, namespace and name of the stored, unchanged workloads whose status counts some pods."""
        return {
            key[1:]
            for key, value in self
            if not self.is_changed(key)
            and any(field in mapping_at(value, "spec") for field in _TEMPLATES)
            and any(mapping_at(value, "status").get(field) for field in _POD_COUNTS)
        }


def identity_of(value: dict[str, Any]) -> Identity:
    """Return the identity of a document that has an apiVersion and a kind."""
    metadata = mapping_at(value, "metadata")
    namespace, name = str(metadata.get("namespace") or "default"), str(metadata.get("name") or "")
    return Identity(value["apiVersion"].rpartition("/")[0], value["kind"], namespace, name)


def mapping_at(value: Any, *path: str) -> dict[str, Any]:
    """Return the mapping at a path of an unvalidated document, or an empty one."""
    for key in path:
        value = value.get(key) if isinstance(value, dict) else None
    return value if isinstance(value, dict) else {}


def content_of(value: dict[str, Any]) -> dict[str, Any]:
    """Return a document's `spec` and any other fields that its author wrote, without the metadata."""
    return {key: item for key, item in value.items() if key not in ("apiVersion", "kind", "metadata", "status")}


def _is_stored(value: dict[str, Any]) -> bool:
    return bool(mapping_at(value, "metadata").get("creationTimestamp"))


def _restates(old: dict[str, Any], new: dict[str, Any]) -> bool:
    """Return whether `new` equals `old`, or the manifest that kubectl last applied to it.

    A subset is not enough: without a schema, a field that was defaulted looks like one that `new` removes.
    """
    if not mapping_at(new, "metadata", "labels").items() <= mapping_at(old, "metadata", "labels").items():
        return False
    if content_of(new) == content_of(old):
        return True
    try:
        applied = json.loads(mapping_at(old, "metadata", "annotations").get(LAST_APPLIED, ""))
    except (TypeError, ValueError, RecursionError):
        return False
    return isinstance(applied, dict) and content_of(new) == content_of(applied)
