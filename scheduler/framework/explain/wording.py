"""Formats counts, quantities and lists for messages."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.api.quantity_display import exact_quantity
from scheduler.api.resource_names import CPU, EPHEMERAL_STORAGE, MEMORY, is_huge_pages
from scheduler.api.topology_labels import HOSTNAME_LABEL, REGION_LABEL, ZONE_LABEL

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from scheduler.api.objects import Taint

_WORDS: Final = {CPU: "CPU", EPHEMERAL_STORAGE: "ephemeral storage"}
_UNITS: Final = ((2**40, "Ti"), (2**30, "Gi"), (2**20, "Mi"), (2**10, "Ki"))
_COARSE: Final = 16
"""From so many units on what is below them is rounded away."""
_SHORT_KEYS: Final = {
    ZONE_LABEL: "zone",
    REGION_LABEL: "region",
    HOSTNAME_LABEL: "hostname",
}
_FEW: Final = 4
_VALUES: Final = 6


def resource_word(name: str) -> str:
    """Return a resource's display name."""
    return _WORDS.get(name, name)


def quantity(resource: str, amount: int, *, up: bool = False) -> str:
    """Format milli-CPU, bytes or a count as a quantity. `up` rounds bytes up, for a value that is to be set."""
    return exact_quantity(resource, rounded_up(resource, amount) if up else amount)


def rounded_up(resource: str, amount: int) -> int:
    """Return the amount that `quantity(..., up=True)` writes."""
    if resource not in (MEMORY, EPHEMERAL_STORAGE) and not is_huge_pages(resource):
        return amount
    for size, _ in _UNITS:
        if amount % size == 0:
            return amount
        if size <= 2**20 and amount >= _COARSE * size:
            return -(-amount // size) * size
    return amount


def rounded_down(resource: str, amount: int) -> int:
    """Round a large amount of bytes down to whole Ki or Mi."""
    if rounded_up(resource, amount) == amount:
        return amount
    return amount - amount % (2**20 if amount >= _COARSE * 2**20 else 2**10)


def count(number: int, one: str, many: str = "") -> str:
    """ "1 node", "3 nodes"."""
    return f"{number} {one if number == 1 else many or one + 's'}"


def listed(items: Sequence[str], *, word: str = "and", most: int = _FEW) -> str:
    """ "a", "a and b", "a, b and c", "a, b, c and 7 more"."""
    shown = list(items[:most])
    more = len(items) - len(shown)
    if more == 1:  # one more takes no more room than saying so
        shown, more = list(items), 0
    if more:
        return f"{', '.join(shown)} {word} {more} more" if word == "and" else f"{', '.join(shown)} or {more} others"
    return shown[0] if len(shown) == 1 else f"{', '.join(shown[:-1])} {word} {shown[-1]}" if shown else "none"


def by_frequency(counts: Mapping[str, int], unit: str) -> str:
    """Return "a (3 nodes) and b (1 node)", the most frequent values first."""
    order = sorted(counts, key=lambda value: (-counts[value], value))
    return listed([f"{value} ({count(counts[value], unit)})" for value in order], most=_VALUES)


def any_of(nodes: Sequence[str]) -> str:
    """ "n1", "n1 or n2", "any of 12 nodes (n1, n2, ...)"."""
    if len(nodes) <= _FEW - 1:
        return listed(nodes, word="or")
    return f"any of {len(nodes)} nodes ({', '.join(nodes[:3])}, ...)"


def opens(nodes: Sequence[str]) -> str:
    """ "opens n1", "opens n1 and n2", "opens 4 nodes (n1, n2, ...)"."""
    if len(nodes) <= _FEW - 1:
        return f"opens {listed(nodes)}"
    return f"opens {len(nodes)} nodes ({', '.join(nodes[:3])}, ...)"


def nothing(nodes: Sequence[str]) -> str:
    """Return no effect text, for suggestions that already name the nodes."""
    del nodes
    return ""


def open_(nodes: Sequence[str]) -> str:
    """Return the plural of `opens`: "open n1 and n2"."""
    return opens(nodes).replace("opens", "open", 1)


def taint_text(taint: Taint) -> str:
    """Return a taint as kubectl writes it."""
    return f"{taint.key}={taint.value}:{taint.effect}" if taint.value else f"{taint.key}:{taint.effect}"


def key_word(topology_key: str) -> str:
    """Return a topology key's display name. Well-known keys are shortened."""
    return _SHORT_KEYS.get(topology_key, topology_key)


def selector_text(text: str) -> str:
    """Return a selector's text, or "all pods" if it is empty."""
    return text or "all pods"


class Words(NamedTuple):
    """A phrase about nodes in the singular and the plural, such as "lacks CPU" and "lack CPU"."""

    one: str
    many: str


def be(text: str) -> Words:
    """Return "is ..." and "are ..."."""
    return Words(f"is {text}", f"are {text}")


def have(text: str) -> Words:
    """Return "has ..." and "have ..."."""
    return Words(f"has {text}", f"have {text}")
