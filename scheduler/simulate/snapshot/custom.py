"""Selects the objects of plugin-declared kinds for a snapshot."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from scheduler.api.kinds import manifest_of
from scheduler.simulate.snapshot.annotation_filter import is_manifest_copy

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.api.resources import CustomObject

_CONTAINER_LISTS: Final = frozenset({"containers", "initContainers", "ephemeralContainers"})
_CONTAINER_SECRETS: Final = frozenset(
    {"env", "envFrom", "command", "args", "lifecycle", "livenessProbe", "readinessProbe", "startupProbe"}
)


class CustomPart(NamedTuple):
    """The manifests to write, their counts by kind, and the notes on omitted kinds."""

    manifests: list[dict[str, Any]]
    counts: Counter[str]
    left_out: dict[str, str]


def select_custom(objects: Iterable[CustomObject], *, anonymize: bool) -> CustomPart:
    """Select all but Secrets. With `anonymize`, select none: any field or group name may identify the cluster."""
    part = CustomPart([], Counter(), {})
    for item in objects:
        key = type(item).__name__
        if anonymize:
            part.left_out["custom resources"] = "they cannot be anonymized, so plugins that read them find none"
        elif key == "secrets.v1":
            part.left_out["secrets"] = "plugins that read them find none"
        else:
            part.manifests.append(without_secrets(manifest_of(item)))
            part.counts[key] += 1
    return part


def without_secrets(value: Any, field: str = "") -> Any:
    """Return the JSON value of `field` without manifest copies and the environments and commands of containers."""
    if isinstance(value, list):
        return [without_secrets(item, field) for item in value]
    if not isinstance(value, dict):
        return value
    if field == "annotations":
        return {key: text for key, text in value.items() if not is_manifest_copy(key, str(text))}
    omitted = _CONTAINER_SECRETS if field in _CONTAINER_LISTS else ("managedFields",)
    return {key: without_secrets(item, key) for key, item in value.items() if key not in omitted}
