"""Looks up an object's controller."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from scheduler.api.meta import ObjectMeta, OwnerReference


def controller_of(meta: ObjectMeta) -> OwnerReference | None:
    """Return the first owner reference marked as the controller, or None (metav1.GetControllerOf)."""
    for owner in meta.owner_references:  # several times faster than a generator, and called often for each pod
        if owner.controller:
            return owner
    return None
