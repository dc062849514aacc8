"""Reduces an object of a described kind to the fields that its description reads, optionally anonymized.

A field that is copied into a pod template is trimmed as that part of a pod, whatever the kind calls it. So a list of
sidecars loses its commands, and a field that only becomes a command is not saved at all.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Final

import msgspec

from scheduler.api.decode import DecodeError, decode_as
from scheduler.api.objects import ObjectMeta
from scheduler.api.resources import KINDS
from scheduler.simulate.kinds.fields import ANY, COMPUTED, FLATTENED, MAP_KEY, NUMERIC, OBJECT, TESTED, WORKLOAD
from scheduler.simulate.snapshot.custom import without_secrets
from scheduler.simulate.workloads import REPLICA_SET, Workload

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from scheduler.simulate.kinds.fields import Path, Sink

OMITTED: Final = "omitted"
"""Stands for a value of which only the presence is read."""
_IDENTITY: Final = ("name", "namespace", "uid", "creationTimestamp", "deletionTimestamp", "ownerReferences")
_EMPTY_WORKLOAD: Final = dict.fromkeys(("namespace", "name", "uid", "place"), "") | {
    "kind": REPLICA_SET,
    "replicas": 0,
    "template": {},
}
_POD_SPEC: Final = (WORKLOAD, "template", "spec")
_COMPUTED_KEY: Final = "cpu"
"""Stands for a map key that an expression gives."""


@dataclass
class FieldTree:
    """The uses of a field, and the fields below it that are read."""

    sinks: set[Sink] = field(default_factory=set)
    children: dict[str, FieldTree] = field(default_factory=dict)

    def add(self, paths: Mapping[Path, set[Sink]]) -> None:
        """Add the result of `field_sinks` for one variable."""
        for path, sinks in paths.items():
            node = self
            for key in path:
                node = node.children.setdefault(key, FieldTree())
            node.sinks |= sinks


def _merged(*trees: FieldTree | None) -> FieldTree | None:
    found = [tree for tree in trees if tree is not None]
    if len(found) < 2:
        return next(iter(found), None)
    keys = dict.fromkeys(key for tree in found for key in tree.children)
    children = {key: child for key in keys if (child := _merged(*(tree.children.get(key) for tree in found)))}
    return FieldTree(set().union(*(tree.sinks for tree in found)), children)


class Selector:
    """Selects fields.

    `trim` returns the JSON value of a struct, given the kind that it belongs to. `rename` returns what to write for a
    string of unknown type, given whether it is parsed as a number. `object_types` has the structs of the custom kinds
    that descriptions can create, by apiVersion and kind.
    """

    def __init__(
        self,
        trim: Callable[[Any, str], dict[str, Any]],
        rename: Callable[[str, bool], str] = lambda text, _numeric: text,
        object_types: Mapping[tuple[str, str], type] | None = None,
    ) -> None:
        self._trim, self._rename = trim, rename
        self._types: dict[tuple[str, ...], type] = {**KINDS, **(object_types or {})}  # type: ignore[dict-item]

    def document(self, value: dict[str, Any], tree: FieldTree) -> dict[str, Any]:
        """Return an object's identity and the fields in `tree`. Its metadata must be valid."""
        selected: dict[str, Any] = self._select(value, tree, None)
        identity = decode_as(ObjectMeta, {key: value["metadata"].get(key) for key in _IDENTITY})
        metadata = selected.get("metadata", {}) | as_json(self._trim(identity, value["kind"]))
        return {"apiVersion": value["apiVersion"], "kind": value["kind"]} | selected | {"metadata": metadata}

    def _select(self, value: Any, tree: FieldTree, kept: Any) -> Any:
        """Return what to save of a value, or None. `kept` is what a field above it has saved of it already."""
        if (inner := tree.children.get(FLATTENED)) is not None:
            rest = FieldTree(tree.sinks, {key: each for key, each in tree.children.items() if key != FLATTENED})
            tree = _merged(rest, FieldTree(children={ANY: inner}) if isinstance(value, list) else inner) or rest
        if not isinstance(value, dict | list):
            return self._scalar(value, tree.sinks, kept)
        if COMPUTED in tree.sinks:
            kept = self._untyped(value)
        elif kept is None:
            kept = self._copied(value, tree.sinks)
        if isinstance(value, list):
            return self._list(value, tree, kept)
        result = self._map(value, tree, kept)
        return {OMITTED: OMITTED} if value and not result and TESTED in tree.sinks else result

    def _scalar(self, value: Any, sinks: set[Sink], kept: Any) -> Any:
        if not value or value is True:
            return value
        if sinks & {COMPUTED, NUMERIC}:
            return self._rename(value, NUMERIC in sinks) if isinstance(value, str) else value
        if kept is None and (kept := self._copied(value, sinks)) is None and not isinstance(value, str):
            kept = value if self._copied(str(value), sinks) else None  # a number that becomes a label
        if kept is None:
            return OMITTED if TESTED in sinks else None
        return kept if isinstance(value, str) else value

    def _list(self, items: list[Any], tree: FieldTree, kept: Any) -> Any:
        child = tree.children.get(ANY)
        if child is None:
            return [OMITTED] * len(items) if kept is None and TESTED in tree.sinks else kept
        earlier = kept if isinstance(kept, list) and len(kept) == len(items) else [None] * len(items)
        return [self._select(item, child, each) for item, each in zip(items, earlier, strict=True)]

    def _map(self, value: dict[str, Any], tree: FieldTree, kept: Any) -> dict[str, Any]:
        result = dict(kept) if isinstance(kept, dict) else {}
        for key, item in value.items():
            if (subtree := _merged(tree.children.get(key), tree.children.get(ANY))) is not None:
                name = key if key in tree.children else self._rename(str(key), False)
                if (selected := self._select(item, subtree, result.get(name))) is not None:
                    result[name] = selected
        prefixes = (name.removesuffix(ANY) for name in tree.children if name != ANY and name.endswith(ANY))
        for prefix in sorted(prefixes, reverse=True):  # a prefix comes after the longer ones that it covers
            part = {key[len(prefix) :]: item for key, item in value.items() if str(key).startswith(prefix)}
            child = tree.children[prefix + ANY]
            if child.children or child.sinks != {TESTED}:
                result = {prefix + key: item for key, item in self._select(part, child, None).items()} | result
            else:  # The keys may be counted.
                missing = len(part) - sum(key.startswith(prefix) for key in result)
                result |= {f"{prefix}{OMITTED}-{index}": OMITTED for index in range(missing)}
        return result

    def _copied(self, value: Any, sinks: set[Sink]) -> Any:
        """Return a value as the first of its destinations keeps it, or None if none does."""
        results = (self._typed(value, sink) for sink in sorted(sinks) if sink[0] in (WORKLOAD, OBJECT))
        return next((result for result in results if result is not None), None)

    def _typed(self, value: Any, sink: Sink) -> Any:
        """Put a value at its destination in an otherwise empty object, trim that, and take the value out again."""
        type_, path, base = Workload, sink[1:], _EMPTY_WORKLOAD
        if sink[0] == OBJECT:
            if sink[1:3] not in self._types:
                return self._untyped(value)
            type_, path, base = self._types[sink[1:3]], sink[3:], {}  # type: ignore[assignment]
        is_key = path[-1] == MAP_KEY
        if is_key:
            path, value = path[:-1], {str(value): "1"}
        for key in reversed(path):
            value = [value] if key == ANY else {_COMPUTED_KEY if "${" in key else key: value}
        try:
            result = as_json(self._trim(decode_as(type_, base | value), REPLICA_SET)).get(path[0])
        except DecodeError:
            return None
        for key in path[1:]:
            if not isinstance(result, dict | list) or not result:
                return None
            # A map's only key may have been renamed.
            result = result[0] if isinstance(result, list) else result.get(key, next(iter(result.values())))
        return next(iter(result or ()), None) if is_key else result

    def _untyped(self, value: Any) -> Any:
        """Return all of a value but what custom objects and pods do not save."""
        if isinstance(value, list):
            return list(map(self._untyped, value))
        if not isinstance(value, dict):
            return self._rename(value, False) if isinstance(value, str) else value
        if isinstance(value.get("containers"), list):
            return self._typed(value, _POD_SPEC)
        return {self._rename(str(key), False): self._untyped(item) for key, item in without_secrets(value).items()}


def as_json(value: Any) -> Any:
    """Return a value as it is after saving and loading: with lists for tuples, and nothing shared."""
    return msgspec.json.decode(msgspec.json.encode(value))
