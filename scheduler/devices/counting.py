"""Proves by counting that requests cannot all be served. It may miss a proof, but never gives a wrong one."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from scheduler.devices.masks import union_of

if TYPE_CHECKING:
    from collections.abc import Callable, Hashable, Sequence

    from scheduler.devices.plan import Constraint
    from scheduler.devices.problem import Values


class Need(NamedTuple):
    """A request's number of devices, out of a mask. It is `exclusive` if no other request can have the same ones."""

    devices: int
    number: int
    exclusive: bool
    constraints: tuple[int, ...]


def is_hopeless(
    needs: Sequence[Need], constraints: Sequence[Constraint], values: Sequence[Values], most: Callable[[int], int]
) -> bool:
    """Return whether there are too few devices: overall, with one value of an attribute, or with distinct values.

    `most` returns an upper bound on how many devices of a mask can be allocated together.
    """
    if not _suffice(needs, -1, most):
        return True
    members: dict[int, list[Need]] = {}
    for need in needs:
        for number in need.constraints:
            members.setdefault(number, []).append(need)
    viable: dict[int, int] = {}
    known: dict[Hashable, int] = {}
    for number, own in members.items():
        if len(own) > 1 or own[0].number > 1:
            constraint = constraints[number]
            key = constraint, *[need[:3] for need in own]
            if key not in known:
                known[key] = _viable(own, constraint, values[constraint.attribute], most)
            viable[number] = known[key]
    narrowed = []
    for need in needs if viable else ():
        devices = need.devices
        for number in need.constraints:
            devices &= viable.get(number, -1)
        narrowed.append(Need(devices, need.number, need.exclusive, ()))
    return not _suffice(narrowed, -1, most)


def _viable(needs: Sequence[Need], constraint: Constraint, values: Values, most: Callable[[int], int]) -> int:
    """Return the devices that a constraint over two or more devices leaves to its requests."""
    if not constraint.distinct:
        return union_of([group for group in values.groups if _suffice(needs, group, most)])
    union = 0
    for need in needs:
        union |= need.devices
    present = sum([bool(group & union) for group in (*values.groups, values.unreadable)])
    return union if present >= sum([need.number for need in needs]) else 0


def _suffice(needs: Sequence[Need], within: int, most: Callable[[int], int]) -> bool:
    """Return whether each request has enough devices in a mask, alone and with those that compete for them."""
    totals: dict[int, int] = {}
    union = 0
    for candidates, number, exclusive, _ in needs:
        devices = candidates & within
        if devices.bit_count() < number:
            return False
        if exclusive:
            totals[devices] = totals.get(devices, 0) + number
            union |= devices
    for mask in {*totals, union}:
        total = sum([number for devices, number in totals.items() if not devices & ~mask])
        if total > 1 and total > most(mask):
            return False
    return True
