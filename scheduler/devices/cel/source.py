"""Respells the parts of an expression that the library's parser or checker would refuse.

The checker has no object types without protobuf. So `x.driver` becomes `x.berth_driver().driver`, where the method
turns a device into a map with that field's type, and leaves a map as it is.
"""

from __future__ import annotations

import json
import re
from dataclasses import replace
from typing import TYPE_CHECKING, Final

from scheduler.devices.cel.values import FIELDS

if TYPE_CHECKING:
    from scheduler.devices.cel.syntax import Node

ACCESSOR: Final = "berth_"
"""The prefix of the method before each field."""

_GAP: Final = r"(?:\s|//[^\n]*+)*+"
# Comments and string literals match too, so that nothing in them is replaced.
_TOKEN: Final = re.compile(
    r"//[^\n]*"
    r"""|\b(?P<bytes>[bB]?)[rR](?P<raw>"{3}|'{3}|["'])(?P<content>.*?)(?:(?P<closed>(?P=raw))|\Z)"""
    r"""|(?P<quote>"{3}|'{3}|["'])(?:\\.?|[^\\])*?(?:(?P=quote)|\Z)"""
    rf"|\.{_GAP}\??{_GAP}(?P<field>{'|'.join(FIELDS)})\b(?!{_GAP}\()"
    rf"|\b(?P<exists_one>exists_one)(?={_GAP}\((?:{_GAP}\w++{_GAP},){{2}})",
    re.DOTALL,
)
_INSERTED: Final = re.compile(rf"\.{ACCESSOR}\w+\(\)")
_POSITION: Final = re.compile(r"(.*?<input>:\d+:)(\d+)(: .*)\n \| (.*)\n \| .*", re.DOTALL)
_NO_FIELD: Final = re.compile(rf"found no matching overload for '{ACCESSOR}(\w+)' applied to '\((.*)\)'")


def respell(expression: str) -> str:
    """Return the text to give to the library."""
    return _TOKEN.sub(_respelled, expression)


def without_accessors(node: Node) -> Node:
    """Return the tree without the methods that `respell` inserted. `dyn(x).driver` also becomes `x.driver`."""
    args = [without_accessors(arg) for arg in node.args]
    field = args[1].literal if node.name == "_?._" else node.name if node.kind in ("select", "has") else None
    if field in FIELDS and args[0].name == f"{ACCESSOR}{field}" and len(args[0].args) == 1:
        args[0] = args[0].args[0]
        while args[0].calls("dyn") and len(args[0].args) == 1:
            args[0] = args[0].args[0]
    return replace(node, args=tuple(args)) if args else node


def as_written(message: str) -> str:
    """Return one of the library's compile errors without the inserted methods."""
    message = _NO_FIELD.sub(r"type '\2' has no field '\1'", message)
    if not (match := _POSITION.fullmatch(message)):
        return message
    start, column, reason, line = match.groups()
    before = int(column) - 1
    before -= sum(min(each.end(), before) - each.start() for each in _INSERTED.finditer(line) if each.start() < before)
    return f"{start}{before + 1}{reason}\n | {_INSERTED.sub('', line)}\n | {'.' * before}^"


def _respelled(match: re.Match[str]) -> str:
    if match["field"]:
        return f".{ACCESSOR}{match['field']}(){match[0]}"
    if match["exists_one"]:
        return "existsOne "  # The library has only this spelling for two variables.
    if match["closed"] and match["content"].endswith("\\"):
        return match["bytes"] + json.dumps(match["content"], ensure_ascii=False)
    return match[0]
