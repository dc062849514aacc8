"""Reads `field_inventory.yaml`, which says what Berth does with each API field, and finds the fields that it lacks."""

from __future__ import annotations

from functools import cache
from importlib import resources
from typing import TYPE_CHECKING, Any, Final, NamedTuple

import yaml

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

READ: Final = "read"
UNSUPPORTED: Final = "unsupported"
IRRELEVANT: Final = "irrelevant"


class Field(NamedTuple):
    """A field's mark, and the type of its value, of its items or, if `is_map`, of its values ("" for a leaf)."""

    mark: str
    type: str = ""
    is_map: bool = False


class Inventory(NamedTuple):
    """The fields of each API type by their JSON names, and the apiVersion of each type that is a kind."""

    types: Mapping[str, Mapping[str, Field]]
    kinds: Mapping[str, str]


@cache
def inventory() -> Inventory:
    """Return the inventory."""
    text = resources.files("scheduler.api").joinpath("field_inventory.yaml").read_text(encoding="utf-8")
    entries = yaml.load(text, Loader=getattr(yaml, "CBaseLoader", yaml.BaseLoader))
    kinds = {name: entry.pop("apiVersion") for name, entry in entries.items() if "apiVersion" in entry}
    return Inventory({name: dict(_fields(entry)) for name, entry in entries.items()}, kinds)


def _fields(entry: Mapping[str, str]) -> Iterator[tuple[str, Field]]:
    for mark, words in entry.items():
        for name, _, type_ in (word.partition("=") for word in words.split()):
            yield name, Field(mark, type_.removeprefix("*"), type_.startswith("*"))


def is_inventoried(document: Mapping[str, Any]) -> bool:
    """Return whether the inventory has a document's kind and apiVersion."""
    kind = document.get("kind")
    return isinstance(kind, str) and inventory().kinds.get(kind, "") == document.get("apiVersion")


def unknown_fields(document: Mapping[str, Any]) -> Iterator[str]:
    """Yield the path of each field that no known release has. A kind outside the inventory has none."""
    if is_inventoried(document):
        yield from _unknown(document["kind"], document, "")


def _unknown(type_: str, value: Any, path: str) -> Iterator[str]:
    if isinstance(value, list):
        for index, item in enumerate(value):
            yield from _unknown(type_, item, f"{path}[{index}]")
    elif isinstance(value, dict):
        fields = inventory().types[type_]
        for key, item in value.items():
            field, inner = fields.get(key), f"{path}.{key}" if path else key
            if field is None:
                if item is not None:
                    yield inner
            elif field.is_map:
                for name, entry in item.items() if isinstance(item, dict) else ():
                    yield from _unknown(field.type, entry, f"{inner}.{name}")
            elif field.type:
                yield from _unknown(field.type, item, inner)
