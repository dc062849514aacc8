"""Finds the distinct codes in a filter's result."""

from __future__ import annotations

from typing import Any, Final

import numpy as np
import numpy.typing as npt

Codes = npt.NDArray[Any]

_SHORT: Final = 64
_HIGH: Final = 64


def codes_in(codes: Codes) -> list[int]:
    """Return the distinct non-zero codes in ascending order. Optimised for few, small codes."""
    if len(codes) <= _SHORT:
        return sorted({code for code in codes.tolist() if code})
    highest = int(np.maximum.reduce(codes))
    if highest > _HIGH:
        return [code for code in np.unique(codes).tolist() if code]
    return [code for code in range(1, highest + 1) if code == highest or np.count_nonzero(codes == code)]
