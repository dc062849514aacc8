"""Tracks the devices that each constraint of a plan still allows, as the solver picks devices."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.devices.masks import indices, mask_of, union_of

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.devices.plan import Constraint
    from scheduler.devices.problem import Values

Allowed = tuple[int, ...]
"""For each constraint, the mask of the devices that it allows.

With lists, the devices do not tell which values the picks of a `matchAttribute` have in common. Such a mask therefore
has a bit for each of those values, above the bits of the devices.
"""


class Constraints:
    """The constraints of one search. `width` is above the index of every candidate. `start` allows the first pick."""

    def __init__(self, constraints: Sequence[Constraint], values: Sequence[Values], width: int) -> None:
        self._width = width
        self._distinct = [each.distinct for each in constraints]
        self._values = [values[each.attribute] for each in constraints]
        self._keeps: dict[int, list[int]] = {}
        self._lists: set[int] = set()
        start = []
        for number, own in enumerate(self._values):
            present = union_of(own.groups)
            if not self._distinct[number] and present != sum(own.groups):
                self._lists.add(number)
                present |= (1 << len(own.groups)) - 1 << width
            start.append(present | own.unreadable)
        self.start: Allowed = tuple(start)
        self._failing = any(each.failing for each in values)

    def after(self, allowed: Allowed, numbers: Sequence[int], device: int) -> Allowed:
        """Return what is allowed once a request with these constraints has picked a device."""
        keeps = self._keeps.get(device) or self._keeps_of(device)
        narrowed = list(allowed)
        for number in numbers:
            narrowed[number] &= keeps[number]
            if number in self._lists:
                common, groups = narrowed[number] >> self._width, self._values[number].groups
                narrowed[number] |= union_of(groups[index] for index in indices(common))
        return tuple(narrowed)

    def failing(self, numbers: Sequence[int]) -> int:
        """Return the devices on whose value one of these constraints fails with an error."""
        return union_of(self._values[number].failing for number in numbers) if self._failing else 0

    def obstacle(self, allowed: Allowed, numbers: Sequence[int], device: int) -> int | None:
        """Return the first of these constraints that rejects a device or fails on it."""
        return next((number for number in numbers if not allowed[number] >> device & 1), None)

    def _keeps_of(self, device: int) -> list[int]:
        keeps = self._keeps[device] = []
        for number, values in enumerate(self._values):
            if number in self._lists:
                keeps.append(mask_of(group >> device & 1 for group in values.groups) << self._width)
                continue
            # kube-scheduler 1.37 accepts a value that it cannot read only on the first device of a constraint.
            same = union_of(group for group in values.groups if group >> device & 1)
            keeps.append(~(same | values.unreadable) if self._distinct[number] else same)
        return keeps
