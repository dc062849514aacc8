"""Reads numbers as Go's strconv.ParseFloat does."""

from __future__ import annotations

import math
import re
from typing import Final

_DIGITS: Final = "[0-9]+(?:_[0-9]+)*"
_HEX_DIGITS: Final = "[0-9a-f]+(?:_[0-9a-f]+)*"
_FLAGS: Final = re.ASCII | re.IGNORECASE
_DECIMAL: Final = re.compile(rf"[+-]?(?:{_DIGITS}(?:\.(?:{_DIGITS})?)?|\.{_DIGITS})(?:e[+-]?{_DIGITS})?", _FLAGS)
_HEXADECIMAL: Final = re.compile(
    rf"[+-]?0x(?:_?{_HEX_DIGITS}(?:\.(?:{_HEX_DIGITS})?)?|\.{_HEX_DIGITS})p[+-]?{_DIGITS}", _FLAGS
)


def parse_number(text: str) -> int:
    """Return a number without its fraction. Raises ValueError, also for NaN and magnitudes of 2^63 or more.

    On x86-64, Go converts those to the score that marks an invalid value.
    """
    if _DECIMAL.fullmatch(text):
        value = float(text)
    elif _HEXADECIMAL.fullmatch(text):
        try:
            value = float.fromhex(text.replace("_", ""))
        except OverflowError:
            value = math.inf
    else:
        raise ValueError(f"{text!r} is not a number")
    if abs(value) >= 2**63:
        raise ValueError(f"{text!r} is out of range")
    return int(value)
