"""Durations and timestamps with Go's precision and text. Python's own types stop at microseconds.

Source: github.com/google/cel-go/common/types/duration.go and timestamp.go.
"""

from __future__ import annotations

import threading
from dataclasses import dataclass
from datetime import datetime, timedelta
from decimal import Decimal
from typing import Final

from scheduler.api.int64 import truncating_divmod
from scheduler.devices.cel.errors import unsupported

_SECOND: Final = 10**9
_UTC: Final = "Z"


class _Parsed(threading.local):
    def __init__(self) -> None:
        self.offsets: set[str] = set()


parsed: Final = _Parsed()
"""The UTC offsets of the timestamps in the current evaluation. Go prints them, but the library forgets them."""


@dataclass(slots=True, frozen=True, order=True)
class Duration:
    """A length of time."""

    nanoseconds: int

    def __str__(self) -> str:
        seconds, rest = truncating_divmod(self.nanoseconds, _SECOND)
        return f"{Decimal(repr(seconds + rest / 1e9)).normalize():f}s"

    def milliseconds(self) -> int:
        """Return the whole length in milliseconds."""
        return truncating_divmod(self.nanoseconds, 10**6)[0]


@dataclass(slots=True, frozen=True, order=True)
class Timestamp:
    """An instant."""

    second: str
    """The date and time in UTC, as in RFC 3339."""
    fraction: str
    """The decimal places, without trailing zeros."""

    def __str__(self) -> str:
        if len(parsed.offsets) > 1:
            raise unsupported("printing a timestamp in an expression that has several UTC offsets")
        return self._at(next(iter(parsed.offsets), _UTC))

    def as_parsed_from(self, source: object) -> str:
        """Return the text of `timestamp(source)`."""
        return self._at(_offset(source)) if isinstance(source, str | int) else str(self)

    def _at(self, offset: str) -> str:
        local = datetime.fromisoformat(self.second)
        if offset != _UTC:
            local += timedelta(hours=int(offset[:3]), minutes=int(offset[0] + offset[4:]))
        return local.isoformat() + f".{self.fraction}".rstrip(".") + offset


def duration(text: str) -> Duration:
    """Return the duration that the library prints as `text`."""
    return Duration(int(Decimal(text.removesuffix("s")).scaleb(9)))


def timestamp(text: str) -> Timestamp:
    """Return the timestamp that the library prints as `text`."""
    second, _, fraction = text.removesuffix(_UTC).partition(".")
    return Timestamp(second.zfill(len("0001-01-01T00:00:00")), fraction.rstrip("0"))


def note_offset(source: str | int) -> str | int:
    """Record the offset of `timestamp(source)`, and return the argument."""
    parsed.offsets.add(_offset(source))
    return source


def _offset(source: str | int) -> str:
    return _UTC if isinstance(source, int) or source.endswith((_UTC, "+00:00", "-00:00")) else source[-6:]
