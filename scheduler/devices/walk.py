"""The plain depth-first search, which tries devices as kube-scheduler does and can say why it rejects each.

It is slow, so it serves explanations and as the reference for `solver.py`. Source:
k8s.io/dynamic-resource-allocation/structured/internal/incubating/allocator_incubating.go.
"""

from __future__ import annotations

import math
from functools import cached_property
from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.devices.barriers import barriers
from scheduler.devices.masks import indices
from scheduler.devices.picks import Candidate, Picks, values_of
from scheduler.devices.requests import (
    ALL,
    MAX_RESULTS,
    TOO_MANY_DEVICES,
    TOO_MANY_REQUESTS,
    AllocationError,
    Cause,
    Rejection,
    TooManyDevicesError,
    UnusablePoolError,
    alternatives,
    validate,
)

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from scheduler.api.devices import ResourceClaim
    from scheduler.api.node import Node
    from scheduler.devices.pools import PoolDevice, PoolView
    from scheduler.devices.requests import Request
    from scheduler.devices.state import Devices

_STEPS_PER_TICK: Final = 64
_IN_USE: Final = Rejection(Cause.IN_USE)
_TAKEN: Final = Rejection(Cause.TAKEN)


class _OutOfStepsError(Exception):
    """The walk has taken as many steps as it may."""


class _Choices(NamedTuple):
    """The candidates of a request, how many it needs, and the index of the last one with an error, or -1."""

    candidates: list[Candidate]
    needed: int
    last_error: int = -1


