"""The part of a search that depends only on the claims and their classes, and so is the same on every node."""

from __future__ import annotations

import hashlib
from typing import TYPE_CHECKING, NamedTuple

import msgspec

from scheduler.devices.requests import ALL, expression_of, validate

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.api.devices import ExactDeviceRequest, ResourceClaim
    from scheduler.devices.requests import Request


class Criteria(NamedTuple):
    """The conditions that one or more requests put on each single device. `request` is the first of them.

    `key` identifies the selectors, tolerations, capacity requests and admin access. None depends on devices' use.
    """

    request: Request
    key: bytes
    expressions: tuple[str, ...]
    needs_all: bool


class Option(msgspec.Struct, frozen=True, eq=False, gc=False):
    """An exact request or an alternative. `count` is 0 if it needs all devices.

    `step`, `criteria` and `constraints` are indices in the plan. `position` and `name` are those of the `Request`,
    and `passive` is its `is_passive`.
    """

    step: int
    position: tuple[int, int, int]
    name: str
    count: int
    admin: bool
    criteria: int
    constraints: tuple[int, ...]
    passive: bool = False


class Step(NamedTuple):
    """A request. `open_constraints` are those that it or a later request shares with an earlier one."""

    options: tuple[Option, ...]
    claim: int
    opens_claim: bool
    open_constraints: tuple[int, ...]


class Constraint(NamedTuple):
    """A constraint, with the index of its attribute in the plan."""

    attribute: int
    distinct: bool


class Plan:
    """The requests of all claims in the order of the search. Raises AllocationError if no node can evaluate them.

    `requests` has the result of `alternatives` for each claim.
    """

    def __init__(self, key: bytes, claims: Sequence[ResourceClaim], requests: Sequence[list[list[Request]]]) -> None:
        self.key = key
        self.steps: list[Step] = []
        self.criteria: list[Criteria] = []
        self.constraints: list[Constraint] = []
        self.attributes: dict[str, int] = {}
        self._known: dict[tuple[bytes, bool], int] = {}
        for index, (claim, own) in enumerate(zip(claims, requests, strict=True)):
            validate(claim, own, _count)
            self._add_claim(index, claim, own)

    def _add_claim(self, index: int, claim: ResourceClaim, requests: list[list[Request]]) -> None:
        scopes = {}
        for each in claim.spec.devices.constraints:
            scopes[len(self.constraints)] = each.requests
            name = each.match_attribute or each.distinct_attribute or ""
            attribute = self.attributes.setdefault(name, len(self.attributes))
            self.constraints.append(Constraint(attribute, not each.match_attribute))
        steps = [
            tuple(self._option(step, request, scopes) for request in options)
            for step, options in enumerate(requests, len(self.steps))
        ]
        used = [{number for option in options for number in option.constraints} for options in steps]
        for number, options in enumerate(steps):
            shared = set[int]().union(*used[:number]) & set[int]().union(*used[number:])
            self.steps.append(Step(options, index, not number, tuple(sorted(shared))))

    def _option(self, step: int, request: Request, scopes: dict[int, tuple[str, ...]]) -> Option:
        spec, count = request.spec, _count(request)
        expressions = tuple(map(expression_of, (*request.device_class.spec.selectors, *spec.selectors)))
        key = criteria_key(expressions, spec)
        criteria = self._known.setdefault((key, not count), len(self.criteria))
        if criteria == len(self.criteria):
            self.criteria.append(Criteria(request, key, expressions, not count))
        constraints = tuple(number for number, names in scopes.items() if request.is_among(names))
        return Option(
            step, request.position, request.name, count, spec.admin_access, criteria, constraints, request.is_passive
        )


def criteria_key(expressions: tuple[str, ...], spec: ExactDeviceRequest) -> bytes:
    """Return `Criteria.key`, given the selectors of a request and of its class."""
    return hashlib.sha256(
        msgspec.json.encode((expressions, spec.tolerations, spec.capacity, spec.admin_access))
    ).digest()


def _count(request: Request) -> int:
    return 0 if request.spec.allocation_mode == ALL else request.spec.count or 1
