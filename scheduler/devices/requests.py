"""A request of a claim, and the checks of single devices that do not depend on the rest of the allocation."""

from __future__ import annotations

import enum
from typing import TYPE_CHECKING, Final, NamedTuple

import msgspec

from scheduler.api.devices import DeviceCapacity
from scheduler.api.quantity import QuantityError
from scheduler.devices import capacity
from scheduler.devices.pools import selects
from scheduler.devices.rules import BASE_RULES, Rules
from scheduler.devices.selectors import SelectorError
from scheduler.devices.unsupported import DERIVED_ATTRIBUTES

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence

    from scheduler.api.devices import (
        Device,
        DeviceClass,
        DeviceSelector,
        DeviceTaint,
        DeviceToleration,
        ExactDeviceRequest,
        ResourceClaim,
    )
    from scheduler.api.node import Node
    from scheduler.devices.pools import PoolDevice, PoolView
    from scheduler.devices.selectors import SelectorCache

ALL: Final = "All"
MAX_RESULTS: Final = 32
"""The most devices that one claim can have."""
TOO_MANY_DEVICES: Final = "allocation max size exceeded"
TOO_MANY_REQUESTS: Final = "the pod's claims have too many requests and devices"
_BLOCKING: Final = ("NoSchedule", "NoExecute")


class AllocationError(Exception):
    """A claim cannot be evaluated, as opposed to not fitting. The scheduling attempt fails."""


class UnusablePoolError(AllocationError):
    """A request for all devices has met an incomplete or invalid pool. See `Rules.local_pool_errors`."""

    def __init__(self, request: Request, view: PoolView) -> None:
        cause = "" if view.unsupported is None else f": {view.detail}"
        super().__init__(
            f"{request.where}: asks for all devices, but resource pool {view.id} is currently {view.state}{cause}"
        )
        self.view = view


class TooManyDevicesError(Exception):
    """The alternatives that a search has chosen so far need more than MAX_RESULTS devices."""


class Cause(enum.Enum):
    """Why a device cannot serve a request."""

    CLASS_SELECTOR = enum.auto()
    SELECTOR = enum.auto()
    OTHER_NODE = enum.auto()
    CAPACITY = enum.auto()
    TAINT = enum.auto()
    IN_USE = enum.auto()
    TAKEN = enum.auto()
    COUNTER = enum.auto()
    CONSTRAINT = enum.auto()
    UNSUPPORTED = enum.auto()
    NODE_FEATURE = enum.auto()


class Rejection(NamedTuple):
    """A cause with its subject: the index of a selector, taint or constraint, or the name of anything else."""

    cause: Cause
    subject: int | str = ""


class Request(msgspec.Struct, frozen=True, eq=False):
    """An exact request, or one alternative of `firstAvailable`. `name` is "request" or "request/subrequest".

    `position` has the indices of the claim, the request in it and the alternative.
    """

    claim: ResourceClaim
    position: tuple[int, int, int]
    name: str
    spec: ExactDeviceRequest
    device_class: DeviceClass
    rules: Rules = BASE_RULES

    @property
    def is_passive(self) -> bool:
        """Whether it takes nothing from a device or its pool, and so leaves them to other claims."""
        return self.spec.admin_access and self.rules.passive_admin_access

    @property
    def where(self) -> str:
        """The prefix of error messages."""
        return f"claim {claim_key(self.claim)}, request {self.name.rpartition('/')[2]}"

    def is_among(self, names: Sequence[str]) -> bool:
        """Return whether a list of request names includes this request. An empty list includes all."""
        return not names or self.name in names or self.name.partition("/")[0] in names

    def check_selectors(
        self, entry: PoolDevice, node: Node, selectors: SelectorCache, tick: Callable[[], None]
    ) -> Rejection | None:
        """Check the selectors of the class and the request, and the device's nodes. Raises AllocationError."""
        rejection = self.failing_selector(entry, selectors, tick)
        if rejection is None and entry.slice.per_device_node_selection and not selects(entry.device, node):
            return Rejection(Cause.OTHER_NODE)
        return rejection

    def failing_selector(
        self, entry: PoolDevice, selectors: SelectorCache, tick: Callable[[], None]
    ) -> Rejection | None:
        """Return the first selector of the class or the request that a device fails. Raises AllocationError."""
        for cause, own in ((Cause.CLASS_SELECTOR, self.device_class.spec), (Cause.SELECTOR, self.spec)):
            for index, selector in enumerate(own.selectors):
                try:
                    if not selectors.matches(expression_of(selector), entry.pool.driver, entry.device, tick):
                        return Rejection(cause, index)
                except SelectorError as exc:
                    owner = self.device_class.metadata.name if cause is Cause.CLASS_SELECTOR else None
                    where = f"claim {claim_key(self.claim)}" if owner is None else f"class {owner}"
                    what = f" on device {entry}: CEL runtime" if exc.at_runtime else ": CEL compile"
                    raise AllocationError(f"{where}: selector #{index}{what} error: {exc}") from exc
        return None

    def consumes(self, entry: PoolDevice) -> dict[str, str] | Rejection:
        """Return the capacity that the request would take from a device, or why it cannot. Raises AllocationError."""
        try:
            return self._consumes(entry.device, self.wanted(entry))
        except (capacity.CapacityError, QuantityError) as exc:
            raise AllocationError(f"{self.where}: checking capacity for device {entry}: {exc}") from exc

    def wanted(self, entry: PoolDevice) -> Mapping[str, str]:
        """Return the requested amounts, by the names that a device has for them. Raises CapacityError."""
        wanted = self.spec.capacity.requests if self.spec.capacity is not None else {}
        if wanted and self.rules.qualified_capacities:
            return capacity.respelled(wanted, entry.device.capacity, entry.pool.driver)
        return wanted

    def _consumes(self, device: Device, wanted: Mapping[str, str]) -> dict[str, str] | Rejection:
        if missing := wanted.keys() - device.capacity.keys():
            return Rejection(Cause.CAPACITY, min(missing))
        if self.is_passive:  # No policy applies.
            amounts = {name: capacity.consumed(amount, DeviceCapacity()) for name, amount in wanted.items()}
            return check_capacity(device, amounts, {}) or {}
        if not wanted and not device.allow_multiple_allocations:
            return {}
        amounts = {
            name: capacity.consumed(wanted.get(name), each, self.rules) for name, each in device.capacity.items()
        }
        for name, amount in amounts.items():
            if capacity.violates(amount, device.capacity[name].request_policy, self.rules):
                return Rejection(Cause.CAPACITY, name)
        return check_capacity(device, amounts, {}) or amounts

    def check_taints(self, entry: PoolDevice) -> Rejection | None:
        """Return the first taint that keeps the request off a device."""
        for index, taint in enumerate(entry.taints):
            if taint.effect in _BLOCKING and not any(_tolerates(each, taint) for each in self.spec.tolerations):
                return Rejection(Cause.TAINT, index)
        return None


