"""The kinds of dynamic resource allocation (resource.k8s.io/v1): slices, classes, taint rules and claims."""

from __future__ import annotations

from typing import Any

from msgspec import field

from scheduler.api.meta import Int64, Model, NodeSelector, ObjectMeta, QuantityText


class _Sparse(Model, frozen=True, kw_only=True, omit_defaults=True):
    """A struct that is encoded without its default values, as the API server does."""


class Unread(_Sparse, frozen=True, kw_only=True):
    """The value of a field that Berth does not implement. Only its presence is kept."""


# Devices, as drivers publish them.


class DeviceAttribute(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 DeviceAttribute. Exactly one field is set."""

    int_value: Int64 | None = field(default=None, name="int")
    bool_value: bool | None = field(default=None, name="bool")
    string: str | None = None
    version: str | None = None
    ints: tuple[Int64, ...] | None = None
    bools: tuple[bool, ...] | None = None
    strings: tuple[str, ...] | None = None
    versions: tuple[str, ...] | None = None

    @property
    def is_single(self) -> bool:
        """Whether it has a single value. Without the gate DRAListTypeAttributes, only selectors can read a list."""
        return (self.int_value, self.bool_value, self.string, self.version) != (None, None, None, None)


class CapacityRequestPolicyRange(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 CapacityRequestPolicyRange."""

    min: QuantityText | None = None
    max: QuantityText | None = None
    step: QuantityText | None = None


class CapacityRequestPolicy(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 CapacityRequestPolicy."""

    default: QuantityText | None = None
    valid_values: tuple[QuantityText, ...] = ()
    valid_range: CapacityRequestPolicyRange | None = None


class DeviceCapacity(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 DeviceCapacity."""

    value: QuantityText = "0"
    request_policy: CapacityRequestPolicy | None = None


class Counter(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 Counter, or in a device a CounterRequirement."""

    value: QuantityText = "0"
    consumption_policy: Unread | None = None
    value_from: Unread | None = None


class CounterSet(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 CounterSet."""

    name: str = ""
    counters: dict[str, Counter] = field(default_factory=dict)


class DeviceCounterConsumption(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 DeviceCounterConsumption."""

    counter_set: str = ""
    counters: dict[str, Counter] = field(default_factory=dict)
    compatibility_groups: tuple[str, ...] = ()


class DeviceTaint(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 DeviceTaint."""

    key: str = ""
    value: str = ""
    effect: str = ""


class Device(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 Device."""

    name: str = ""
    attributes: dict[str, DeviceAttribute] = field(default_factory=dict)
    capacity: dict[str, DeviceCapacity] = field(default_factory=dict)
    consumes_counters: tuple[DeviceCounterConsumption, ...] = ()
    node_name: str | None = None
    node_selector: NodeSelector | None = None
    all_nodes: bool = False
    taints: tuple[DeviceTaint, ...] = ()
    binds_to_node: bool = False
    binding_conditions: tuple[str, ...] = ()
    binding_failure_conditions: tuple[str, ...] = ()
    allow_multiple_allocations: bool = False
    node_allocatable_resources: dict[str, Unread] = field(default_factory=dict)


class ResourcePool(Model, frozen=True, kw_only=True):
    """resource.k8s.io/v1 ResourcePool."""

    name: str = ""
    generation: Int64 = 0
    resource_slice_count: Int64 = 0


class ResourceSliceSpec(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 ResourceSliceSpec."""

    driver: str = ""
    pool: ResourcePool = ResourcePool()
    node_name: str | None = None
    node_selector: NodeSelector | None = None
    all_nodes: bool = False
    per_device_node_selection: bool = False
    devices: tuple[Device, ...] = ()
    shared_counters: tuple[CounterSet, ...] = ()
    skip_node_operations: tuple[str, ...] = ()


class ResourceSlice(Model, frozen=True, kw_only=True):
    """resource.k8s.io/v1 ResourceSlice."""

    metadata: ObjectMeta = ObjectMeta()
    spec: ResourceSliceSpec = ResourceSliceSpec()


class DeviceTaintSelector(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 DeviceTaintSelector."""

    driver: str | None = None
    pool: str | None = None
    device: str | None = None


class DeviceTaintRuleSpec(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 DeviceTaintRuleSpec. Without a selector, the rule taints no device."""

    device_selector: DeviceTaintSelector | None = None
    taint: DeviceTaint = DeviceTaint()


class DeviceTaintRule(Model, frozen=True, kw_only=True):
    """resource.k8s.io/v1 DeviceTaintRule."""

    metadata: ObjectMeta = ObjectMeta()
    spec: DeviceTaintRuleSpec = DeviceTaintRuleSpec()


# Classes and requests.


class CELDeviceSelector(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 CELDeviceSelector."""

    expression: str = ""


class DeviceSelector(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 DeviceSelector."""

    cel: CELDeviceSelector | None = None


class OpaqueDeviceConfiguration(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 OpaqueDeviceConfiguration."""

    driver: str = ""
    parameters: Any = None


class DeviceConfiguration(_Sparse, frozen=True, kw_only=True):
    """A driver's configuration. A class sets only `opaque`, a claim also `requests`, and an allocation all fields."""

    source: str = ""
    requests: tuple[str, ...] = ()
    opaque: OpaqueDeviceConfiguration | None = None


class DeviceClassSpec(Model, frozen=True, kw_only=True):
    """resource.k8s.io/v1 DeviceClassSpec."""

    extended_resource_name: str | None = None
    selectors: tuple[DeviceSelector, ...] = ()
    config: tuple[DeviceConfiguration, ...] = ()
    extended_resource_request: Unread | None = None


class DeviceClass(Model, frozen=True, kw_only=True):
    """resource.k8s.io/v1 DeviceClass."""

    metadata: ObjectMeta = ObjectMeta()
    spec: DeviceClassSpec = DeviceClassSpec()


class DeviceToleration(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 DeviceToleration."""

    key: str = ""
    operator: str = "Equal"
    value: str = ""
    effect: str = ""
    toleration_seconds: Int64 | None = None


class CapacityRequirements(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 CapacityRequirements."""

    requests: dict[str, QuantityText] = field(default_factory=dict)


class DeviceDerivedAttribute(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 DeviceDerivedAttribute, read only to reject it."""

    name: str = ""


class ExactDeviceRequest(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 ExactDeviceRequest, or with `name` a DeviceSubRequest. A count of 0 means 1."""

    name: str = ""
    device_class_name: str = ""
    selectors: tuple[DeviceSelector, ...] = ()
    allocation_mode: str = "ExactCount"
    count: Int64 = 0
    admin_access: bool = False
    tolerations: tuple[DeviceToleration, ...] = ()
    capacity: CapacityRequirements | None = None
    derived_attributes: tuple[DeviceDerivedAttribute, ...] = ()


class DeviceRequest(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 DeviceRequest."""

    name: str = ""
    exactly: ExactDeviceRequest | None = None
    first_available: tuple[ExactDeviceRequest, ...] = ()


class DeviceConstraint(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 DeviceConstraint."""

    requests: tuple[str, ...] = ()
    match_attribute: str | None = None
    distinct_attribute: str | None = None


class DeviceClaim(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 DeviceClaim."""

    requests: tuple[DeviceRequest, ...] = ()
    constraints: tuple[DeviceConstraint, ...] = ()
    config: tuple[DeviceConfiguration, ...] = ()


class ResourceClaimSpec(Model, frozen=True, kw_only=True):
    """resource.k8s.io/v1 ResourceClaimSpec."""

    devices: DeviceClaim = DeviceClaim()


class ResourceClaimTemplateSpec(Model, frozen=True, kw_only=True):
    """resource.k8s.io/v1 ResourceClaimTemplateSpec."""

    metadata: ObjectMeta = ObjectMeta()
    spec: ResourceClaimSpec = ResourceClaimSpec()


class ResourceClaimTemplate(Model, frozen=True, kw_only=True):
    """resource.k8s.io/v1 ResourceClaimTemplate."""

    metadata: ObjectMeta = ObjectMeta()
    spec: ResourceClaimTemplateSpec = ResourceClaimTemplateSpec()


# Allocations.


class DeviceRequestAllocationResult(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 DeviceRequestAllocationResult."""

    request: str = ""
    driver: str = ""
    pool: str = ""
    device: str = ""
    admin_access: bool = False
    tolerations: tuple[DeviceToleration, ...] = ()
    binding_conditions: tuple[str, ...] = ()
    binding_failure_conditions: tuple[str, ...] = ()
    share_id: str | None = field(default=None, name="shareID")
    consumed_capacity: dict[str, QuantityText] = field(default_factory=dict)
    skip_node_operations: tuple[str, ...] = ()
    consumed_counters: tuple[Unread, ...] = ()


class DeviceAllocationResult(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 DeviceAllocationResult."""

    results: tuple[DeviceRequestAllocationResult, ...] = ()
    config: tuple[DeviceConfiguration, ...] = ()


class AllocationResult(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 AllocationResult. Its presence means that the claim is allocated."""

    devices: DeviceAllocationResult = DeviceAllocationResult()
    node_selector: NodeSelector | None = None
    allocation_timestamp: str | None = None


class DeviceCondition(_Sparse, frozen=True, kw_only=True):
    """metav1.Condition of an allocated device."""

    type: str = ""
    status: str = ""
    reason: str = ""
    message: str = ""


class AllocatedDeviceStatus(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 AllocatedDeviceStatus. The data is read only because a change of it requeues pods."""

    driver: str = ""
    pool: str = ""
    device: str = ""
    conditions: tuple[DeviceCondition, ...] = ()
    data: Any = None
    network_data: Any = None


class ResourceClaimConsumerReference(Model, frozen=True, kw_only=True):
    """resource.k8s.io/v1 ResourceClaimConsumerReference."""

    api_group: str = ""
    resource: str = ""
    name: str = ""
    uid: str = ""


class ResourceClaimStatus(_Sparse, frozen=True, kw_only=True):
    """resource.k8s.io/v1 ResourceClaimStatus."""

    allocation: AllocationResult | None = None
    reserved_for: tuple[ResourceClaimConsumerReference, ...] = ()
    devices: tuple[AllocatedDeviceStatus, ...] = ()


class ResourceClaim(Model, frozen=True, kw_only=True):
    """resource.k8s.io/v1 ResourceClaim."""

    metadata: ObjectMeta = ObjectMeta()
    spec: ResourceClaimSpec = ResourceClaimSpec()
    status: ResourceClaimStatus = ResourceClaimStatus()
