"""Computes how much of each node's free capacity each shape of a mix could use."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np

from scheduler import sdk
from scheduler.contrib.least_stranded.room import PODS, Floats, Room, Rows, class_key
from scheduler.contrib.least_stranded.shapes import Shape, request_of
from scheduler.sdk.devices import CLASSES, WHOLE, may_be_backed

if TYPE_CHECKING:
    from collections.abc import Sequence

    import numpy.typing as npt

    from scheduler.contrib.least_stranded.mix import Entry
    from scheduler.contrib.least_stranded.room import Supply

NODE: Final = 100_000
"""All devices of the largest node. Amounts are whole numbers in this unit, so their sums are exact in any order."""
_BY_COPIES: Final = 0.15
"""The part of the usable capacity that counts copies of a shape. The rest is all that is free, if one copy fits."""
_LARGEST_NEEDS: Final = 0.9
"""The share of the largest node's CPU and memory that the pod which takes all its devices is assumed to need."""
_MAX_KINDS: Final = 8


class Use(NamedTuple):
    """A shape in terms of a `Room`. `needs` has an amount for each line.

    The shape is valued by the `kind` of resource or device in line `value`. It takes `size` of that, and the largest
    node has `unit`. `entry` is None for the pod that takes the largest node.
    """

    needs: dict[int, float]
    kind: str
    value: int
    size: float
    unit: float
    entry: Entry | None


class Usable:
    """The usable capacity for the `entries`, and for a pod that takes the largest node of each kind of device."""

    def __init__(self, supply: Supply, entries: Sequence[Entry]) -> None:
        self.entries, state = entries, supply.state
        nodes, classes = sdk.NodeView(state.nodes), list(state.objects.all(CLASSES.key))
        extended = {name for name in state.nodes.resources if may_be_backed(name) and nodes.allocatable(name).any()}
        offered = sorted(extended | {name for each in classes if (name := each.spec.extended_resource_name)})
        offered = offered[:_MAX_KINDS]
        others = sorted(each.metadata.name for each in classes if not each.spec.extended_resource_name)
        keys = {name: class_key(name) for name in others[:_MAX_KINDS]}
        self.room = Room(
            supply,
            ["cpu", "memory", *offered, *(name for entry in entries for name, _ in entry.shape.requests)],
            [*keys.values(), *(key for entry in entries for key, _ in entry.shape.devices)],
        )
        self._total = self.room.total()
        lines = {name: self.room.lines[name] for name in offered}
        lines |= {name: self.room.free_lines[key] for name, key in keys.items() if key in self.room.free_lines}
        largest = [use for kind, line in lines.items() if (use := self._largest(kind, line)) is not None]
        self.uses = [use for entry in entries if (use := self._use(entry)) is not None] + largest
        self._compile(nodes)

    def of(self, rows: Rows, after: Shape | None = None, without: sdk.PodInfo | None = None) -> Floats:
        """Return float[use + 1, node]. The last line is the most that is free for any use."""
        free = np.maximum(self.room.free(rows, after, without), 0)
        copies = np.floor((free[self._lines] / self._needs).min(0)) * self._eligible[:, rows]
        value = free[self._values] * self._scales
        usable = np.empty((len(self.uses) + 1, len(rows)))
        usable[:-1] = copies * self._by_copy + (1 - _BY_COPIES) * np.minimum(copies, 1) * value
        usable[-1] = value.max(0, initial=0)
        return np.floor(usable, out=usable)

    def demand(self) -> Floats:
        """Return what the pods of each use request. It is 0 for the pods that take the largest node."""
        demand: Floats = np.array([use.entry.pods if use.entry else 0 for use in self.uses]) * self._sizes
        return demand

    def _compile(self, nodes: sdk.NodeView) -> None:
        uses, depth = self.uses, max((len(use.needs) for use in self.uses), default=1)
        self._lines = np.zeros((depth, len(uses)), np.intp)  # Unused places ask for one pod again.
        self._needs = np.ones((depth, len(uses), 1))
        self._eligible = np.empty((len(uses), len(nodes)), np.bool_)
        masks: dict[bytes, npt.NDArray[np.bool_]] = {}
        for index, use in enumerate(uses):
            self._lines[: len(use.needs), index] = list(use.needs)
            self._needs[: len(use.needs), index, 0] = list(use.needs.values())
            rules = use.entry.shape.rules if use.entry else b""
            if rules not in masks:
                masks[rules] = use.entry.eligible.mask(nodes) if use.entry else ~nodes.unschedulable
            self._eligible[index] = masks[rules]
        self._values = np.array([use.value for use in uses], np.intp)
        self._scales = np.array([NODE / use.unit for use in uses]).reshape(-1, 1)
        self._sizes = np.array([NODE * use.size / use.unit for use in uses])
        self._by_copy = _BY_COPIES * self._sizes[:, None]

    def _largest(self, kind: str, line: int) -> Use | None:
        total, cpu, memory = self._total, self.room.lines["cpu"], self.room.lines["memory"]
        if not total[line].any():
            return None
        node = total[:, np.lexsort(total[[memory, cpu, line]])[-1]]
        needs = {each: _LARGEST_NEEDS * node[each] for each in (cpu, memory) if node[each]} | {line: node[line]}
        return Use({self.room.lines[PODS]: 1, **needs}, kind, line, node[line], node[line], None)

    def _use(self, entry: Entry) -> Use | None:
        """Value a shape by the kind of which it takes the largest share. Return None if no node could hold it."""
        room, total = self.room, self._total
        needs: dict[int, float] = {room.lines[PODS]: 1}
        needs |= {room.lines[name]: amount for name, amount in entry.shape.requests}
        kinds = [(name, room.lines[name], float(n)) for name, n in entry.shape.requests if may_be_backed(name)]
        for key, count in entry.shape.devices:
            if key not in room.lines or not (slots := total[room.lines[key]].sum()):
                return None
            needs[room.lines[key]] = count
            share = min(total[room.free_lines[key]].sum() / slots, WHOLE)
            kinds.append((request_of(key).device_class_name, room.free_lines[key], count * share))
        if any(total[line].max(initial=0) < amount for line, amount in needs.items()):
            return None
        uses = [Use(needs, kind, line, size, self._unit(kind, line), entry) for kind, line, size in kinds]
        return max(uses, key=lambda use: use.size / use.unit)

    def _unit(self, kind: str, line: int) -> float:
        """Return the largest node's amount. Requests of one class share a unit, whatever devices they select."""
        if line in self.room.free_lines.values():
            line = self.room.free_lines.get(class_key(kind), line)
        return float(self._total[line].max())
