# Type stubs for `_compiled.c`. A wrong array type or shape raises TypeError; a row out of range raises IndexError.

from collections.abc import Sequence
from typing import Any, Literal, TypeAlias

import numpy as np
import numpy.typing as npt

Int64s: TypeAlias = npt.NDArray[np.int64]
Vector: TypeAlias = npt.NDArray[Any]
Rows: TypeAlias = npt.NDArray[np.intp]

# Allocatable and requested, int64[R, n]; nonzero, int64[2, n]; allowed pods and pods, int64[n].
Columns: TypeAlias = tuple[Int64s, Int64s, Int64s, Int64s, Int64s]

# Computes a node's score or fit code: see `formula.py`. Unsupported arguments raise ValueError or OverflowError.
class Formula:
    def __init__(
        self, kind: str, indices: Sequence[int], amounts: Sequence[int], weights: Sequence[int], nonzero: bool
    ) -> None: ...

    # The value of one node; None if a number is not exact.
    def at(self, columns: Columns, row: int, /) -> int | None: ...

    # The values of the given rows, or of the first `rows` rows: int64 scores or uint8 codes. None as for `at`.
    def of(self, columns: Columns, rows: Rows | int, /) -> Vector | None: ...

# See `histogram.py`.
class HistogramSeries:
    bounds: tuple[float, ...]
    sum: float
    counts: list[int]
    count: int
    def __init__(self, bounds: tuple[float, ...]) -> None: ...
    def observe(self, value: float, times: int = 1, /) -> None: ...

# These are documented in `rows.py`. They return False for unsupported vector types.
def known(vector: Vector, rows: Rows, part: Vector, /) -> Vector | Literal[False] | None: ...
def add_up(total: Int64s, rows: Rows | None, vectors: list[Int64s], weights: list[int], /) -> Literal[False] | None: ...
def leaders(totals: Int64s, rows: Rows, /) -> tuple[int, Rows]: ...
def distinct(rows: list[int], values: list[int], first: int, mask: int, /) -> Rows: ...
def narrowed(vector: Vector, /) -> int | npt.NDArray[np.uint8] | Literal[False] | None: ...
