"""The fields of resource.k8s.io/v1 that Berth does not implement, and the objects that use them."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.api.devices import DeviceClass, ResourceClaim, ResourceSlice

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.api.devices import Device, ResourceSliceSpec
    from scheduler.devices.rules import Rules


class DeviceField(NamedTuple):
    """A field: the API type that has it, its JSON name, its feature gate, and what Berth does about it."""

    type: str
    name: str
    gate: str
    effect: str

    @property
    def clause(self) -> str:
        """The words that follow "uses" in a message."""
        if self is SKIP_NODE_OPERATIONS:
            return f"{self.name}, which needs the feature gate {self.gate}"
        return f"{self.name}, which Berth does not support"


_SHARED: Final = "DRASharedConsumableCapacity"
_NO_POOL: Final = "no device of its pool is allocated"

SKIP_NODE_OPERATIONS: Final = DeviceField(
    "ResourceSliceSpec", "skipNodeOperations", "DRAOptionalNodeOperations", "its devices are not allocated"
)
"""The only one that works once its gate is on."""
NODE_ALLOCATABLE: Final = DeviceField(
    "Device", "nodeAllocatableResources", "DRANodeAllocatableResources", "no further pod gets such a device"
)
COMPATIBILITY_GROUPS: Final = DeviceField(
    "DeviceCounterConsumption", "compatibilityGroups", "DRADeviceCompatibilityGroups", _NO_POOL
)
VALUE_FROM: Final = DeviceField("CounterRequirement", "valueFrom", _SHARED, _NO_POOL)
CONSUMPTION_POLICY: Final = DeviceField("Counter", "consumptionPolicy", _SHARED, _NO_POOL)
CONSUMED_COUNTERS: Final = DeviceField(
    "DeviceRequestAllocationResult", "consumedCounters", _SHARED, "no device of that pool gets counters meanwhile"
)
EXTENDED_REQUEST: Final = DeviceField(
    "DeviceClassSpec",
    "extendedResourceRequest",
    "DRAExtendedResourceCapacity",
    "its devices do not serve its extended resource",
)
DERIVED_ATTRIBUTES: Final = DeviceField(
    "ExactDeviceRequest", "derivedAttributes", "DRADerivedAttributes", "it is not allocated"
)

FIELDS: Final = (
    SKIP_NODE_OPERATIONS,
    NODE_ALLOCATABLE,
    COMPATIBILITY_GROUPS,
    VALUE_FROM,
    CONSUMPTION_POLICY,
    CONSUMED_COUNTERS,
    EXTENDED_REQUEST,
    DERIVED_ATTRIBUTES,
    DERIVED_ATTRIBUTES._replace(type="DeviceSubRequest"),
)
BY_NAME: Final = {field.name: field for field in reversed(FIELDS)}


def counter_fields(spec: ResourceSliceSpec) -> Iterator[DeviceField]:
    """Yield the fields of a slice that change how its pool's counters are consumed, once for each use."""
    for counter_set in spec.shared_counters:
        yield from (CONSUMPTION_POLICY for each in counter_set.counters.values() if each.consumption_policy is not None)
    for device in spec.devices:
        for use in device.consumes_counters:
            if use.compatibility_groups:
                yield COMPATIBILITY_GROUPS
            yield from (VALUE_FROM for each in use.counters.values() if each.value_from is not None)


def device_fields(spec: ResourceSliceSpec, device: Device, rules: Rules) -> Iterator[DeviceField]:
    """Yield the fields that keep one device of a slice from being allocated."""
    if spec.skip_node_operations and not rules.optional_node_operations:
        yield SKIP_NODE_OPERATIONS
    if device.node_allocatable_resources:
        yield NODE_ALLOCATABLE


def fields_of(item: object, rules: Rules) -> list[DeviceField]:
    """Return the unsupported fields that a slice, class or claim uses, each once."""
    found: list[DeviceField] = []
    if isinstance(item, ResourceSlice):
        found += counter_fields(item.spec)
        found += (field for device in item.spec.devices for field in device_fields(item.spec, device, rules))
    elif isinstance(item, DeviceClass) and item.spec.extended_resource_request is not None:
        found.append(EXTENDED_REQUEST)
    elif isinstance(item, ResourceClaim) and item.status.allocation is not None:
        found += (CONSUMED_COUNTERS for each in item.status.allocation.devices.results if each.consumed_counters)
    elif isinstance(item, ResourceClaim):
        specs = (spec for each in item.spec.devices.requests for spec in (each.exactly, *each.first_available))
        found += (DERIVED_ATTRIBUTES for spec in specs if spec is not None and spec.derived_attributes)
    return list(dict.fromkeys(found))
