"""A configuration value that is never printed."""

from __future__ import annotations

from typing import Final

REDACTED: Final = "(redacted)"


class Secret:
    """A text that appears as `shown` in `berth config`, /configz, errors and logs. Equal texts compare equal."""

    __slots__ = ("_shown", "_text")

    def __init__(self, text: str, shown: str = REDACTED) -> None:
        self._text = text
        self._shown = shown

    def reveal(self) -> str:
        """Return the text."""
        return self._text

    def __repr__(self) -> str:
        return self._shown

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Secret) and self._text == other._text

    def __hash__(self) -> int:
        return hash(self._text)
