"""Builds a claim's AllocationResult from the devices that a search chose, and scores it."""

from __future__ import annotations

import uuid
from typing import TYPE_CHECKING, Final

from scheduler.api import quantity
from scheduler.api.devices import (
    AllocationResult,
    DeviceAllocationResult,
    DeviceConfiguration,
    DeviceRequestAllocationResult,
)
from scheduler.api.meta import NodeSelector, NodeSelectorRequirement, NodeSelectorTerm
from scheduler.devices.requests import AllocationError

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.api.devices import ResourceClaim
    from scheduler.devices.picks import Candidate
    from scheduler.devices.requests import Request

_MAX_ALTERNATIVES: Final = 8


def allocation_of(claim: ResourceClaim, picks: Sequence[Candidate], node_name: str) -> AllocationResult:
    """Return the allocation for one claim's picks. Each share gets a new ID. Raises AllocationError."""
    requests = list(dict.fromkeys(pick.request for pick in picks))
    devices = DeviceAllocationResult(results=tuple(map(_result, picks)), config=_config(claim, requests))
    return AllocationResult(devices=devices, node_selector=_node_selector(picks, node_name))


def preference(claim: ResourceClaim, allocated: Iterable[str]) -> int:
    """Return 8 for each first alternative among the allocated request names, 7 for each second one, and so on."""
    names = set(allocated)
    return sum(
        _MAX_ALTERNATIVES - rank
        for request in claim.spec.devices.requests
        for rank, alternative in enumerate(request.first_available)
        if f"{request.name}/{alternative.name}" in names
    )


def _result(pick: Candidate) -> DeviceRequestAllocationResult:
    device, spec = pick.entry.device, pick.request.spec
    shared = device.allow_multiple_allocations and not pick.request.is_passive
    return DeviceRequestAllocationResult(
        request=pick.request.name,
        driver=pick.entry.pool.driver,
        pool=pick.entry.pool.name,
        device=device.name,
        admin_access=spec.admin_access,
        tolerations=spec.tolerations,
        binding_conditions=device.binding_conditions,
        binding_failure_conditions=device.binding_failure_conditions,
        share_id=str(uuid.uuid4()) if shared else None,
        consumed_capacity={name: str(quantity.parse(text)) for name, text in pick.consumes.items()} if shared else {},
        skip_node_operations=pick.entry.slice.skip_node_operations,
    )


def _config(claim: ResourceClaim, requests: Sequence[Request]) -> tuple[DeviceConfiguration, ...]:
    """Return the configuration of the classes in use, then the claim's. One that applies to all requests lists none."""
    classes = {request.device_class.metadata.name: request.device_class for request in requests}
    found = [
        ("FromClass", tuple(each.name for each in requests if each.spec.device_class_name == name), config)
        for name, device_class in classes.items()
        for config in device_class.spec.config
    ]
    found += [
        ("FromClaim", config.requests, config)
        for config in claim.spec.devices.config
        if not config.requests or any(request.is_among(config.requests) for request in requests)
    ]
    return tuple(
        DeviceConfiguration(
            source=source,
            requests=() if all(each.is_among(names) for each in requests) else names,
            opaque=config.opaque,
        )
        for source, names, config in found
    )


def _node_selector(picks: Sequence[Candidate], node_name: str) -> NodeSelector | None:
    """Return the nodes that can use all devices, or None for every node."""
    terms: list[NodeSelectorTerm] = []
    for pick in picks:
        location = pick.entry.location
        if location.node_name is not None or pick.entry.device.binds_to_node:
            name = NodeSelectorRequirement(key="metadata.name", operator="In", values=(node_name,))
            return NodeSelector(node_selector_terms=(NodeSelectorTerm(match_fields=(name,)),))
        own = () if location.node_selector is None else location.node_selector.node_selector_terms
        if len(own) > 1:
            raise AllocationError(f"device {pick.entry}: unsupported ResourceSlice.NodeSelector with {len(own)} terms")
        terms += own
    term = NodeSelectorTerm(
        match_expressions=_distinct(each for term in terms for each in term.match_expressions),
        match_fields=_distinct(each for term in terms for each in term.match_fields),
    )
    return NodeSelector(node_selector_terms=(term,)) if term.match_expressions or term.match_fields else None


def _distinct(requirements: Iterable[NodeSelectorRequirement]) -> tuple[NodeSelectorRequirement, ...]:
    found: dict[object, NodeSelectorRequirement] = {}
    for each in requirements:
        found.setdefault((each.key, each.operator, frozenset(each.values)), each)
    return tuple(found.values())
