"""Generates names for objects with `metadata.generateName`."""

from __future__ import annotations

from typing import Final

_ALPHABET: Final = "bcdfghjklmnpqrstvwxz2456789"
_SUFFIX_LENGTH: Final = 5
_MAX_PREFIX_LENGTH: Final = 58


def generated_name(prefix: str, number: int) -> str:
    """Return a name in the API server's format, with a suffix that encodes `number` instead of a random one."""
    base = len(_ALPHABET)
    suffix = (_ALPHABET[number // base**place % base] for place in reversed(range(_SUFFIX_LENGTH)))
    return prefix[:_MAX_PREFIX_LENGTH] + "".join(suffix)
