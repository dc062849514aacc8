"""Counts the memory of cached vectors, so that a cache can be bounded by bytes.

A cached object that keeps vectors over nodes reports them through a `vectors` method.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final, Generic, TypeAlias, TypeVar

import numpy.typing as npt

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

Vector: TypeAlias = npt.NDArray[Any] | list[int]
Owner = TypeVar("Owner")

_LIST_ENTRY: Final = 40
"""The bytes of a pointer and an int object."""


def vectors_in(values: Iterable[Any]) -> Iterator[Vector]:
    """Yield the vectors of those values that have a `vectors` method."""
    for value in values:
        if hasattr(value, "vectors"):
            yield from value.vectors()


class Footprint(Generic[Owner]):
    """The total `bytes` of the vectors of several owners. A shared vector counts once."""

    __slots__ = ("_by_owner", "_counted", "bytes")

    def __init__(self) -> None:
        self.bytes = 0
        self._by_owner: dict[Owner, list[Vector]] = {}
        """Holding the vectors keeps their ids unique."""
        self._counted: dict[int, list[int]] = {}
        """By id, a vector's number of references and its bytes."""

    def set(self, owner: Owner, vectors: list[Vector]) -> None:
        """Replace an owner's vectors."""
        for vector in vectors:
            counted = self._counted.get(id(vector))
            if counted is None:
                size = _LIST_ENTRY * len(vector) if isinstance(vector, list) else vector.nbytes
                self._counted[id(vector)] = [1, size]
                self.bytes += size
            else:
                counted[0] += 1
        self.remove(owner)
        self._by_owner[owner] = vectors

    def remove(self, owner: Owner) -> None:
        """Stop counting an owner's vectors, if it has any."""
        for vector in self._by_owner.pop(owner, ()):
            counted = self._counted[id(vector)]
            counted[0] -= 1
            if not counted[0]:
                self.bytes -= counted[1]
                del self._counted[id(vector)]
