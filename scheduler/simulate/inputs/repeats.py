"""Recognizes an object that one input has twice, as must-gather has each pod in a list and in its own file."""

from __future__ import annotations

import json
from hashlib import blake2b
from typing import TYPE_CHECKING, Any

from scheduler.simulate.inputs.history import content_of, identity_of, mapping_at

if TYPE_CHECKING:
    from scheduler.api.meta import Model


class Repeats:
    """The objects of one input that have a UID.

    A copy must have the same labels and spec, since it could be an edited one. That is not required while
    `in_dump` is set, because a tool collects its copies at different times.
    """

    def __init__(self) -> None:
        self.in_dump = False
        self._seen: dict[tuple[object, ...], object] = {}

    def has_object(self, item: Model) -> bool:
        """Return whether a decoded object is a copy of an earlier one, and remember it otherwise."""
        metadata: Any = item.metadata  # type: ignore[attr-defined]  # every kind has it, but Model does not declare it
        key = (type(item), metadata.namespace, metadata.name, metadata.uid)
        return bool(metadata.uid) and self._has(key, (metadata.labels, getattr(item, "spec", item)))

    def has_document(self, value: dict[str, Any]) -> bool:
        """Return whether a document is a copy of an earlier one, and remember it otherwise."""
        if not (uid := mapping_at(value, "metadata").get("uid")):
            return False
        text = json.dumps([mapping_at(value, "metadata", "labels"), content_of(value)], sort_keys=True)
        return self._has((*identity_of(value), str(uid)), blake2b(text.encode(), digest_size=16).digest())

    def _has(self, key: tuple[object, ...], content: object) -> bool:
        if key in self._seen:
            return self.in_dump or self._seen[key] == content
        self._seen[key] = content
        return False
