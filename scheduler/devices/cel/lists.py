"""Equality and the list functions, on unpacked values.

Source: k8s.io/apiserver/pkg/cel/library/lists.go and github.com/google/cel-go/common/types/list.go.
"""

from __future__ import annotations

from itertools import pairwise
from typing import TYPE_CHECKING, Any, Final

from scheduler.api.int64 import fits64
from scheduler.devices.cel.errors import NO_OVERLOAD
from scheduler.devices.cel.values import OPAQUE, Computed, type_of

if TYPE_CHECKING:
    from collections.abc import Callable

ORDERED: Final = ("int", "uint", "double", "bool", "string", "bytes", "duration", "timestamp")


def equal(a: object, b: object) -> bool:
    """Return `a == b`. Raises ValueError if `a` has one of Kubernetes' types and `b` has another."""
    if (result := _equal(a, b)) is None:
        raise ValueError(NO_OVERLOAD)
    return result


def same(a: object, b: object) -> bool:
    """Whether `a == b` is true, and not false or an error."""
    return _equal(a, b) is True


def positions(items: list[object], item: object) -> list[int]:
    """Return where the item is in the list, or [-1]."""
    return [at for at, each in enumerate(items) if same(each, item)] or [-1]


def includes(target: object, item: object) -> bool:
    """Whether the target is the item, or a list with it."""
    return any(same(each, item) for each in (target if isinstance(target, list) else [target]))


def contains(items: list[object] | dict[object, object], item: object) -> bool:
    """Return `item in items`."""
    return any(same(item, each) for each in items)


def contains_all(items: list[object], others: list[object]) -> bool:
    """Whether each of the others is in the list."""
    return all(contains(items, other) for other in others)


def distinct_positions(items: list[object]) -> list[int]:
    """Return the position of the first of each set of equal items."""
    kept: dict[int, object] = {}
    for at, item in enumerate(items):
        if not any(same(item, each) for each in kept.values()):
            kept[at] = item
    return list(kept)


def comparable(items: list[Any]) -> list[Any]:
    """Return the list. Raises ValueError unless its items can be ordered."""
    types = set(map(type_of, items))
    if not (types <= {"int", "double"} or (len(types) == 1 and types <= {*ORDERED})):
        raise ValueError(NO_OVERLOAD)
    return items


def is_sorted(items: list[Any]) -> bool:
    """Whether no item is greater than the next."""
    return not any(a > b for a, b in pairwise(comparable(items)))


def extreme_position(choose: Callable[..., int], items: list[Any]) -> int:
    """Return the position of the item that `min` or `max` chooses."""
    if not items:
        raise ValueError(f"{choose.__name__} called on empty list")
    return choose(range(len(items)), key=comparable(items).__getitem__)


def total(items: list[Any]) -> object:
    """Return the sum of ints or of doubles."""
    if set(map(type_of, items)) not in (set(), {"int"}, {"double"}):
        raise ValueError(NO_OVERLOAD)
    result = 0
    for item in items:
        result += item
        if isinstance(item, int) and not fits64(result):
            raise ValueError("integer overflow")
    return result


def _equal(a: object, b: object) -> bool | None:
    """Return None for an error. Lists and maps are equal unless two elements differ, so they ignore errors."""
    if isinstance(a, list) and isinstance(b, list):
        return len(a) == len(b) and False not in map(_equal, a, b)
    if isinstance(a, dict) and isinstance(b, dict):
        return a.keys() == b.keys() and all(_equal(value, b[key]) is not False for key, value in a.items())
    type_, other = type_of(a), type_of(b)
    if type_ in OPAQUE and b is not None and (other != type_ or isinstance(b, Computed)):
        return None
    return (type_ == other or {type_, other} == {"int", "double"}) and a == b
