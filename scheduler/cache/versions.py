"""Provides earlier versions of vectors that are patched in place.

Holding a `Version` copies nothing. Each patch stores the overwritten values in the previous version and links it to the
next. Restoring walks to a full vector and undoes the patches. Unreferenced versions are freed automatically.
"""

from __future__ import annotations

import sys
from typing import Any, Final

import numpy as np
import numpy.typing as npt

from scheduler.kernels.rows import narrowed

Vector = npt.NDArray[Any]

FULL_EVERY: Final = 128
"""Patches between full copies. This bounds the time to restore a version and the memory that it retains."""
_SHARE: Final = 16
"""A patch of more than one row in this many is stored as a full copy."""

_OBJECT: Final = 88
_ARRAY: Final = sys.getsizeof(np.empty(0, np.int64))
_INT: Final = 32


class Ledger:
    """Counts the bytes that decision records retain."""

    __slots__ = ("bytes",)

    def __init__(self) -> None:
        self.bytes = 0


class Version:
    """The contents of a vector at one moment."""

    __slots__ = ("_age", "_copy", "_cost", "_ledger", "_next", "_owner", "_rows", "_values")

    def __init__(self, owner: Versioned, ledger: Ledger, age: int = 0) -> None:
        self._owner: Versioned | None = owner
        self._ledger = ledger
        self._age = age
        self._copy: Vector | None = None
        self._next: Version | None = None
        self._rows: Any = None
        self._values: Any = None
        self._cost = 0

    def restore(self) -> Vector:
        """Return the contents as a new array, which may have extra entries at the end."""
        chain = []
        version = self
        while version._next is not None:
            chain.append(version)
            version = version._next
        source = version._copy
        if source is None:
            assert version._owner is not None
            source = version._owner.vector
            assert source is not None
        # Copies use the narrowest dtype, but the restored values may need a wider one.
        restored: Vector = source.astype(np.int64) if source.dtype.kind in "iu" else source.copy()
        for step in reversed(chain):
            restored[step._rows] = step._values
        return restored

    def patched(self, vector: Vector, rows: int | npt.NDArray[np.intp], known: Vector | None = None) -> Version:
        """Save rows that are about to be overwritten, and return the next version.

        `known` may supply their current values, in an array that is not modified afterwards.
        """
        ledger, age, count = self._ledger, self._age + 1, 1 if isinstance(rows, int) else len(rows)
        owner = self._owner
        assert owner is not None
        follower = Version(owner, ledger, age)
        if age % FULL_EVERY == 0 or count * _SHARE > len(vector):
            self.keep(vector)
            return follower
        if isinstance(rows, int) or count == 1:
            row = self._rows = rows if isinstance(rows, int) else rows.item()
            self._values = vector[row]
            self._cost = _OBJECT + 2 * _INT
        else:
            self._rows = rows.astype(np.int32)
            self._values = vector[rows] if known is None else known
            self._cost = _OBJECT + 2 * _ARRAY + self._rows.nbytes + self._values.nbytes
        self._owner = None
        self._next = follower
        ledger.bytes += self._cost
        return follower

    def keep(self, vector: Vector) -> None:
        """Copy a vector that is about to be replaced or dropped."""
        self._copy = shrunk(vector)
        self._owner = None
        self._cost = _OBJECT + memory_of(self._copy)
        self._ledger.bytes += self._cost

    def __del__(self) -> None:
        self._ledger.bytes -= self._cost


class Versioned:
    """A vector that notifies its versions of changes. `vector` is None while there is nothing to store."""

    __slots__ = ("_version", "vector")

    def __init__(self) -> None:
        self.vector: Vector | None = None
        self._version: Version | None = None

    def hold(self, ledger: Ledger) -> Version:
        """Return the current version. The vector must exist."""
        version = self._version
        if version is None:
            version = self._version = Version(self, ledger)
        return version

    def before_patch(self, rows: int | npt.NDArray[np.intp], known: Vector | None = None) -> None:
        """Call this before overwriting rows. `known` may supply their current values."""
        if self._version is not None and self.vector is not None:
            self._version = self._version.patched(self.vector, rows, known)

    def before_change(self) -> None:
        """Call this before replacing or dropping the vector."""
        if self._version is not None and self.vector is not None:
            self._version.keep(self.vector)
            self._version = None


def memory_of(array: Vector) -> int:
    """Return an array's size in bytes. A broadcast array counts as one value."""
    if array.ndim and len(array) and not array.strides[0]:
        return 2 * _ARRAY + array.itemsize
    return _ARRAY + array.nbytes


def shrunk(vector: Vector) -> Vector:
    """Return a copy in the narrowest dtype. Uniform integers are stored as one value."""
    if vector.dtype.kind not in "iu" or not len(vector):
        return vector.copy()
    narrow = narrowed(vector)
    if isinstance(narrow, int):
        return np.broadcast_to(np.array([narrow], vector.dtype), vector.shape)
    if narrow is not None:
        return narrow
    lowest, highest = np.minimum.reduce(vector), np.maximum.reduce(vector)
    # A signed type that holds ~highest also holds highest.
    bound = highest if lowest >= 0 else min(lowest, ~highest)
    return vector.astype(np.min_scalar_type(bound))
