"""Rejects invalid device objects, as an API server does, if they would give a misleading simulation.

Source: pkg/apis/resource/validation/validation.go. CEL expressions are checked when a pod uses them.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from msgspec.structs import astuple

from scheduler.api.decode import DecodeError
from scheduler.api.devices import DeviceClass, DeviceTaintRule, ResourceClaim, ResourceClaimTemplate, ResourceSlice
from scheduler.api.quantity import QuantityError, parse
from scheduler.assembly.errors import ManifestError

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence

    from scheduler.api.devices import (
        Device,
        DeviceClaim,
        DeviceSelector,
        DeviceTaint,
        ExactDeviceRequest,
        ResourceSliceSpec,
    )
    from scheduler.api.meta import Model
    from scheduler.devices.rules import Rules

_EFFECTS: Final = ("None", "NoSchedule", "NoExecute")


def check_device_object(item: Model) -> None:
    """Raise DecodeError for the first invalid field of a device object. Objects of other kinds pass."""
    if isinstance(item, ResourceClaim):
        _check_claim(item.spec.devices, "spec.devices")
        for path, result in _each(item.status.allocation.devices.results if item.status.allocation else (), "results"):
            _check_quantities(result.consumed_capacity.items(), f"status.allocation.devices.{path}.consumedCapacity")
    elif isinstance(item, ResourceClaimTemplate):
        _check_claim(item.spec.spec.devices, "spec.spec.devices")
    elif isinstance(item, ResourceSlice):
        _check_slice(item.spec, stored=bool(item.metadata.creation_timestamp))
    elif isinstance(item, DeviceClass):
        _check_selectors(item.spec.selectors, "spec")
    elif isinstance(item, DeviceTaintRule):
        _check_taint(item.spec.taint, "spec.taint")


def check_list_attributes(objects: Iterable[object], rules: Rules) -> None:
    """Raise ManifestError if a new slice has a list while the gate is off. A cluster may have stored one earlier."""
    for item in () if rules.list_attributes else (each for each in objects if isinstance(each, ResourceSlice)):
        for path, device in _each(() if item.metadata.creation_timestamp else item.spec.devices, "spec.devices"):
            for name, attribute in device.attributes.items():
                if not attribute.is_single:
                    raise ManifestError(
                        f"ResourceSlice {item.metadata.name}: {path}.attributes[{name}]: a list needs the feature gate "
                        "DRAListTypeAttributes, which is on by default with --emulated-version=1.38"
                    )


def _require(condition: object, path: str, detail: str = "missing") -> None:
    if not condition:
        raise DecodeError(detail, path)


def _each(items: Iterable[Any], path: str) -> Iterator[tuple[str, Any]]:
    return ((f"{path}[{index}]", item) for index, item in enumerate(items))


def _named(items: Iterable[Any], path: str) -> Iterator[tuple[str, Any]]:
    """Yield the path and value of each item, after checking that it has a unique name."""
    seen: set[str] = set()
    for here, item in _each(items, path):
        _require(item.name, f"{here}.name")
        _require(item.name not in seen, f"{here}.name", f"{item.name!r} is a duplicate name")
        seen.add(item.name)
        yield here, item


def _check_quantities(amounts: Iterable[tuple[str, str | None]], path: str) -> None:
    for name, text in amounts:
        try:
            _require(text is None or parse(text).sign >= 0, f"{path}[{name}]", "must not be negative")
        except QuantityError as exc:
            raise DecodeError(f"{text!r} is not a quantity such as 16Gi or 500m", f"{path}[{name}]") from exc


def _check_selectors(selectors: Sequence[DeviceSelector], path: str) -> None:
    for here, selector in _each(selectors, f"{path}.selectors"):
        _require(selector.cel and selector.cel.expression.strip(), f"{here}.cel.expression")


def _check_taint(taint: DeviceTaint, path: str) -> None:
    _require(taint.key, f"{path}.key")
    _require(taint.effect in _EFFECTS, f"{path}.effect", f"must be one of {', '.join(_EFFECTS)}")


def _check_claim(claim: DeviceClaim, path: str) -> None:
    names = set()
    for here, request in _named(claim.requests, f"{path}.requests"):
        detail = "set either exactly or firstAvailable; deviceClassName, count and selectors go below them"
        _require((request.exactly is not None) != bool(request.first_available), here, detail)
        names.add(request.name)
        if request.exactly is not None:
            _check_request(request.exactly, f"{here}.exactly")
        for below, subrequest in _named(request.first_available, f"{here}.firstAvailable"):
            _check_request(subrequest, below)
            names.add(f"{request.name}/{subrequest.name}")
    for here, constraint in _each(claim.constraints, f"{path}.constraints"):
        attributes = [each for each in (constraint.match_attribute, constraint.distinct_attribute) if each]
        _require(len(attributes) == 1, here, "set either matchAttribute or distinctAttribute")
        _require("/" in attributes[0], here, f"{attributes[0]!r} needs a domain, as in gpu.example.com/model")
        for name in constraint.requests:
            _require(name in names, f"{here}.requests", f"the claim has no request {name!r}")


def _check_request(request: ExactDeviceRequest, path: str) -> None:
    _require(request.device_class_name, f"{path}.deviceClassName")
    _require(
        request.allocation_mode in ("", "ExactCount", "All"), f"{path}.allocationMode", "must be ExactCount or All"
    )
    _require(request.count >= 0, f"{path}.count", "must be greater than zero")
    _require(request.allocation_mode != "All" or not request.count, f"{path}.count", "must not be set in All mode")
    _check_selectors(request.selectors, path)
    _check_quantities(request.capacity.requests.items() if request.capacity else (), f"{path}.capacity.requests")
    for here, toleration in _each(request.tolerations, f"{path}.tolerations"):
        _require(toleration.operator in ("", "Equal", "Exists"), f"{here}.operator", "must be Equal or Exists")


def _node_selections(item: ResourceSliceSpec | Device) -> int:
    return bool(item.node_name) + (item.node_selector is not None) + item.all_nodes


def _check_slice(spec: ResourceSliceSpec, *, stored: bool) -> None:
    _require(spec.driver, "spec.driver")
    _require(spec.pool.name, "spec.pool.name")
    detail = "must be the number of the pool's slices, at least 1"
    _require(spec.pool.resource_slice_count > 0, "spec.pool.resourceSliceCount", detail)
    detail = "set exactly one of nodeName, nodeSelector, allNodes and perDeviceNodeSelection"
    _require(_node_selections(spec) + spec.per_device_node_selection == 1, "spec", detail)
    for here, counters in _named(spec.shared_counters, "spec.sharedCounters"):
        _check_quantities(((name, each.value) for name, each in counters.counters.items()), f"{here}.counters")
    for here, device in _named(spec.devices, "spec.devices"):
        detail = "set one of nodeName, nodeSelector and allNodes with perDeviceNodeSelection, and none without it"
        _require(_node_selections(device) == spec.per_device_node_selection, here, detail)
        _check_device(device, here)
        # A cluster may store attributes and effects of types that are not read.
        if not stored:
            for name, attribute in device.attributes.items():
                given = [value for value in astuple(attribute) if value is not None]
                detail = "set exactly one of int, bool, string and version, or a list of one of them"
                _require(len(given) == 1, f"{here}.attributes[{name}]", detail)
                _require(given != [()], f"{here}.attributes[{name}]", "a list must not be empty")
            for below, taint in _each(device.taints, f"{here}.taints"):
                _check_taint(taint, below)


def _check_device(device: Device, path: str) -> None:
    for name, capacity in device.capacity.items():
        amounts: list[str | None] = [capacity.value]
        if (policy := capacity.request_policy) is not None:
            amounts += [policy.default, *policy.valid_values]
            amounts += astuple(policy.valid_range) if policy.valid_range else ()
        _check_quantities(((name, amount) for amount in amounts), f"{path}.capacity")
    for here, consumed in _each(device.consumes_counters, f"{path}.consumesCounters"):
        _require(consumed.counter_set, f"{here}.counterSet")
        _check_quantities(((name, each.value) for name, each in consumed.counters.items()), f"{here}.counters")
