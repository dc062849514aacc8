"""Compiles the RE2 patterns that select nodes by name, which consist of lowercase letters, digits, "-" and "."."""

from __future__ import annotations

import re
import warnings
from typing import Final

_CLASSES: Final = {"alnum": "a-z0-9", "alpha": "a-z", "digit": "0-9", "lower": "a-z", "word": r"\w", "xdigit": "0-9a-f"}
_TOKEN: Final = re.compile(r"\\.|\[:(\^?\w+):\]|\(\?(?:[=!>#(]|<[=!]|P=)|[*+?}]\+|\{,", re.DOTALL)
_OTHER_MEANING: Final = frozenset(rf"\{letter}" for letter in "123456789NUZu")


def compile_pattern(pattern: str) -> re.Pattern[str]:
    """Return an equivalent Python pattern. Raises ValueError if it is invalid, or if the two syntaxes disagree."""
    try:
        with warnings.catch_warnings(action="ignore"):  # about "[[" and "--", which both read as plain characters
            return re.compile(_TOKEN.sub(_translate, pattern), re.ASCII)
    except (re.error, OverflowError, RecursionError) as exc:
        raise ValueError(str(exc)) from exc


def _translate(match: re.Match[str]) -> str:
    token = match[0]
    if match[1] in _CLASSES:
        return _CLASSES[match[1]]
    if token.startswith("\\") and token not in _OTHER_MEANING:
        return r"\Z" if token == r"\z" else token
    raise ValueError(f'"{token}" is not supported')
