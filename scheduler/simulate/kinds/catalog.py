"""Looks up the descriptions of workload kinds: those in builtin/, and those of the input."""

from __future__ import annotations

from functools import cache, cached_property
from importlib.resources import files
from typing import TYPE_CHECKING

import yaml

from scheduler.simulate.kinds.description import read_description

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from scheduler.simulate.kinds.schema import Description


@cache
def built_in() -> tuple[Description, ...]:
    """Return the descriptions that ship with Berth."""
    loader = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
    paths = sorted(files(__package__).joinpath("builtin").iterdir(), key=lambda path: path.name)
    return tuple(
        read_description(path.name, yaml.load(path.read_bytes(), loader))
        for path in paths
        if path.name.endswith(".yaml")
    )


class Catalog:
    """The built-in descriptions and `extra` ones. A later one replaces an earlier one of the same group and kind."""

    def __init__(self, extra: Iterable[Description] = ()) -> None:
        self._extra = tuple(extra)

    @cached_property
    def _descriptions(self) -> dict[tuple[str, str], Description]:
        return {(each.group, each.kind): each for each in (*built_in(), *self._extra)}

    def __iter__(self) -> Iterator[Description]:
        return iter(self._descriptions.values())

    def of(self, api_version: str, kind: str) -> Description | None:
        """Return the description of a group's kind, whichever versions it covers, or None."""
        group = api_version.rpartition("/")[0]
        return self._descriptions.get((group, kind)) if group else None

    def find(self, name: str) -> Description | None:
        """Return the description for NAME, NAME.GROUP or NAME.VERSION.GROUP, or None.

        NAME is the kind, the plural or a short name, in any case.
        """
        short, _, group = name.lower().partition(".")
        for each in reversed(self._descriptions.values()):
            groups = ("", each.group, *(f"{version}.{each.group}" for version in each.versions))
            if group in groups and short in (each.kind.lower(), each.plural, *each.short_names):
                return each
        return None
