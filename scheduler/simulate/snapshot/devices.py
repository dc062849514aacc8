"""Leaves devices out of anonymized snapshots, and out of older ones that saved only their names."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, TypeVar

from msgspec.structs import replace

from scheduler.api.devices import DeviceClass, DeviceTaintRule, ResourceClaim, ResourceClaimTemplate, ResourceSlice

if TYPE_CHECKING:
    from collections.abc import Sequence

T = TypeVar("T")

DEVICE_KINDS: Final = (ResourceSlice, ResourceClaim, ResourceClaimTemplate, DeviceTaintRule)
DEVICES: Final = "devices"
"""The key in a snapshot's `left_out`."""
_CONSEQUENCE: Final = (
    "--anonymize omits ResourceSlices, claims, templates, taint rules and class selectors, "
    "so pods that need devices cannot be scheduled"
)


def without_devices(items: Sequence[T]) -> tuple[list[T], dict[str, str]]:
    """Return the items without devices and class selectors, and the note on that if anything was removed.

    A CEL expression can compute with names in any way, so no renaming would preserve its results.
    """
    kept: list[T] = [
        replace(item, spec=replace(item.spec, selectors=(), config=())) if isinstance(item, DeviceClass) else item
        for item in items
        if not isinstance(item, DEVICE_KINDS)
    ]
    return kept, {} if kept == list(items) else {DEVICES: _CONSEQUENCE}
