"""Meters regular expressions, and builds `find` and `findAll` from the library's `regex.replace`.

A short pattern can compile to a large RE2 program, and may come from an attribute. Its cost is therefore counted during
the evaluation. Source: k8s.io/apiserver/pkg/cel/library/regex.go.
"""

from __future__ import annotations

import re
import threading
from typing import Final

from scheduler.devices.cel.cost import LIMIT

_MARK: Final = "\ufdd0"  # a Unicode noncharacter
MARKED_MATCH: Final = f"{_MARK}\\0{_MARK}"
"""The replacement that puts each match between two marks."""

TOO_EXPENSIVE: Final = "operation cancelled: the regular expressions are too expensive; use smaller repetition counts"

_REPETITION: Final = re.compile(r"\{([0-9]{1,4})(?:,([0-9]{0,4}))?\}")
_MAX_REPETITION: Final = 1000  # RE2's limit, also for nested repetitions
# Instructions for a class such as [^a], and for one such as \pL.
_CLASS, _UNICODE_CLASS = 10, 1500


class _Meter(threading.local):
    spent = 0


meter: Final = _Meter()
"""The cost of the regular expressions in the current evaluation, in the units of `cost.LIMIT`."""


def before_match(text: str, pattern: str) -> list[str]:
    """Charge for one search, and return the arguments."""
    return _charged(text, pattern, len(text) // 8)


def before_find(text: str, pattern: str) -> list[str]:
    """Charge for marking all matches, and return the arguments. Each search may read the rest of the text."""
    if _MARK in text:
        raise ValueError("find and findAll are not supported by Berth for a string that contains U+FDD0")
    return _charged(text, pattern, len(text) ** 2 // 64)


def all_marked(marked: str, limit: int = -1) -> list[str]:
    """Return the first `limit` marked matches, or all if it is negative."""
    return marked.split(_MARK)[1::2][: None if limit < 0 else limit]


def first_marked(marked: str) -> str:
    """Return the first marked match, or ""."""
    return "".join(all_marked(marked, 1))


def _charged(text: str, pattern: str, reading: int) -> list[str]:
    meter.spent += _program_size(pattern) * (20 + reading)
    if meter.spent > LIMIT:
        raise ValueError(TOO_EXPENSIVE)
    return [text, pattern]


def _program_size(pattern: str) -> int:
    counts = [max(int(low), int(high or 0), 1) for low, high in _REPETITION.findall(pattern)]
    unicode_classes = pattern.count("\\p") + pattern.count("\\P")
    size = len(pattern) + (unicode_classes + sum(counts)) * (_UNICODE_CLASS if unicode_classes else _CLASS)
    factor = 1
    for group in re.finditer(r"\)" + _REPETITION.pattern, pattern):
        factor = min(factor * max(int(group[1]), int(group[2] or 0), 1), _MAX_REPETITION)
    return size * factor
