"""Builds, from the library's own loops, the functions whose values would not survive a trip through Python.

Python would turn a uint into an int, and cannot take an optional or return a time.
"""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING, Final

from scheduler.devices.cel.syntax import Node, call, choice, constant, fresh, let, method

if TYPE_CHECKING:
    from collections.abc import Callable

MAP_INSERT: Final = "cel.@mapInsert"
"""The step of `transformMap` and `transformMapEntry`. The library declares it, but does not implement it."""


def fold(items: Node, initial: Node, step: Callable[..., Node], variables: int = 1) -> Node:
    """Return a loop. `step` takes the accumulator and the iteration variables."""
    result, *each = (fresh() for _ in range(1 + variables))
    parts = (items, initial, constant(True), step(result, *each), result)
    return Node("loop", result.name, parts, variables=tuple(variable.name for variable in each))


def mapped(items: Node, convert: Callable[..., Node], variables: int = 1) -> Node:
    """Return `items.map(x, convert(x))`, or `transformList` for two variables."""
    return fold(items, Node("list"), lambda result, *each: call("_+_", result, _list(convert(*each))), variables)


def unwrapped(optionals: Node) -> Node:
    """Return the values of those optionals in a list that have one."""

    def step(result: Node, each: Node) -> Node:
        return choice(method("hasValue", each), call("_+_", result, _list(method("value", each))), result)

    return fold(optionals, Node("list"), step)


def builds_map(node: Node) -> bool:
    """Whether the node is a `transformMap` or a `transformMapEntry`."""
    if node.kind != "loop":
        return False
    step = node.args[3]
    return (step.args[1] if step.calls("_?_:_") else step).calls(MAP_INSERT)


def built_map(loop: Node, most: int) -> Node:
    """Return a replacement for a loop that builds a map with at most `most` entries.

    It collects the entries in a list. Then a literal with `most` optional entries makes the map.
    """
    over, _, condition, step, result = loop.args
    if step.calls("_?_:_"):
        step = choice(step.args[0], _appended(step.args[1]), step.args[2])
    else:
        step = _appended(step)

    def literal(pairs: Node) -> Node:
        entries: list[Node] = []
        for at in range(most):
            key, value = (call("_[_]", call("_[?_]", pairs, constant(at)), constant(part)) for part in (0, 1))
            entries += [method("orValue", key, constant(0)), value]
        return Node("map", "", tuple(entries), optional=tuple(range(most)))

    return let(replace(loop, args=(over, Node("list"), condition, step, result)), literal)


def _appended(insert: Node) -> Node:
    pairs, *entry = insert.args
    return call("_+_", pairs, _list(_list(*entry)) if len(entry) == 2 else mapped(entry[0], _list, variables=2))


def _list(*items: Node) -> Node:
    return Node("list", "", items)
