"""The devices that a search has chosen so far, and the checks that depend on them."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Final

import msgspec

from scheduler.devices.capacity import nanos
from scheduler.devices.requests import AllocationError, Cause, Rejection, check_capacity
from scheduler.devices.usage import free_counters, total_consumed

if TYPE_CHECKING:
    from collections.abc import Hashable

    from scheduler.api.devices import DeviceAttribute, DeviceConstraint
    from scheduler.devices.pools import Counters, PoolDevice, PoolId, PoolView
    from scheduler.devices.requests import Request
    from scheduler.devices.rules import Rules
    from scheduler.devices.usage import Usage

_LONG_NUMBER: Final = re.compile(r"(?:\A|\.)([0-9]{20,})(?=\.|\Z)")


class Candidate(msgspec.Struct, frozen=True, gc=False, eq=False):
    """A device for a request, with the capacity that it would consume.

    `error` is raised if the search reaches it. `rejection` is set only for a request that needs all devices.
    """

    request: Request
    entry: PoolDevice
    view: PoolView
    consumes: dict[str, str] = {}
    error: str = ""
    rejection: Rejection | None = None


class Picks:
    """A stack of chosen candidates. `by_claim` has them for each claim, in order."""

    def __init__(self, claims: int, usage: Usage) -> None:
        self._usage = usage
        self.by_claim: list[list[Candidate]] = [[] for _ in range(claims)]
        self._by_device: dict[PoolDevice, list[Candidate]] = {}
        self._free: dict[PoolId, Counters] = {}
        self._counted: list[Counters] = []
        """For each pick, what it took from its pool's counters."""

    def is_taken(self, candidate: Candidate) -> bool:
        """Return whether an earlier pick excludes the device. Admin access conflicts only within its own claim."""
        earlier = self._by_device.get(candidate.entry)
        if not earlier or candidate.entry.device.allow_multiple_allocations:
            return False
        request = candidate.request
        return any(
            each.request.position[0] == request.position[0]
            or not (request.spec.admin_access or each.request.is_passive)
            for each in earlier
        )

    def check_capacity(self, candidate: Candidate) -> Rejection | None:
        """Check that a shared device has capacity left."""
        if not candidate.consumes:
            return None
        entry = candidate.entry
        used = total_consumed(self._usage.of(entry.pool).get(entry.device.name, ()), entry)
        for earlier in self._by_device.get(entry, ()) if entry.device.allow_multiple_allocations else ():
            for name, amount in earlier.consumes.items():
                used[name] = used.get(name, 0) + nanos(amount)
        return check_capacity(entry.device, candidate.consumes, used)

    def check_counters(self, candidate: Candidate) -> Rejection | None:
        """Check the pool's counters. As in kube-scheduler, any counter that is already overdrawn rejects the device."""
        if needed := self._counters_needed(candidate):
            free = self._free_in(candidate.view)
            for counter in free if min(free.values()) < 0 else needed:
                if free[counter] < needed.get(counter, 0):
                    return Rejection(Cause.COUNTER, "/".join(counter))
        return None

    def check_constraints(self, candidate: Candidate) -> Rejection | None:
        """Check the claim's constraints against its earlier picks. Raises AllocationError."""
        request = candidate.request
        for index, constraint in enumerate(request.claim.spec.devices.constraints):
            if request.is_among(constraint.requests) and not self._satisfies(constraint, candidate):
                return Rejection(Cause.CONSTRAINT, index)
        return None

    def push(self, candidate: Candidate) -> None:
        """Choose a candidate that passed all checks."""
        needed = self._counters_needed(candidate)
        for counter, amount in needed.items():
            self._free_in(candidate.view)[counter] -= amount
        self._counted.append(needed)
        self._by_device.setdefault(candidate.entry, []).append(candidate)
        self.by_claim[candidate.request.position[0]].append(candidate)

    def pop(self, candidate: Candidate) -> None:
        """Undo the last `push`."""
        self.by_claim[candidate.request.position[0]].pop()
        self._by_device[candidate.entry].pop()
        for counter, amount in self._counted.pop().items():
            self._free[candidate.view.id][counter] += amount

    def _counters_needed(self, candidate: Candidate) -> Counters:
        """Return what a pick takes from the counters. A shared device takes it once, with its first share."""
        entry = candidate.entry
        if not entry.device.consumes_counters or candidate.request.is_passive:
            return {}
        if entry.device.allow_multiple_allocations:
            uses = self._usage.of(entry.pool).get(entry.device.name, ())
            shares = (not each.request.is_passive for each in self._by_device.get(entry, ()))
            if any(shares) or any(use.consumed is not None for use in uses):
                return {}
        return candidate.view.layout.consumption[candidate.view.indices[entry.device.name]]

    def _free_in(self, view: PoolView) -> Counters:
        if view.id not in self._free:
            self._free[view.id] = free_counters(view, self._usage.of(view.id))
        return self._free[view.id]

    def _satisfies(self, constraint: DeviceConstraint, candidate: Candidate) -> bool:
        name = constraint.match_attribute or constraint.distinct_attribute or ""
        values = values_of(candidate.entry, name)
        if values is None:
            return False
        if not values and candidate.entry.rules.parsed_attributes:
            raise attribute_error(candidate, name)
        picks = self.by_claim[candidate.request.position[0]]
        earlier = [values_of(each.entry, name) or () for each in picks if each.request.is_among(constraint.requests)]
        if not earlier or not values:  # kube-scheduler 1.37 accepts an unreadable value only on the first device.
            return not earlier
        if constraint.match_attribute:
            return bool(set(values).intersection(*earlier))
        return all(map(set(values).isdisjoint, earlier))


def attribute_of(entry: PoolDevice, name: str) -> DeviceAttribute | None:
    """Return an attribute by its full name. A device may omit the domain of its own driver."""
    attributes = entry.device.attributes
    domain, _, short = name.partition("/")
    return attributes.get(name) or (attributes.get(short) if domain == entry.pool.driver else None)


def values_of(entry: PoolDevice, name: str) -> tuple[Hashable, ...] | None:
    """Return the values that a constraint compares, each with its type. Empty if unreadable, and None if absent."""
    attribute = attribute_of(entry, name)
    if attribute is None:
        return None
    return _values(attribute, entry.rules) if entry.rules.list_attributes or is_readable(attribute) else ()


def is_readable(value: DeviceAttribute) -> bool:
    """Return whether a constraint can read an attribute without the gate DRAListTypeAttributes."""
    return value.is_single


def attribute_error(candidate: Candidate, name: str) -> AllocationError:
    """Return the error for a value that a constraint cannot read."""
    return AllocationError(
        f"{candidate.request.where}: device {candidate.entry}: unsupported attribute value for {name}"
    )


def _values(attribute: DeviceAttribute, rules: Rules) -> tuple[Hashable, ...]:
    for kind, single, several in (
        ("int", attribute.int_value, attribute.ints),
        ("bool", attribute.bool_value, attribute.bools),
        ("string", attribute.string, attribute.strings),
    ):
        if single is not None or several:
            return tuple([(kind, each) for each in (several or () if single is None else (single,))])
    versions = attribute.versions or () if attribute.version is None else (attribute.version,)
    if rules.parsed_attributes:
        versions = tuple([each.partition("+")[0] for each in versions])
        if any(map(_overflows, versions)):
            return ()
    return tuple([("version", each) for each in versions])


def _overflows(version: str) -> bool:
    """Return whether a version has a number that Go cannot parse. Older API servers stored such versions."""
    return any(len(digits) > 20 or int(digits) >> 64 for digits in _LONG_NUMBER.findall(version.replace("-", ".", 1)))
