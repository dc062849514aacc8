"""Parses numbers, durations, times and quantities as people and spreadsheets write them.

Every function raises ValueError for an invalid or ambiguous text. The message says what to write instead.
"""

from __future__ import annotations

import re
from datetime import UTC, datetime
from decimal import Decimal
from functools import cached_property
from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.api.quantity import milli_value
from scheduler.api.resource_names import CPU, is_extended

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

SECONDS: Final = {
    name: Decimal(seconds)
    for names, seconds in (
        ("ms millisecond milliseconds", "0.001"),
        ("s sec secs second seconds", "1"),
        ("m min mins minute minutes", "60"),
        ("h hr hrs hour hours", "3600"),
        ("d day days", "86400"),
    )
    for name in names.split()
}
SUFFIXES: Final = {
    **dict.fromkeys(("b", "bytes", "core", "cores"), ""),
    **dict.fromkeys(("m", "milli", "millicores"), "m"),
    **{f"{letter}i{end}": f"{letter.upper()}i" for letter in "kmgt" for end in ("", "b")},
    **{f"{letter.lower()}b": letter for letter in "kMGT"},
}
"""The suffix of a Kubernetes quantity for each unit, in lower case."""

_LONGEST: Final = 100 * 365 * 86_400
_PLAIN: Final = re.compile(r"\+?(\d+\.?\d*|\.\d+)([eE][-+]?\d{1,2})?")
_AMBIGUOUS: Final = re.compile(r"[1-9]\d{0,2}([.,])\d{3}")
_GROUPED: Final = re.compile(r"[1-9]\d{0,2}([.,\s'\u2019])\d{3}(?:\1\d{3})*(?:(?!\1)[.,]\d+)?")
_FRACTION: Final = re.compile(r"(?:\d*|[\d.]+(?=,)|[\d,]+(?=\.))([.,])\d+")
_WITH_UNIT: Final = re.compile(r"([\d.,](?:[\d.,\s'\u2019]*\d)?)\s*([A-Za-z]+)\s*")
_CLOCK: Final = re.compile(r"(?:(\d+)(?:-| days?,? ))?(\d+):([0-5]\d):([0-5]\d(?:[.,]\d+)?)")
_DATE: Final = re.compile(
    r"(\d{1,4})([-/.])(\d{1,2})\2(\d{1,4})(?:(?:T|,?\s+)(\d{1,2})(:\d\d.*?)\s*([AP]M)?)?", re.IGNORECASE
)


class Moment(NamedTuple):
    """A time in seconds, and its form. Times of different forms cannot be compared."""

    seconds: float
    form: str


OFFSET: Final = "an offset"


