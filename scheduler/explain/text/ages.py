"""Formats API timestamps as relative times."""

from __future__ import annotations

from typing import Final

from scheduler.api.times import parse_time

_UNITS: Final = ((86_400, "d", 3_600, "h"), (3_600, "h", 60, "m"), (60, "m", 1, "s"))
_SINGLE_UNIT_FROM: Final = 10


def seconds_between(earlier: str, later: str) -> float:
    """Return the seconds from one RFC 3339 time to another."""
    return parse_time(later) - parse_time(earlier)


def age(earlier: str, now: str) -> str:
    """Format the time since `earlier` in at most two units, such as 42s, 3m10s, 5h or 12d; "" if it is empty."""
    return span(seconds_between(earlier, now)) if earlier else ""


def until(later: str, now: str) -> str:
    """Format the time until `later` as "now" or "in 3m10s"; "" if it is empty."""
    if not later:
        return ""
    left = seconds_between(now, later)
    return "now" if left <= 0 else f"in {span(left)}"


def span(seconds: float) -> str:
    """Format a duration in at most two units. The smaller unit is omitted if it is zero or the larger reaches 10."""
    whole = max(0, round(seconds))
    for size, unit, smaller, name in _UNITS:
        count, rest = divmod(whole, size)
        if count >= _SINGLE_UNIT_FROM or (count and rest < smaller):
            return f"{count}{unit}"
        if count:
            return f"{count}{unit}{rest // smaller}{name}"
    return f"{whole}s"


def took(seconds: float) -> str:
    """Format a short duration, such as 350µs, 12.3ms or 1.25s."""
    if seconds < 1e-3:
        return f"{seconds * 1e6:.0f}µs"
    return f"{seconds * 1e3:.1f}ms" if seconds < 1 else f"{seconds:.2f}s"
