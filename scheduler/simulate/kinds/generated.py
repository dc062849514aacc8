"""Updates the objects that an operator maintains, such as PodGroups."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.api.decode import decode_as
from scheduler.api.kinds import manifest_of

if TYPE_CHECKING:
    from scheduler.api.meta import Model


def with_spec_of(old: Model | None, new: Model) -> Model:
    """Return the existing object with the spec fields that the new one sets, or the new one if there is none."""
    if old is None:
        return new
    value = manifest_of(old)
    spec = {key: item for key, item in (manifest_of(new).get("spec") or {}).items() if item not in (None, "")}
    return decode_as(type(old), value | {"spec": (value.get("spec") or {}) | spec})
