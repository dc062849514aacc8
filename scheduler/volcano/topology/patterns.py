"""Matches the RE2 patterns that select nodes by name.

RE2 is available only through the CEL library, which takes about 5 µs for each name. So Python's `re` serves the simple
patterns, for which it means the same and cannot backtrack for long.
"""

from __future__ import annotations

import re
from contextlib import suppress
from typing import TYPE_CHECKING, Final

from scheduler.devices.cel_library import cel_problem

if TYPE_CHECKING:
    from collections.abc import Collection

_ATOM: Final = r"(?:[\w.-]|\\[dw.-]|\[\^?(?:[\w.]-?)+\])"
_SIMPLE: Final = re.compile(rf"(?:{_ATOM}(?:[*+?]|\{{\d\d?(?:,\d\d?)?\}})?|[$^|)]|\((?:\?:)?)*+", re.ASCII)
_CHOICE: Final = re.compile(r"[*+?{(]")
_MAX_CHOICES: Final = 3


def matching(pattern: str, names: Collection[str]) -> set[str]:
    """Return the names that contain a match. Raises ValueError if the pattern is invalid or cannot be evaluated."""
    if _SIMPLE.fullmatch(pattern) and len(_CHOICE.findall(pattern)) <= _MAX_CHOICES:
        with suppress(re.error):
            return set(filter(re.compile(pattern, re.ASCII).search, names))
    if cel_problem():
        raise ValueError("it needs the Python package cel-expr-python")
    from cel_expr_python import cel

    types = {"names": cel.Type.List(cel.Type.STRING), "pattern": cel.Type.STRING}
    program = cel.NewEnv(variables=types).compile("names.filter(n, n.matches(pattern))")
    result = program.eval(data={"names": ["", *names], "pattern": pattern})  # Without names, errors would pass.
    if result.type() == cel.Type.ERROR:
        raise ValueError(str(result.value()))
    return set(result.plain_value()) - {""}