class Walk:
    """One search on one node. `tick` is called regularly, and may yield or raise to end it.

    After `walk` succeeded, `picks.by_claim` has the devices. After it failed, `furthest` is the position of the last
    request that it reached. With `explain`, `rejections` has each request's first reason against each device.
    """

    def __init__(
        self,
        devices: Devices,
        claims: Sequence[ResourceClaim],
        node: Node,
        tick: Callable[[], None],
        *,
        explain: bool = False,
    ) -> None:
        self._devices = devices
        self._tick = tick
        self._steps = 0
        self._last_step = math.inf
        self._choices: dict[Request, _Choices] = {}
        self.furthest = (0, 0)
        self.claims = claims
        self.node = node
        self.views = devices.inventory.views(node)
        self.requests: list[list[list[Request]]] = []
        self.picks = Picks(len(claims), devices.usage)
        self.rejections: dict[Request, dict[PoolDevice, Rejection]] | None = {} if explain else None

    def prepare(self) -> None:
        """Fill in `requests`, and validate the claims on this node. Raises AllocationError."""
        for index, claim in enumerate(self.claims):
            self.requests.append(alternatives(claim, index, self._devices.class_named, self._devices.rules))
            validate(claim, self.requests[-1], self.needed)

    def walk(self, claim: int = 0, index: int = 0, steps: float = math.inf) -> bool | None:
        """Return whether the requests from a position on can be added to `picks`, or None after that many steps.

        Raises AllocationError.
        """
        self._last_step = self._steps + steps
        try:
            return self._allocate_request(claim, index)
        except _OutOfStepsError:
            return None
        except TooManyDevicesError:
            raise AllocationError(TOO_MANY_DEVICES) from None
        except RecursionError:
            raise AllocationError(TOO_MANY_REQUESTS) from None

    def needed(self, request: Request) -> int:
        """Return how many devices a request needs on this node."""
        return self._choices_for(request).needed if request.spec.allocation_mode == ALL else request.spec.count or 1

    def _candidate(self, request: Request, view: PoolView, entry: PoolDevice) -> Candidate:
        """Return the candidate for a device that passes a request's selectors. Raises AllocationError."""
        consumes = self._select(request, entry)
        assert not isinstance(consumes, Rejection)
        return Candidate(request, entry, view, consumes)

    # The search proper. Each method returns whether everything from its position on was allocated.

    def _allocate_request(self, claim: int, index: int) -> bool:
        if claim == len(self.requests):
            return True
        if index == len(self.requests[claim]):
            try:
                return self._allocate_request(claim + 1, 0)
            except TooManyDevicesError:
                return False
        too_many = 0
        options = self.requests[claim][index]
        for request in options:
            try:
                if self._allocate_alternative(request):
                    return True
            except TooManyDevicesError:
                too_many += 1
        if too_many == len(options):
            raise TooManyDevicesError
        return False

    def _allocate_alternative(self, request: Request) -> bool:
        self.furthest = max(self.furthest, request.position[:2])
        needed = self.needed(request)
        if needed > MAX_RESULTS - len(self.picks.by_claim[request.position[0]]):
            raise TooManyDevicesError
        return needed > 0 and self._allocate_devices(request, self._choices_for(request), needed, 0)

    def _allocate_devices(self, request: Request, choices: _Choices, needed: int, start: int) -> bool:
        if not needed:
            return self._allocate_request(request.position[0], request.position[1] + 1)
        if request.spec.allocation_mode == ALL:
            end = start + 1
        elif self.rejections is not None and not start:
            end = len(choices.candidates)
        else:  # Too few candidates follow the later ones, so only an error there can change the outcome.
            end = max(len(choices.candidates) - needed, choices.last_error) + 1
        for index in range(start, end):
            self._steps += 1
            if not self._steps % _STEPS_PER_TICK:
                self._tick()
                if self._steps > self._last_step:
                    raise _OutOfStepsError
            candidate = choices.candidates[index]
            if (rejection := self._check(candidate)) is not None:
                self._note(request, candidate.entry, rejection)
                continue
            self.picks.push(candidate)
            done = False
            try:
                done = self._allocate_devices(request, choices, needed - 1, index + 1)
            finally:
                if not done:
                    self.picks.pop(candidate)
            if done:
                return True
        return False

    def _check(self, candidate: Candidate) -> Rejection | None:
        """Check a candidate against the devices chosen so far."""
        picks, request = self.picks, candidate.request
        if picks.is_taken(candidate):
            return _TAKEN
        if candidate.error:
            raise AllocationError(candidate.error)
        if rejection := candidate.rejection or picks.check_counters(candidate):
            return rejection
        try:
            rejection = picks.check_constraints(candidate)
        except AllocationError:  # For an exact count, kube-scheduler checks the capacity first.
            if request.spec.allocation_mode != ALL and (rejection := picks.check_capacity(candidate)):
                return rejection
            raise
        if rejection is not None and request.spec.allocation_mode == ALL:
            raise constraint_error(candidate)
        return rejection or picks.check_capacity(candidate)

    # The candidates of a request, which do not depend on the other requests.

    def _choices_for(self, request: Request) -> _Choices:
        choices = self._choices.get(request)
        if choices is None:
            find = self._all_devices if request.spec.allocation_mode == ALL else self._free_devices
            choices = self._choices[request] = find(request)
        return choices

    def _all_devices(self, request: Request) -> _Choices:
        found = []
        for view in self.views:
            if view.state:
                raise UnusablePoolError(request, view)
            for entry in view.devices:
                consumes = self._select(request, entry)
                if isinstance(consumes, Rejection):
                    self._note(request, entry, consumes)
                else:
                    rejection = _IN_USE if self._is_in_use(request, entry) else self._refusal(request, entry)
                    found.append(Candidate(request, entry, view, consumes, rejection=rejection))
        return _Choices(found, len(found))

    def _free_devices(self, request: Request) -> _Choices:
        found: list[Candidate] = []
        last_error = -1
        for view in self.views:
            for entry in view.devices:
                candidate = self._free_device(request, view, entry)
                if isinstance(candidate, Rejection):
                    self._note(request, entry, candidate)
                    continue
                if candidate.error or _has_failing_value(request, entry):
                    last_error = len(found)
                found.append(candidate)
        return _Choices(found, request.spec.count or 1, last_error)

    def _free_device(self, request: Request, view: PoolView, entry: PoolDevice) -> Candidate | Rejection:
        in_use = self._is_in_use(request, entry)
        if in_use and self.rejections is None:  # An explanation prefers to say that the device does not match.
            return _IN_USE
        try:
            consumes = self._select(request, entry)
        except AllocationError as exc:
            return _IN_USE if in_use else Candidate(request, entry, view, error=str(exc))
        if isinstance(consumes, Rejection):
            return consumes
        return _IN_USE if in_use else self._refusal(request, entry) or Candidate(request, entry, view, consumes)

    def _select(self, request: Request, entry: PoolDevice) -> dict[str, str] | Rejection:
        return request.check_selectors(entry, self.node, self._devices.selectors, self._tick) or request.consumes(entry)

    def _refusal(self, request: Request, entry: PoolDevice) -> Rejection | None:
        return self._barred.get(entry) or request.check_taints(entry)

    @cached_property
    def _barred(self) -> dict[PoolDevice, Rejection]:
        return {
            view.devices[index]: rejection
            for view in self.views
            for rejection, mask in reversed(barriers(view, self._devices.usage.of(view.id), self.node))
            for index in indices(mask)
        }

    def _is_in_use(self, request: Request, entry: PoolDevice) -> bool:
        uses = self._devices.usage.of(entry.pool).get(entry.device.name)
        if not uses or request.spec.admin_access:
            return False
        return not entry.device.allow_multiple_allocations or any(use.consumed is None for use in uses)

    def _note(self, request: Request, entry: PoolDevice, rejection: Rejection) -> None:
        if self.rejections is not None:
            self.rejections.setdefault(request, {}).setdefault(entry, rejection)


def _has_failing_value(request: Request, entry: PoolDevice) -> bool:
    """Return whether some constraint of a request would fail with an error on a device."""
    return entry.rules.parsed_attributes and any(
        values_of(entry, each.match_attribute or each.distinct_attribute or "") == ()
        for each in request.claim.spec.devices.constraints
        if request.is_among(each.requests)
    )


def constraint_error(candidate: Candidate) -> AllocationError:
    """Return the error for a device that a request for all devices cannot add."""
    where = candidate.request.where
    return AllocationError(
        f"{where}: cannot add device {candidate.entry} because a claim constraint would not be satisfied"
    )
