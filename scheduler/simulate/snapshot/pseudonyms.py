"""Assigns consistent pseudonyms for each kind of name, preserving the sort order of the real names."""

from __future__ import annotations

from collections import Counter
from typing import Final, Protocol

NODE: Final = "node"
NAMESPACE: Final = "namespace"
POD: Final = "pod"
CLAIM: Final = "claim"
DISK: Final = "vol"
HASH: Final = "hash"
IMAGE: Final = "image"
KEY: Final = "key"
OBJECT: Final = "object"
REGION: Final = "region"
VALUE: Final = "value"
ZONE: Final = "zone"
ZONE_PART: Final = "zonepart"

Part = tuple[str, str]
"""One part of a derived name: a (kind, name) pair, or ("", literal text)."""


class Names(Protocol):
    """Maps real names to the names that a snapshot stores."""

    def name(self, kind: str, real: str) -> str:
        """Return the name to write. An empty name stays empty."""

    def made_of(self, kind: str, real: str, *parts: Part) -> str:
        """Return the name to write for a derived name, which is built from the names of its `parts`."""

    def number(self, key: str) -> None:
        """Mark a label or taint key whose integer values are compared as numbers."""

    def keeps(self, key: str, value: str) -> bool:
        """Return whether a label value must stay unchanged because it is compared as a number."""

    def knows(self, kind: str, real: str) -> bool:
        """Return whether this name is known for this kind."""


class Collected:
    """The first pass of anonymization: collects all names unchanged, and then assigns their pseudonyms."""

    def __init__(self) -> None:
        self._names: dict[str, set[str]] = {}
        self._composed: dict[tuple[str, str], tuple[Part, ...]] = {}
        self._numbers: set[str] = set()

    def name(self, kind: str, real: str) -> str:
        """Record the name and return it unchanged."""
        self._names.setdefault(kind, set()).add(real)
        return real

    def made_of(self, kind: str, real: str, *parts: Part) -> str:
        """Record the parts of a derived name and return it unchanged."""
        self._composed[kind, real] = parts
        for part_kind, text in parts:
            if part_kind:
                self.name(part_kind, text)
        return real

    def number(self, key: str) -> None:
        """Record a key whose values are compared as numbers."""
        self._numbers.add(key)

    def keeps(self, key: str, value: str) -> bool:  # noqa: ARG002 (required by the protocol)
        """Return False, because the numeric keys are known only after the first pass."""
        return False

    def knows(self, kind: str, real: str) -> bool:
        """Return whether the name has been collected so far."""
        return real in self._names.get(kind, ())

    def of_kind(self, kind: str) -> list[str]:
        """Return the names of a kind that were collected so far."""
        return list(self._names.get(kind, ()))

    def is_derived(self, kind: str, real: str) -> bool:
        """Return whether `made_of` was called for the name."""
        return (kind, real) in self._composed

    def pseudonyms(self) -> Pseudonyms:
        """Assign pseudonyms, numbered per kind in the order of the real names, so that sorting by name is preserved."""
        assigned: dict[tuple[str, str], str] = {}
        for kind, names in self._names.items():
            width = len(str(len(names)))
            separator = "" if kind in _WITHOUT_DASH else "-"
            for number, real in enumerate(sorted(names), 1):
                assigned[kind, real] = f"{kind}{separator}{number:0{width}}"
        for kind, real in self._composed:
            self._compose(assigned, kind, real)
        return Pseudonyms(assigned, self._numbers)

    def _compose(self, assigned: dict[tuple[str, str], str], kind: str, real: str) -> str:
        parts = self._composed.get((kind, real))
        if parts is not None:
            texts = [self._compose(assigned, part, text) if part else text for part, text in parts]
            assigned[kind, real] = "".join(texts)
        return assigned[kind, real]


_WITHOUT_DASH: Final = frozenset({HASH, ZONE, ZONE_PART})
"""The dashes in a zone name are counted to derive its region, and a hash follows the last dash of a name."""


class Pseudonyms:
    """The second pass of anonymization: maps each name to its pseudonym."""

    def __init__(self, made: dict[tuple[str, str], str], numbers: set[str]) -> None:
        self._pseudonyms = made
        self._numbers = numbers

    def name(self, kind: str, real: str) -> str:
        """Return the name's pseudonym. An empty name stays empty."""
        return self._pseudonyms[kind, real] if real else ""

    def made_of(self, kind: str, real: str, *parts: Part) -> str:  # noqa: ARG002 (required by the protocol)
        """Return the pseudonym of a derived name."""
        return self.name(kind, real)

    def number(self, key: str) -> None:
        """Do nothing: the first pass recorded the numeric keys."""

    def keeps(self, key: str, value: str) -> bool:
        """Return whether the value is an integer and the key's values are compared as numbers."""
        return key in self._numbers and value.removeprefix("-").removeprefix("+").isdecimal()

    def knows(self, kind: str, real: str) -> bool:
        """Return whether the name has a pseudonym."""
        return (kind, real) in self._pseudonyms

    def by_kind(self) -> dict[str, dict[str, str]]:
        """Return the private mapping from real names to pseudonyms, by kind."""
        found: dict[str, dict[str, str]] = {}
        for (kind, real), pseudonym in sorted(self._pseudonyms.items()):
            found.setdefault(kind, {})[real] = pseudonym
        return found

    def counts(self) -> Counter[str]:
        """Return the number of names of each kind."""
        return Counter(kind for kind, _ in self._pseudonyms)
