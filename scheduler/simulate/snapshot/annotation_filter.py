"""Selects the annotations that a snapshot saves for out-of-tree plugins."""

from __future__ import annotations

import re
from fnmatch import fnmatchcase
from importlib.metadata import entry_points
from typing import TYPE_CHECKING, Final

from scheduler.framework.registry import GROUP

if TYPE_CHECKING:
    from collections.abc import Sequence

_COPY_KEY: Final = re.compile(r"last-applied|/applied$|/original$|/original-configuration$")
_COPY_VALUE: Final = re.compile(r"""\b(apiVersion|containers|env)\\?["']?\s*:""")
_CREDENTIAL: Final = re.compile(
    r"secret|passw|token|credential|authorization|bearer |(api|access|private)[-_ ]?key|://[^/\s]*@", re.IGNORECASE
)


def has_plugin_packages() -> bool:
    """Return whether any out-of-tree plugin is installed."""
    return bool(entry_points(group=GROUP))


def is_manifest_copy(key: str, value: str) -> bool:
    """Return whether an annotation holds a copy of an object, as kubectl and other deployment tools store."""
    return bool(_COPY_KEY.search(key) or _COPY_VALUE.search(value))


class AnnotationFilter:
    """Accepts the annotations whose keys match one of `patterns`, and records the keys it has seen.

    Manifest copies are never accepted. An annotation that looks like a credential needs its exact key as a pattern.
    """

    def __init__(self, patterns: Sequence[str] = ()) -> None:
        self._patterns = patterns
        self.kept: set[str] = set()
        self.omitted: set[str] = set()

    def __call__(self, key: str, value: str) -> bool:
        """Return whether to save the annotation."""
        if _COPY_KEY.search(key):
            return False
        keep = (
            any(fnmatchcase(key, pattern) for pattern in self._patterns)
            and not is_manifest_copy(key, value)
            and (key in self._patterns or not _CREDENTIAL.search(f"{key} {value}"))
        )
        (self.kept if keep else self.omitted).add(key)
        return keep
