"""Go's arithmetic on vectors, where it differs from NumPy's, and the formulas that several plugins share."""

from __future__ import annotations

from typing import Any, Final

import numpy as np
import numpy.typing as npt

Int64s = npt.NDArray[np.int64]

MAX_NODE_SCORE: Final = 100

_EXACT: Final = 1 << 53


def divide(dividends: Int64s, divisors: Int64s | int, *, bound: int) -> Int64s:
    """Return int64 quotients, truncated toward zero like Go's `/`. No divisor may be 0.

    `bound` limits the magnitude of all operands. Below 2**53 the division uses floats, which is exact and twice as
    fast.
    """
    if bound < _EXACT:
        truncated: Int64s = (dividends / divisors).astype(np.int64)
        return truncated
    quotients: Int64s = dividends // divisors
    quotients += (quotients < 0) & (quotients * divisors != dividends)
    return quotients


def some(values: npt.NDArray[Any]) -> bool:
    """Return `values.any()`, with less overhead on short vectors."""
    return bool(np.count_nonzero(values))


def every(values: npt.NDArray[Any]) -> bool:
    """Return `values.all()`, with less overhead on short vectors."""
    return bool(np.count_nonzero(values) == values.size)


def bounds(values: npt.NDArray[Any]) -> tuple[int, int]:
    """Return the minimum and maximum of a non-empty integer vector."""
    return int(np.minimum.reduce(values)), int(np.maximum.reduce(values))


def normalize(scores: Int64s, *, reverse: bool = False) -> Int64s:
    """Scale scores so that the highest becomes 100. With `reverse`, subtract the results from 100.

    If no score is above 0, they are unchanged (with `reverse`, all become 100).
    Source: pkg/scheduler/framework/plugins/helper/normalize_score.go.
    """
    highest = int(np.maximum.reduce(scores, initial=0))
    if highest == 0:
        return np.full(len(scores), MAX_NODE_SCORE, np.int64) if reverse else scores
    shares = divide(MAX_NODE_SCORE * scores, highest, bound=MAX_NODE_SCORE * highest)
    return MAX_NODE_SCORE - shares if reverse else shares
