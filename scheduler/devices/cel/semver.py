"""Semantic versions, as Kubernetes' CEL library parses and orders them.

Source: k8s.io/apiserver/pkg/cel/library/semverlib.go and github.com/blang/semver/v4.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from typing import Final

_DIGITS: Final = re.compile(r"[0-9]*")
_IDENTIFIER: Final = re.compile(r"[0-9A-Za-z-]+")


@dataclass(slots=True, frozen=True, order=True)
class Semver:
    """A version without its build metadata, ordered by precedence."""

    numbers: tuple[int, ...]
    released: bool
    prerelease: tuple[tuple[bool, int, str], ...]
    """Each identifier as (is alphanumeric, number, text), so that numbers come first."""
    text: str = field(compare=False)
    """The same for all equal versions."""


def parse(text: str) -> Semver:
    """Return the version in `text`. Raises ValueError with Go's message."""
    if not text:
        raise ValueError("Version string empty")
    parts = text.split(".", 2)
    if len(parts) < 3:
        raise ValueError("No Major.Minor.Patch elements found")
    rest, plus, build = parts[2].partition("+")
    patch, dash, prerelease = rest.partition("-")
    numbers = (_number(parts[0], "major"), _number(parts[1], "minor"), _number(patch, "patch"))
    identifiers = tuple(map(_identifier, prerelease.split("."))) if dash else ()
    for part in build.split(".") if plus else ():
        if not part:
            raise ValueError("Build meta data is empty")
        if not _IDENTIFIER.fullmatch(part):
            raise ValueError(f'Invalid character(s) found in build meta data "{part}"')
    return Semver(numbers, not dash, identifiers, f"{parts[0]}.{parts[1]}.{rest}")


def normalize(text: str) -> str:
    """Remove a leading "v" and leading zeros, and add a missing minor and patch number."""
    parts = [re.sub(r"\A0+(?=[0-9])", "", part) for part in text.removeprefix("v").split(".", 2)]
    parts = ["0" + part if len(part) > 1 and not _DIGITS.fullmatch(part[0]) else part for part in parts]
    if len(parts) < 3 and ("+" in parts[-1] or "-" in parts[-1]):
        raise ValueError("short version cannot contain PreRelease/Build meta data")
    return ".".join([*parts, "0", "0"][:3])


def _number(text: str, name: str) -> int:
    if not _DIGITS.fullmatch(text):
        raise ValueError(f'Invalid character(s) found in {name} number "{text}"')
    return _unsigned(text, f"{name.title()} number")


def _identifier(text: str) -> tuple[bool, int, str]:
    if not text:
        raise ValueError("Prerelease is empty")
    if _DIGITS.fullmatch(text):
        return False, _unsigned(text, "Numeric PreRelease version"), ""
    if not _IDENTIFIER.fullmatch(text):
        raise ValueError(f'Invalid character(s) found in prerelease "{text}"')
    return True, 0, text


def _unsigned(digits: str, name: str) -> int:
    if len(digits) > 1 and digits[0] == "0":
        raise ValueError(f'{name} must not contain leading zeroes "{digits}"')
    if not digits or len(digits) > 20 or int(digits) >= 2**64:
        reason = "value out of range" if digits else "invalid syntax"
        raise ValueError(f'strconv.ParseUint: parsing "{digits}": {reason}')
    return int(digits)