class Notation:
    """A file's way of writing values. `cells` returns all of them, and is called only to resolve an ambiguous one.

    `decimal_point` says that a point is a decimal mark unless the file shows otherwise.
    """

    def __init__(self, cells: Callable[[], Iterable[str]] = tuple, *, decimal_point: bool = True) -> None:
        self._cells, self._decimal_point = cells, decimal_point

    @cached_property
    def _decimal_marks(self) -> set[str]:
        matches = (_FRACTION.fullmatch(cell) for cell in self._cells() if not _AMBIGUOUS.fullmatch(cell))
        return {match[1] for match in matches if match}

    @cached_property
    def _day_first(self) -> set[bool]:
        dates = [(int(match[1]), int(match[3])) for match in map(_DATE.fullmatch, self._cells()) if match]
        return {first > 12 for first, second in dates if 12 < max(first, second) <= 31}

    def number(self, text: str) -> Decimal:
        """Return a number that is not negative."""
        if match := _AMBIGUOUS.fullmatch(text):
            marks = self._decimal_marks or ({"."} if self._decimal_point and match[1] == "." else set())
            whole, decimal = text.replace(match[1], ""), text.replace(",", ".")
            if len(marks) != 1:
                raise ValueError(f"it could mean {whole} or {float(decimal):g}; write {whole} or {text}0")
            return Decimal(decimal if match[1] in marks else whole)
        if match := _GROUPED.fullmatch(text):
            text = text.replace(match[1], "")
        if not _PLAIN.fullmatch(text := text.replace(",", ".")):
            raise ValueError("it must not be negative" if text.startswith("-") else "it is not a number")
        return Decimal(text)

    def whole(self, text: str) -> int:
        """Return a whole number, which may be negative."""
        if (value := self.number(text.removeprefix("-"))) != int(value):
            raise ValueError("it is not a whole number")
        return -int(value) if text.startswith("-") else int(value)

    def duration(self, text: str, unit: str = "") -> float:
        """Return the seconds in "90", "1h30m", "2 days" or "1:30:00". A bare number is in `unit`, or in seconds."""
        if text.isdecimal() and not unit:
            seconds: float = int(text)
        elif match := _CLOCK.fullmatch(text):
            days, hours, minutes, rest = (float(part.replace(",", ".")) for part in match.groups("0"))
            seconds = ((days * 24 + hours) * 60 + minutes) * 60 + rest
        elif re.fullmatch(r"\d+:\d\d", text):
            raise ValueError(f"it could be hours or minutes; write {text}:00 or 0:{text:0>5}")
        elif (parts := _WITH_UNIT.findall(text)) and not _WITH_UNIT.sub("", text):
            if unknown := [name for _, name in parts if name.lower() not in SECONDS]:
                raise ValueError(f"{unknown[0]} is not a unit of time; use s, m, h or d")
            seconds = float(sum(self.number(amount) * SECONDS[name.lower()] for amount, name in parts))
        elif re.fullmatch(r"[-+\d.,\s'\u2019eE]+", text):
            seconds = float(self.number(text) * SECONDS[unit or "s"])
        else:
            raise ValueError("write seconds, a duration such as 1h30m, or a time such as 2026-03-01 09:30:00")
        if seconds > _LONGEST:
            raise ValueError("it is more than 100 years; if it is in milliseconds, add (ms) to the column's name")
        return seconds

    def moment(self, text: str, unit: str = "") -> Moment:
        """Return a date with an optional time and zone, or an offset in the form of a duration."""
        if text.isdecimal() or not (match := _DATE.fullmatch(text)) or _GROUPED.fullmatch(text):
            return Moment(self.duration(text, unit), OFFSET)
        hour = int(match[5] or 0)
        if match[7]:
            hour = hour % 12 + (12 if match[7].upper() == "PM" else 0)
        rest = (match[6] or ":00").upper().removesuffix("UTC").replace(" ", "")
        rest += "Z" if text.upper().endswith("UTC") and "+" not in rest else ""
        year, month, day = self._date(match[1], match[2], match[3], match[4])
        try:
            found = datetime.fromisoformat(f"{year:04}-{month:02}-{day:02}T{hour:02}{rest}")
        except ValueError:
            raise ValueError("it is not a valid time; write it like 2026-03-01 09:30:00") from None
        if found.tzinfo is None:
            return Moment(found.replace(tzinfo=UTC).timestamp(), "a date without a time zone")
        return Moment(found.timestamp(), "a date with a time zone")

    def _date(self, first: str, mark: str, second: str, third: str) -> tuple[int, int, int]:
        if len(first) == 4:
            return int(first), int(second), int(third)
        orders = {True} if mark == "." else self._day_first
        if len(third) != 4 or len(orders) != 1:
            raise ValueError("the order of day, month and year is ambiguous; write dates like 2026-03-01")
        return (int(third), int(second), int(first)) if True in orders else (int(third), int(first), int(second))

    def quantity(self, resource: str, text: str, unit: str = "") -> str:
        """Return a request as a Kubernetes quantity, or "" if it is zero. A bare number is in `unit`."""
        if match := _WITH_UNIT.fullmatch(text):
            text, unit = match.groups()
        suffix = unit if unit in ("k", "M", "G", "T", "Pi") else SUFFIXES.get(unit.lower(), None if unit else "")
        if suffix is None:
            raise ValueError(f"{unit} is not a unit; write a quantity such as 500m or 4Gi")
        if not (amount := self.number(text)):
            return ""
        found = f"{amount.normalize():f}{suffix}"
        if resource != CPU and not is_extended(resource):
            if not unit or suffix == "m":
                raise ValueError(f"its unit is unclear; write {text}Mi or {text}Gi, or add (MiB) to the column's name")
        elif resource == CPU and suffix not in ("", "m"):
            raise ValueError("write cores, such as 0.5, or millicores, such as 500m")
        elif resource != CPU and milli_value(found) % 1000:
            raise ValueError("an extended resource comes in whole units; share devices through the column claim")
        return found
