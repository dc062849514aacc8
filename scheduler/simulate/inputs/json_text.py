"""Parses JSON input for `-f`: concatenated values, with the pods and nodes of a list decoded directly."""

from __future__ import annotations

import json
import math
import re
from collections import Counter
from functools import partial
from typing import Any, Final

import msgspec

from scheduler.api.meta import Model
from scheduler.api.resources import KINDS
from scheduler.api.stored import decode_stored
from scheduler.simulate.inputs.duplicate_keys import duplicate_key_warning

_LIST: Final = "List"
_ITEMS_KEY: Final = b'"items"'
_SPACE: Final = re.compile(r"[ \t\r\n]*")


class _List(msgspec.Struct, rename="camel"):
    api_version: str
    kind: str
    items: list[msgspec.Raw]


class _Head(msgspec.Struct, rename="camel"):
    api_version: Any = msgspec.UNSET
    kind: Any = msgspec.UNSET


_as_list: Final = msgspec.json.Decoder(_List).decode
_as_head: Final = msgspec.json.Decoder(_Head).decode


def json_values(text: bytes, warnings: list[str] | None = None) -> list[Any] | None:
    """Parse concatenated JSON values. Return None if the text is not JSON, such as flow-style YAML.

    If the text is a single list, as kubectl writes it, items in the API server's stored form are decoded directly into
    `Model` objects. Duplicate keys elsewhere go to `warnings`. Raises ValueError for NaN and for joined objects.
    """
    hook = partial(_check_keys, [] if warnings is None else warnings)
    checker = json.JSONDecoder(
        object_pairs_hook=hook, parse_constant=_check_finite, parse_float=_check_finite, parse_int=str
    )
    try:
        listed = _as_list(text)
        if listed.kind.endswith(_LIST) and _has_one_items_key(text, listed):
            kind = listed.kind.removesuffix(_LIST)
            named = (listed.api_version, kind) if kind else ("", "")
            items = [_item(raw, *named) for raw in listed.items]
            for raw, item in zip(listed.items, items, strict=True):
                if not isinstance(item, Model):
                    checker.decode(bytes(raw).decode())
            return [{"apiVersion": listed.api_version, "kind": listed.kind, "items": items}]
    except (msgspec.DecodeError, RecursionError):
        pass
    return _parse_concatenated(text.decode(), checker)


def _check_finite(text: str) -> None:
    if not math.isfinite(float(text)):
        raise ValueError(f"{text} is not a valid JSON number")


def _has_one_items_key(text: bytes, listed: _List) -> bool:
    others = text.count(_ITEMS_KEY) - 1
    return others == 0 or others == sum(bytes(raw).count(_ITEMS_KEY) for raw in listed.items)


def _check_keys(warnings: list[str], pairs: list[tuple[str, Any]]) -> None:
    mapping = dict(pairs)
    if len(mapping) < len(pairs):
        counts = Counter(key for key, _ in pairs)
        warnings += [duplicate_key_warning(key, mapping) for key, count in counts.items() if count > 1]


def _item(raw: msgspec.Raw, api_version: str, kind: str) -> Any:
    """Decode a list item, whose apiVersion and kind default to the list's. Raises DecodeError and RecursionError."""
    try:
        head = _as_head(raw)
    except msgspec.ValidationError:  # not an object
        return msgspec.json.decode(raw)
    if head.kind is not msgspec.UNSET:
        kind = head.kind
    if head.api_version is not msgspec.UNSET:
        api_version = head.api_version
    type_ = KINDS.get((api_version, kind)) if isinstance(api_version, str) and isinstance(kind, str) else None
    found = decode_stored(type_, raw) if type_ is not None else None
    return found if found is not None else msgspec.json.decode(raw)


def _parse_concatenated(text: str, checker: json.JSONDecoder) -> list[Any] | None:
    values: list[Any] = []
    position = _skip_whitespace(text, 0)
    try:
        while position < len(text):
            _, end = checker.raw_decode(text, position)
            values.append(json.loads(text[position:end]))
            position = _skip_whitespace(text, end)
    except (json.JSONDecodeError, RecursionError):
        return None
    return values


def _skip_whitespace(text: str, position: int) -> int:
    found = _SPACE.match(text, position)
    return position if found is None else found.end()
