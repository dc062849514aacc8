"""Parses label selectors in kubectl syntax."""

from __future__ import annotations

import re
from typing import Final

from scheduler.api.selectors import DOES_NOT_EXIST, EXISTS, IN, NOT_IN, Selector, SelectorError, new_requirement

_SET: Final = re.compile(r"\s*([^\s!=(),]+)\s+(in|notin)\s*\(([^()]*)\)\s*")
_EQUAL: Final = re.compile(r"\s*([^\s!=(),]+)\s*(==|!=|=)\s*([^\s!=(),]*)\s*")
_EXISTS: Final = re.compile(r"\s*(!?)\s*([^\s!=(),]+)\s*")
_OPERATORS: Final = {"in": IN, "notin": NOT_IN, "=": IN, "==": IN, "!=": NOT_IN}


def selector_from_text(text: str) -> Selector:
    """Parse a selector as kubectl -l takes it: "a=b,c!=d,e in (f,g),h,!i". Raises SelectorError."""
    requirements = []
    place = 0
    while place < len(text):
        if match := _SET.match(text, place):
            key, operator, listed = match.groups()
            values = tuple(value.strip() for value in listed.split(","))
        elif match := _EQUAL.match(text, place):
            key, operator, value = match.groups()
            values = (value,)
        elif match := _EXISTS.match(text, place):
            operator, key, values = (DOES_NOT_EXIST if match[1] else EXISTS), match[2], ()
        else:
            raise SelectorError([f"{text!r} is not a label selector: invalid syntax at {text[place:]!r}"])
        place = match.end()
        if place < len(text):
            if text[place] != ",":
                raise SelectorError([f"{text!r} is not a label selector: a comma is missing before {text[place:]!r}"])
            place += 1
        try:
            requirements.append(new_requirement(key, _OPERATORS.get(operator, operator), values))
        except SelectorError as exc:
            raise SelectorError([f"{text!r} is not a label selector: {exc}"]) from exc
    return Selector(tuple(requirements))
