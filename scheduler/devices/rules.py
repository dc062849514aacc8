"""The rules of device allocation that depend on a feature gate or on the Kubernetes release."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import msgspec

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.version import Release


class Rules(msgspec.Struct, frozen=True, kw_only=True):
    """The defaults are those of Kubernetes 1.37. The first three fields follow gates, and the others come with 1.38."""

    list_attributes: bool = False
    """A constraint compares attributes as sets of values."""
    fractional_ranges: bool = False
    """The range of a capacity counts in thousandths."""
    optional_node_operations: bool = False
    """A slice with `skipNodeOperations` can be used, on nodes that declare the feature."""
    qualified_capacities: bool = False
    """A capacity's name means the same with and without the driver's domain."""
    passive_admin_access: bool = False
    """Admin access takes no counters or capacity, and leaves a device to the pod's other claims."""
    parsed_attributes: bool = False
    """A constraint ignores the build metadata of versions, and fails with an error on a value that it cannot read."""
    refuses_negatives: bool = False
    """A negative counter makes its pool invalid, and a negative request or share is not counted."""
    local_pool_errors: bool = False
    """If a request for all devices meets an incomplete or invalid pool, only that node is rejected."""


BASE_RULES: Final = Rules()


def rules_of(enabled: Callable[[str], bool], release: Release) -> Rules:
    """Return the rules of a release with these feature gates."""
    revised = release >= (1, 38)
    return Rules(
        list_attributes=enabled("DRAListTypeAttributes"),
        fractional_ranges=enabled("DRAFractionalCapacityRange"),
        optional_node_operations=enabled("DRAOptionalNodeOperations"),
        qualified_capacities=revised,
        passive_admin_access=revised,
        parsed_attributes=revised,
        refuses_negatives=revised,
        local_pool_errors=revised,
    )
