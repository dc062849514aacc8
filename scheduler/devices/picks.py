"""The devices that a search has chosen so far, and the checks that depend on them."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from scheduler.devices.capacity import nanos
from scheduler.devices.requests import Cause, Rejection, check_capacity
from scheduler.devices.usage import free_counters, total_consumed

if TYPE_CHECKING:
    from scheduler.api.devices import DeviceAttribute, DeviceConstraint
    from scheduler.devices.pools import Counters, PoolDevice, PoolId, PoolView
    from scheduler.devices.requests import Request
    from scheduler.devices.usage import Usage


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
        claim = candidate.request.position[0]
        return not candidate.request.spec.admin_access or any(each.request.position[0] == claim for each in earlier)

    def check_capacity(self, candidate: Candidate) -> Rejection | None:
        """Check that a shared device has capacity left."""
        if not candidate.consumes:
            return None
        entry = candidate.entry
        used = total_consumed(self._usage.of(entry.pool).get(entry.device.name, ()))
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
        """Check the claim's constraints against its earlier picks."""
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
        if not entry.device.consumes_counters:
            return {}
        if entry.device.allow_multiple_allocations:
            uses = self._usage.of(entry.pool).get(entry.device.name, ())
            if self._by_device.get(entry) or any(use.consumed is not None for use in uses):
                return {}
        return candidate.view.layout.consumption[candidate.view.indices[entry.device.name]]

    def _free_in(self, view: PoolView) -> Counters:
        if view.id not in self._free:
            self._free[view.id] = free_counters(view, self._usage.of(view.id))
        return self._free[view.id]

    def _satisfies(self, constraint: DeviceConstraint, candidate: Candidate) -> bool:
        name = constraint.match_attribute or constraint.distinct_attribute or ""
        value = attribute_of(candidate.entry, name)
        if value is None:
            return False
        for earlier in self.by_claim[candidate.request.position[0]]:
            if earlier.request.is_among(constraint.requests):
                if not is_readable(value):  # kube-scheduler accepts such a value only on the first device.
                    return False
                same = attribute_of(earlier.entry, name) == value
                if constraint.match_attribute:
                    return same
                if same:
                    return False
        return True


def attribute_of(entry: PoolDevice, name: str) -> DeviceAttribute | None:
    """Return an attribute by its full name. A device may omit the domain of its own driver."""
    attributes = entry.device.attributes
    domain, _, short = name.partition("/")
    return attributes.get(name) or (attributes.get(short) if domain == entry.pool.driver else None)


def is_readable(value: DeviceAttribute) -> bool:
    """Return whether an attribute has a type that this version knows. A list, for example, has not."""
    return value.is_single
