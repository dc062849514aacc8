"""Parses times by a layout of Go's time package, such as "2006-01-02T15:04:05Z07:00"."""

from __future__ import annotations

import re
from datetime import date
from typing import Final

_MONTHS: Final = "january february march april may june july august september october november december".split()  # noqa: SIM905
_DAYS: Final = "monday tuesday wednesday thursday friday saturday sunday".split()  # noqa: SIM905
_SHORT_MONTHS: Final = [name[:3] for name in _MONTHS]
_FRACTION: Final = r"(?:[.,]\d+)?"
_HOURS: Final = r"[+-]0*(?:2[0-3]|1?\d)(?!\d)"
_ZONE_NAME: Final = rf"UTC|ChST|MeST|GMT(?:{_HOURS})?|(?=...){_HOURS}|(?:[A-Z]{{3}}|[A-Z]{{3,4}}T|WITA)(?![A-Z])"
_ELEMENTS: Final = {
    "January": ("month", f"(?i:{'|'.join(_MONTHS)})"),
    "Jan": ("month", f"(?i:{'|'.join(_SHORT_MONTHS)})"),
    "Monday": ("", f"(?i:{'|'.join(_DAYS)})"),
    "Mon": ("", f"(?i:{'|'.join(name[:3] for name in _DAYS)})"),
    "MST": ("zone name", _ZONE_NAME),
    "2006": ("year", r"\d{4}"),
    "06": ("short year", r"[+\-\d]\d"),
    "002": ("day of year", r"\d{3}"),
    "__2": ("day of year", r" {0,2}\d{1,3}"),
    "01": ("month", r"0[1-9]|1[0-2]"),
    "02": ("day", r"\d\d"),
    "_2": ("day", r" ?\d\d?"),
    "15": ("hour", r"[01]\d|2[0-3]|\d(?!\d)"),
    "03": ("hour", r"0\d|1[0-2]"),
    "04": ("minute", r"[0-5]\d"),
    "05": ("second", r"[0-5]\d"),
    "1": ("month", r"0[1-9]|1[0-2]|[1-9](?!\d)"),
    "2": ("day", r"\d\d?"),
    "3": ("hour", r"0\d|1[0-2]|\d(?!\d)"),
    "4": ("minute", r"[0-5]\d|\d(?!\d)"),
    "5": ("second", r"[0-5]\d|\d(?!\d)"),
    "PM": ("half", "AM|PM"),
    "pm": ("half", "am|pm"),
    **{
        f"{sign}07{rest}": ("offset", rf"{zulu}[+-](?:[01]\d|2[0-4])" + rest.replace("00", r"(?:[0-5]\d|60)"))
        for rest in ("0000", ":00:00", "00", ":00", "")
        for sign, zulu in (("Z", "Z|"), ("-", ""))
    },
}
"""The field and pattern of each element. An element comes before those that it starts with."""
_TOKENS: Final = re.compile(
    r"[.,](?:0+|9+)(?!\d)|_(?=2006)|"
    + "|".join(re.escape(name) + ("(?![a-z])" if name in ("Jan", "Mon") else "") for name in _ELEMENTS)
    + "| +|.",
    re.ASCII | re.DOTALL,
)
_ERA_YEARS: Final = 400
_ERA_DAYS: Final = 146_097
"""The calendar repeats after an era, which lets `date` handle the year 0."""


class Layout:
    """A compiled layout. As in Go, any text is one. `has_year` is false if its times fall in the year 0."""

    def __init__(self, layout: str) -> None:
        self._fields: list[str] = []
        tokens, pattern = _TOKENS.findall(_as_bytes(layout)), ""
        for index, token in enumerate(tokens):
            if token in _ELEMENTS:
                field, text = _ELEMENTS[token]
                self._fields.append(field)
                following = (each for each in tokens[index + 1 :] if each in _ELEMENTS or _is_fraction(each))
                extra = _FRACTION if field == "second" and not _is_fraction(next(following, "")) else ""
                text = f"({text}){extra}"
            elif _is_fraction(token):
                text = _FRACTION if token[1] == "9" else _fixed_fraction(len(token) - 1)
            else:
                text = r" +|\Z" if token.startswith(" ") else re.escape(token)
            pattern += f"(?>{text})"  # Go never gives back what an element has read.
        self._pattern = re.compile(pattern, re.ASCII | re.DOTALL)
        self.has_year = "year" in self._fields or "short year" in self._fields

    def parse(self, text: str) -> int:
        """Return whole seconds since 1970. Raises ValueError if the text does not match or is no valid time."""
        match = self._pattern.fullmatch(_as_bytes(text))
        if match is None:
            raise ValueError(f"{text!r} does not match the layout")
        values = list(zip(self._fields, match.groups(), strict=True))
        found = dict(map(_as_number, values))
        hour, halves = found.get("hour", 0), {value.lower() for field, value in values if field == "half"}
        if "pm" in halves and hour < 12:
            hour += 12
        elif "am" in halves and hour == 12:
            hour = 0
        # UTC overrides an offset, and other zone names have none. Go marks a missing offset as -1.
        offset = found.get("offset", -1)
        if offset == -1 or ("offset", "Z") in values or ("zone name", "UTC") in values:
            offset = 0
        return ((_days(found) * 24 + hour) * 60 + found.get("minute", 0)) * 60 + found.get("second", 0) - offset


def _as_bytes(text: str) -> str:
    """Return one character for each byte, because Go counts bytes."""
    return text.encode(errors="surrogatepass").decode("latin-1")


def _is_fraction(token: str) -> bool:
    return len(token) > 1 and token[0] in ".,"


def _fixed_fraction(width: int) -> str:
    """Return the pattern of a fraction. Go reads its first nine characters as a signed integer, and skips the rest."""
    read = min(width, 9)
    return rf"[.,](?:[+\d]\d{{{read - 1}}}|-0{{{read - 1}}}).{{{width - read}}}"


def _as_number(element: tuple[str, str]) -> tuple[str, int]:
    field, text = element
    if field == "short year":
        return "year", int(text) + (1900 if int(text) >= 69 else 2000)
    if field == "month" and text.isalpha():
        return field, _SHORT_MONTHS.index(text[:3].lower()) + 1
    if field == "offset" and text != "Z":
        digits = text[1:].replace(":", "").ljust(6, "0")
        return field, (int(digits[:2]) * 3600 + int(digits[2:4]) * 60 + int(digits[4:])) * (-1 if text[0] == "-" else 1)
    return (field, int(text)) if text.strip().isdigit() else ("", 0)


def _days(found: dict[str, int]) -> int:
    """Return the days since 1970. Raises ValueError for a day that does not exist or contradicts another field."""
    eras, year = divmod(found.get("year", 0) - 2000, _ERA_YEARS)
    year += 2000
    if (number := found.get("day of year")) is None:
        day = date(year, found.get("month", 1), found.get("day", 1))
    else:
        day = date.fromordinal(date(year, 1, 1).toordinal() + number - 1)
        if day != date(year, found.get("month", day.month), found.get("day", day.day)):
            raise ValueError(f"the day of the year {number} does not match the date")
    return (day - date(1970, 1, 1)).days + eras * _ERA_DAYS
