"""Converts between RFC 3339 timestamps and Unix seconds."""

from __future__ import annotations

import re
from datetime import UTC, datetime, timedelta
from fractions import Fraction
from functools import lru_cache
from typing import Final

_RFC3339: Final = re.compile(
    r"(-?[0-9]{4,12})(-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2})"
    r"(?:[.,]([0-9]+))?(?:Z|([+-])([0-9]{2}):([0-9]{2}))"
)
_EPOCH: Final = datetime(1970, 1, 1, tzinfo=UTC)

# The API server sends years that datetime lacks: 0000, and -0001 or 10000 after it converts a time zone. The calendar
# repeats every 400 years, so dates are shifted by whole eras of that length.
_ERA_YEARS: Final = 400
_ERA_SECONDS: Final = 146_097 * 86_400


@lru_cache(maxsize=8_192)
def parse_time(text: str) -> float:
    """Return an RFC 3339 time as Unix seconds, rounded to the nearest float.

    Raises ValueError if the text is not an RFC 3339 time.
    """
    match = _RFC3339.fullmatch(text) if len(text) <= 64 else None
    if match is None:
        raise ValueError(f"{text[:64]!r} is not a time like 2006-01-02T15:04:05Z")
    year, rest, fraction, sign, hours, minutes = match.groups()
    eras, years = divmod(int(year) - _EPOCH.year, _ERA_YEARS)
    try:
        moment = datetime.fromisoformat(f"{_EPOCH.year + years}{rest}+00:00")
    except ValueError as error:
        raise ValueError(f"{text!r} is not a time: {error}") from error
    seconds = (moment - _EPOCH) // timedelta(seconds=1) + eras * _ERA_SECONDS
    if sign is not None:
        if int(hours) > 24 or int(minutes) > 59:
            raise ValueError(f"{text!r} is not a time: its time zone offset is out of range")
        offset = int(hours) * 3600 + int(minutes) * 60
        seconds -= offset if sign == "+" else -offset
    if not fraction:
        return float(seconds)
    return float(seconds + Fraction(int(fraction), 10 ** len(fraction)))


def format_time(seconds: float) -> str:
    """Format Unix seconds as RFC 3339, in UTC with microsecond precision."""
    whole, micros = divmod(round(seconds * 1_000_000), 1_000_000)
    eras, whole = divmod(whole, _ERA_SECONDS)
    moment = _EPOCH + timedelta(seconds=whole)
    year = moment.year + eras * _ERA_YEARS
    return f"{'-' if year < 0 else ''}{abs(year):04d}-{moment:%m-%dT%H:%M:%S}.{micros:06d}Z"