def check_capacity(device: Device, amounts: Mapping[str, str], used: Mapping[str, int]) -> Rejection | None:
    """Return the first capacity of a device that `amounts` exceed on top of `used`, which is in billionths."""
    for name, amount in amounts.items():
        if capacity.nanos(amount) + used.get(name, 0) > capacity.nanos(device.capacity[name].value):
            return Rejection(Cause.CAPACITY, name)
    return None


def alternatives(
    claim: ResourceClaim, index: int, class_named: Callable[[str], DeviceClass | None], rules: Rules = BASE_RULES
) -> list[list[Request]]:
    """Return each request of the claim at `index` as the list of its alternatives. Raises AllocationError."""
    found = []
    for number, request in enumerate(claim.spec.devices.requests):
        named = [(f"{request.name}/{each.name}", each) for each in request.first_available]
        if not named and request.exactly is not None:
            named = [(request.name, request.exactly)]
        options = []
        for rank, (name, spec) in enumerate(named):
            device_class = class_named(spec.device_class_name)
            if problem := _problem(spec, device_class):
                raise AllocationError(f"claim {claim_key(claim)}, request {name}: {problem}")
            assert device_class is not None
            options.append(Request(claim, (index, number, rank), name, spec, device_class, rules))
        found.append(options)
    return found


def validate(claim: ResourceClaim, requests: list[list[Request]], needed: Callable[[Request], int]) -> None:
    """Raise AllocationError if a claim needs too many devices, or has a constraint of an unknown type."""
    total = 0
    for request, options in zip(claim.spec.devices.requests, requests, strict=True):
        fewest = min(map(needed, options), default=0)
        if total + fewest > MAX_RESULTS:
            raise AllocationError(
                f"claim {claim_key(claim)}, request {request.name}: adding {fewest} devices exceeds the claim "
                f"limit of {MAX_RESULTS}, with {total} already accounted for"
            )
        total += fewest
    for index, constraint in enumerate(claim.spec.devices.constraints):
        if constraint.match_attribute is None and constraint.distinct_attribute is None:
            raise AllocationError(
                f"claim {claim_key(claim)}, constraint #{index}: empty constraint (unsupported constraint type?)"
            )


def claim_key(claim: ResourceClaim) -> str:
    """Return "namespace/name"."""
    return f"{claim.metadata.namespace}/{claim.metadata.name}"


def expression_of(selector: DeviceSelector) -> str:
    """Return a selector's CEL expression, or "" for a kind of selector that this version does not know."""
    return "" if selector.cel is None else selector.cel.expression


def _problem(spec: ExactDeviceRequest, device_class: DeviceClass | None) -> str:
    if spec.derived_attributes:
        return (
            f"cannot handle request with {DERIVED_ATTRIBUTES.name}, the feature {DERIVED_ATTRIBUTES.gate} is disabled"
        )
    if any(selector.cel is None for selector in spec.selectors):
        return "CEL expression empty (unsupported selector type?)"
    if device_class is None:
        return f"could not retrieve device class {spec.device_class_name}"
    if spec.allocation_mode not in ("", "ExactCount", ALL):
        return f"unsupported count mode {spec.allocation_mode}"
    return "the count is negative" if spec.count < 0 else ""


def _tolerates(toleration: DeviceToleration, taint: DeviceTaint) -> bool:
    if toleration.effect not in ("", taint.effect) or toleration.key not in ("", taint.key):
        return False
    return toleration.operator == "Exists" or (toleration.operator in ("", "Equal") and toleration.value == taint.value)
