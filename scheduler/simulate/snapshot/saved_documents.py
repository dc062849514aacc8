"""The form of a described object in a snapshot: its selected fields, and what is needed to apply a manifest over it."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import msgspec
from msgspec.structs import replace

from scheduler.api.decode import DecodeError, decode_as
from scheduler.assembly.errors import ManifestError
from scheduler.simulate.kinds.documents import SAVED_REVISIONS, Document
from scheduler.simulate.workloads import LAST_APPLIED

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.simulate.snapshot.trial import Trial

STATE: Final = "berthSnapshot"
"""The top-level field that marks a described object, and holds its `State`."""


class State(msgspec.Struct, frozen=True, rename="camel", omit_defaults=True):
    """The state of a described object that a snapshot saves beside its fields."""

    is_update: bool = False
    """Whether it is a manifest that applies over the preceding entry, its dump."""
    revisions: tuple[str, ...] = ()
    """The hashes of the whole pod templates that are not a change."""
    applied_fields: dict[str, Any] = {}
    """The saved keys that kubectl last applied, without values. A manifest that omits one removes it."""


def entries_of(
    document: Document, select: Callable[[dict[str, Any]], dict[str, Any]], trial: Trial | None = None
) -> list[dict[str, Any]]:
    """Return the entries for an object: its dump, its manifest, or both. Without `trial`, they have no hashes."""
    entries = []
    if document.dumped is not None:
        saved = select(document.dumped)
        dump = replace(document.with_value(document.dumped), dumped=document.dumped)
        last = _last_applied(dump)
        state = State(applied_fields=_shared_keys(last, saved) or {})
        if trial is not None:
            state = replace(state, revisions=_revisions(dump, _entry(saved, state), last, trial))
        entries.append(_entry(saved, state))
    if document.value != document.dumped:
        manifest = select(document.value)
        manifest["metadata"].pop("creationTimestamp", None)
        entries.append(_entry(manifest, State(is_update=bool(entries))))
    return entries


def restored(entry: dict[str, Any]) -> tuple[dict[str, Any], bool]:
    """Return an entry's document, and whether it applies over the preceding one. Raises DecodeError."""
    state = decode_as(_Entry, entry).berth_snapshot
    value = {key: item for key, item in entry.items() if key != STATE}
    added = {SAVED_REVISIONS: ",".join(state.revisions)} if state.revisions else {}
    if state.applied_fields:
        added[LAST_APPLIED] = msgspec.json.encode(state.applied_fields).decode()
    if added:
        metadata = value.get("metadata") or {}
        value["metadata"] = metadata | {"annotations": (metadata.get("annotations") or {}) | added}
    return value, state.is_update


class _Metadata(msgspec.Struct):
    annotations: dict[str, Any] | None = None


class _Entry(msgspec.Struct, rename="camel"):
    berth_snapshot: State
    metadata: _Metadata | None = None


def _entry(value: dict[str, Any], state: State) -> dict[str, Any]:
    return value | {STATE: msgspec.to_builtins(state)}


def _last_applied(dump: Document) -> dict[str, Any]:
    try:
        return decode_as(dict[str, Any], dump.metadata.annotations.get(LAST_APPLIED, "{}").encode())
    except DecodeError:
        return {}  # The API server does not validate the annotation.


def _shared_keys(last: Any, saved: Any) -> dict[str, Any] | None:
    if not (isinstance(last, dict) and isinstance(saved, dict)):
        return None
    return {key: _shared_keys(item, saved[key]) for key, item in last.items() if key in saved}


def _revisions(dump: Document, entry: dict[str, Any], last: dict[str, Any], trial: Trial) -> tuple[str, ...]:
    """Return the hashes of the dump's templates, and of those that the last applied manifest gives over the entry."""
    if dump.saved_revisions:  # The dump is from a snapshot itself.
        return tuple(dump.saved_revisions)
    revisions = trial.revisions(dump)
    if isinstance(last.get("spec"), dict):
        identity = {"name": dump.metadata.name, "namespace": dump.metadata.namespace}
        metadata = last["metadata"] if isinstance(last.get("metadata"), dict) else {}
        value = {key: dump.value[key] for key in ("apiVersion", "kind")} | {"spec": last["spec"]}
        try:
            manifest = Document.read("", value | {"metadata": metadata | identity | {"creationTimestamp": None}})
            saved = Document.read("", restored(entry)[0])
        except ManifestError:
            return tuple(sorted(revisions))
        again = trial.expand(manifest.applied_over(dump))
        if again is not None and not any(each.changed for each in again.workloads):
            revisions |= trial.revisions(manifest.applied_over(saved))
    return tuple(sorted(revisions))
