"""Compact storage for vectors that are recomputed in every cycle."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import numpy as np
import numpy.typing as npt

from scheduler.cache.versions import memory_of, shrunk

if TYPE_CHECKING:
    from scheduler.cache.versions import Ledger

Vector = npt.NDArray[Any]

_UINT8_LIMIT: Final = 256
_DELTA_RATIO: Final = 8
"""A delta is stored only if at most one in this many elements differs."""
_MIN_DELTA_LENGTH: Final = 256
"""Shorter vectors are stored in full."""
_OBJECT_BYTES: Final = 80
_MAX_MISSES: Final = 4
"""After this many consecutive vectors were stored in full, a delta is tried only every `_RETRY_INTERVAL` vectors."""
_RETRY_INTERVAL: Final = 16


class Packed:
    """An integer vector, stored in full or as a delta against another vector."""

    __slots__ = ("_base", "_cost", "_ledger", "_places", "_values", "length")

    def __init__(
        self, length: int, values: Vector, ledger: Ledger, base: Packed | None = None, places: Vector | None = None
    ) -> None:
        self.length = length
        self._values = values
        self._base = base
        self._places = places
        self._ledger = ledger
        self._cost = _OBJECT_BYTES + memory_of(values) + (0 if places is None else memory_of(places))
        ledger.bytes += self._cost

    def restore(self) -> npt.NDArray[np.int64]:
        """Return the vector as a new array."""
        if self._base is None:
            return self._values.astype(np.int64)
        restored = self._base.restore()
        restored[self._places] = self._values
        return restored

    @property
    def is_base(self) -> bool:
        """Whether the vector is stored in full, and so can be the base of a delta."""
        return self._base is None

    def difference(self, values: Vector) -> Packed | None:
        """Return `values` as a delta against this vector, or None if that saves too little or this is not a base."""
        own = self._values
        if self._base is not None or len(values) != self.length or own.dtype != values.dtype:
            return None
        places = np.flatnonzero(values != own)
        if len(places) * _DELTA_RATIO > self.length:
            return None
        return Packed(self.length, values[places], self._ledger, self, places.astype(np.int32))

    def __del__(self) -> None:
        self._ledger.bytes -= self._cost


def pack(vector: Vector, ledger: Ledger, before: Packed | None = None) -> Packed:
    """Pack a vector, as a delta against `before` if few elements differ. The caller must not modify it afterwards."""
    values = _compact(vector)
    if before is not None and len(vector) >= _MIN_DELTA_LENGTH:
        if not before.is_base:
            before = before._base
        found = before.difference(values) if before is not None else None
        if found is not None:
            return found
    return Packed(len(vector), values, ledger)


def _compact(vector: Vector) -> Vector:
    """Return the vector in a narrow dtype. Negative values fail the uint8 test: they are huge when unsigned."""
    if vector.dtype == np.int64 and len(vector) and np.maximum.reduce(vector.view(np.uint64)) < _UINT8_LIMIT:
        vector = vector.astype(np.uint8)
    elif vector.dtype != np.uint8:
        return shrunk(vector)
    if len(vector) and vector[0] == vector[-1] and np.minimum.reduce(vector) == np.maximum.reduce(vector):
        return np.broadcast_to(vector[:1].copy(), vector.shape)
    return vector


class Packer:
    """Packs per-cycle vectors as deltas against an earlier vector of the same kind."""

    def __init__(self, ledger: Ledger, limit: int = 256) -> None:
        self._ledger = ledger
        self._limit = limit
        self._bases: dict[tuple[int, str], Packed] = {}
        self._misses: dict[tuple[int, str], int] = {}
        """The number of consecutive vectors of each kind that were stored in full."""

    def pack(self, like: tuple[int, str], vector: Vector) -> Packed:
        """Pack a vector. Vectors with the same `like` key are expected to differ in few elements."""
        misses = self._misses.get(like, 0)
        before = self._bases.get(like) if misses < _MAX_MISSES or misses % _RETRY_INTERVAL == 0 else None
        packed = pack(vector, self._ledger, before)
        if packed.is_base:
            self._misses[like] = misses + 1
            self._bases.pop(like, None)
            self._bases[like] = packed
            if len(self._bases) > self._limit:
                oldest = next(iter(self._bases))
                del self._bases[oldest], self._misses[oldest]
        elif misses:
            self._misses[like] = 0
        return packed

    def clear(self) -> None:
        """Drop the base vectors, so that the next vectors are stored in full."""
        self._bases.clear()
        self._misses.clear()
