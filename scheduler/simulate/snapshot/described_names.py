"""Chooses pseudonyms under which anonymized objects of described kinds still expand to their anonymized pods.

Operators derive names and labels: the Job "train-workers-0" belongs to the JobSet "train". Instead of knowing each
rule, this compares the anonymized expansion of an object with the expansion of the anonymized object, and adopts the
latter's names.
"""

from __future__ import annotations

import ast
import re
from functools import cache
from typing import TYPE_CHECKING, Any, Final

import msgspec

from scheduler.simulate.kinds.catalog import built_in
from scheduler.simulate.kinds.expressions import PLACEHOLDER, ExpressionError, parse
from scheduler.simulate.snapshot import allowlist
from scheduler.simulate.snapshot.pseudonyms import CLAIM, KEY, NAMESPACE, NODE, OBJECT, POD, VALUE

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator

    from scheduler.simulate.snapshot.pseudonyms import Collected, Names, Pseudonyms
    from scheduler.simulate.workloads import Workload

_FAILURE_POLICY: Final = ("rules", "action", "onPodConditions", "type", "FailJob", "FailIndex", "Count")
"""The keys and values of a Job's podFailurePolicy that the simulation reads."""
_VENDORS: Final = {name.partition("/")[0] for name in allowlist.RESOURCE_NAMES if name.endswith("/gpu")}
_STANDARD: Final = allowlist.WORDS.union(allowlist.KEYS, allowlist.PRIORITY_CLASSES, _FAILURE_POLICY, _VENDORS)
_SIZE: Final = re.compile(r"[0-9.]{1,15}(b|[kmgtp]b?)?", re.IGNORECASE)


@cache
def public_words() -> frozenset[str]:
    """Return, in lower case, the constants of built-in descriptions: label keys, role names, conditions and so on."""
    words: set[str] = set()
    for description in built_in():
        texts = set(_strings(msgspec.to_builtins(description)))
        words |= {f"{description.group}/{version}" for version in description.versions} | texts
        words.update(text.replace("${role}", role.name) for text in texts for role in description.roles)
        for source in (source for text in texts for source in PLACEHOLDER.findall(text) or [text]):
            try:
                nodes = list(ast.walk(parse(source)))
            except ExpressionError:
                continue  # plain text
            words.update(node.value for node in nodes if isinstance(node, ast.Constant) and isinstance(node.value, str))
            words.update(node.attr for node in nodes if isinstance(node, ast.Attribute))
    return frozenset(word.lower() for word in words)


def _strings(value: Any) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, dict | list | tuple):
        for item in (*value, *value.values()) if isinstance(value, dict) else value:
            yield from _strings(item)


def renamer(names: Names) -> Callable[[str, bool], str]:
    """Return the rule for strings of unknown type. They share their pseudonyms with the names of custom objects."""

    def rename(text: str, numeric: bool) -> str:
        return text if text in _STANDARD or (numeric and _SIZE.fullmatch(text.strip())) else names.name(OBJECT, text)

    return rename


def keep_public_names(names: Collected, public: frozenset[str]) -> None:
    """Leave unchanged the names that descriptions compare with or write, and that `renamer` leaves unchanged."""
    for kind in (KEY, VALUE, OBJECT, "container", "word"):
        for real in names.of_kind(kind):
            if real.lower() in public or (kind == OBJECT and real in _STANDARD):
                names.made_of(kind, real, ("", real))


def link_numbered_pods(names: Collected, workloads: Iterable[Workload]) -> None:
    """Link the pods STEM-INDEX of numbered roles and their claims TEMPLATE-STEM-INDEX, even if no such pod exists."""
    numbered = [(each.role.pod_name, each.claims) for each in workloads if each.role and each.role.numbered]
    stems = {stem for stem, _ in numbered}
    for name in names.of_kind(POD) if stems else ():
        stem, _, index = name.rpartition("-")
        if stem in stems and index.isdecimal():
            names.made_of(POD, name, (POD, stem), ("", f"-{index}"))
    prefixes = {
        f"{each.metadata.name}-{stem}": (each.metadata.name, stem) for stem, claims in numbered for each in claims
    }
    for name in names.of_kind(CLAIM) if prefixes else ():
        prefix = name
        while (parts := prefix.rpartition("-"))[2].isdecimal():  # A group that does not exist yet adds its index.
            prefix = parts[0]
            if prefix in prefixes:
                template, stem = prefixes[prefix]
                names.made_of(
                    CLAIM, name, ("claimtemplate", template), ("", "-"), (POD, stem), ("", name[len(prefix) :])
                )


def adopt_derived_names(names: Collected, current: Pseudonyms, pairs: Iterable[tuple[Any, Any]]) -> bool:
    """Replace each pseudonym in a pair's first JSON value by the string at its place in the second.

    Return whether any changed. Two names never get the same pseudonym.
    """
    by_kind = current.by_kind()
    taken = {(kind, pseudonym) for kind, table in by_kind.items() for pseudonym in table.values()}
    owners: dict[str, list[tuple[str, str]]] = {}
    for kind, table in by_kind.items():
        for real, pseudonym in table.items() if kind not in (NODE, NAMESPACE) else ():
            owners.setdefault(f"{pseudonym}:1" if kind == "image" else pseudonym, []).append((kind, real))
    changed = False
    for pseudonym, derived in (each for pair in pairs for each in _differences(*pair)):
        for kind, real in owners.pop(pseudonym, ()):
            if derived and (kind, derived) not in taken:
                taken.add((kind, derived))
                names.made_of(kind, real, ("", derived))
                changed = True
    return changed


def _differences(first: Any, second: Any) -> Iterator[tuple[str, str]]:
    if isinstance(first, str) and isinstance(second, str):
        if first != second:
            yield first, second
    elif type(first) is type(second) and isinstance(first, dict | list | tuple) and len(first) == len(second):
        is_map = isinstance(first, dict)
        for pair in zip(first.items(), second.items(), strict=True) if is_map else zip(first, second, strict=True):  # type: ignore[union-attr]
            yield from _differences(*pair)
