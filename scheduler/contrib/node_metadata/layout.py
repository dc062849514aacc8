"""Parses times by a layout of Go's time package, such as "2006-01-02T15:04:05Z07:00"."""

from __future__ import annotations

import re
from datetime import UTC, datetime
from typing import Final

_MONTHS: Final = "january february march april may june july august september october november december".split()  # noqa: SIM905
_DAYS: Final = "monday tuesday wednesday thursday friday saturday sunday".split()  # noqa: SIM905
_FRACTION: Final = r"(?:[.,]\d+)?"
_ELEMENTS: Final = {
    "January": ("month", f"(?i:{'|'.join(_MONTHS)})"),
    "Jan": ("month", f"(?i:{'|'.join(name[:3] for name in _MONTHS)})"),
    "Monday": ("", f"(?i:{'|'.join(_DAYS)})"),
    "Mon": ("", f"(?i:{'|'.join(name[:3] for name in _DAYS)})"),
    "MST": ("", "[A-Z]{3,5}"),  # As in Go, an abbreviation that is not the local zone's has no offset.
    "2006": ("year", r"\d{4}"),
    "06": ("year", r"\d\d"),
    "01": ("month", r"\d\d"),
    "02": ("day", r"\d\d"),
    "_2": ("day", r" ?\d\d?"),
    "15": ("hour", r"\d\d?"),
    "03": ("hour", "0[0-9]|1[0-2]"),
    "04": ("minute", r"\d\d"),
    "05": ("second", r"\d\d"),
    "1": ("month", r"\d\d?"),
    "2": ("day", r"\d\d?"),
    "3": ("hour", "1[0-2]|0?[0-9]"),
    "4": ("minute", r"\d\d?"),
    "5": ("second", r"\d\d?"),
    "PM": ("half", "AM|PM"),
    "pm": ("half", "am|pm"),
    **{
        f"{sign}07{minutes}": ("zone", rf"{'Z|' if sign == 'Z' else ''}[+-]\d\d{minutes.replace('0', '[0-9]')}")
        for minutes in (":00", "00", "")
        for sign in "Z-"
    },
}
_UNSUPPORTED: Final = ("002", "__2", "070000", "07:00:00")
_TOKENS: Final = re.compile(
    r"[.,](?:0+|9+)(?!\d)|_(?=2006)|" + "|".join(map(re.escape, _ELEMENTS)).replace("Jan|", "Jan(?![a-z])|") + "| +|.",
    re.DOTALL,
)


class Layout:
    """A compiled layout. Raises ValueError for day-of-year and seconds-of-offset elements."""

    def __init__(self, layout: str) -> None:
        if unsupported := [element for element in _UNSUPPORTED if element in layout]:
            raise ValueError(f'the element "{unsupported[0]}" is not supported')
        self._fields: list[str] = []
        pattern, tokens = "", _TOKENS.findall(layout)
        for token, following in zip(tokens, [*tokens[1:], ""], strict=False):
            if token in _ELEMENTS:
                field, text = _ELEMENTS[token]
                self._fields.append(field)
                pattern += f"({text})" + (_FRACTION if field == "second" and not _is_fraction(following) else "")
            elif _is_fraction(token):
                pattern += _FRACTION if token[1] == "9" else rf"[.,]\d{{{len(token) - 1}}}"
            else:
                pattern += " +" if token.startswith(" ") else re.escape(token)
        self._pattern = re.compile(pattern, re.ASCII)

    def parse(self, text: str) -> int:
        """Return whole seconds since 1970. Raises ValueError if the text does not match or is no valid time."""
        match = self._pattern.fullmatch(text)
        if match is None:
            raise ValueError(f"{text!r} does not match the layout")
        found = dict(zip(self._fields, match.groups(), strict=True))
        year, month, hour = found.get("year", "1970"), found.get("month", "1"), int(found.get("hour", "0"))
        if "half" in found and hour <= 12:
            hour = hour % 12 + (12 if found["half"].lower() == "pm" else 0)
        moment = datetime(
            int(year) + (0 if len(year) == 4 else 1900 if year >= "69" else 2000),
            int(month) if month.isdigit() else [name[:3] for name in _MONTHS].index(month[:3].lower()) + 1,
            int(found.get("day", "1")),
            hour,
            int(found.get("minute", "0")),
            int(found.get("second", "0")),
            tzinfo=UTC,
        )
        return int(moment.timestamp()) - _offset(found.get("zone", "Z"))


def _is_fraction(token: str) -> bool:
    return len(token) > 1 and token[0] in ".,"


def _offset(zone: str) -> int:
    if zone == "Z":
        return 0
    digits = zone[1:].replace(":", "")
    return (int(digits[:2]) * 3600 + int(digits[2:] or "0") * 60) * (-1 if zone[0] == "-" else 1)
