"""Finds the label requirements of a pod that no node meets, and the similar labels that nodes have."""

from __future__ import annotations

import re
from collections import Counter
from difflib import SequenceMatcher, get_close_matches
from itertools import islice
from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np

from scheduler.api.nodeaffinity import compile_node_selector, required_node_selector
from scheduler.api.objects import NodeSelector, NodeSelectorTerm
from scheduler.framework.explain.wording import by_frequency, listed
from scheduler.framework.names import NODE_AFFINITY

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping, Sequence

    from scheduler.api.objects import NodeSelectorRequirement
    from scheduler.framework.explain.survey import Survey

_MAX_MISMATCHES: Final = 4
_MAX_SIMILAR: Final = 2
_MAX_COMPARED: Final = 200
"""The most nodes whose label keys are compared with a missing key, and the most values compared with a missing one."""
_TYPO_RATIO: Final = 0.85
_POSITIVE: Final = {"In": "=", "Exists": "", "Gt": " > ", "Lt": " < "}
"""The operators that need the label to exist, as they are written after its key."""
_MEMO: Final = f"{NODE_AFFINITY}/mismatches"


class Mismatch(NamedTuple):
    """A requirement that no node meets. `position` is its term and index in the node affinity, if it is there.

    `wanted` is its text. `similar` are the (key, value) labels of nodes that resemble it, the closest first.
    """

    key: str
    wanted: str
    position: tuple[int, int] | None
    sentence: str
    similar: list[tuple[str, str]]
    is_typo: bool


def mismatches(survey: Survey) -> list[Mismatch]:
    """Return the entries of the nodeSelector, and the expressions of the node affinity, that match no node."""
    found: list[Mismatch] | None = survey.cycle.data.get(_MEMO)
    if found is None:
        found = survey.cycle.data[_MEMO] = list(islice(_mismatches(survey), _MAX_MISMATCHES))
    return found


def _mismatches(survey: Survey) -> Iterator[Mismatch]:
    if NODE_AFFINITY not in survey.codes:
        return
    spec = survey.pod.shape.pod.spec
    for key, value in sorted(spec.node_selector.items()):
        if value not in (present := _values(survey, key)):
            yield _mismatch(survey, key, (value,), f"{key}={value}", present, None)
    required = required_node_selector(spec.affinity)
    for place, term in enumerate(required.node_selector_terms if required is not None else ()):
        for index, one in enumerate(term.match_expressions):
            if one.operator in _POSITIVE and not _is_met(one, present := _values(survey, one.key)):
                values = one.values if one.operator == "In" else ()
                text = one.key + _POSITIVE[one.operator] + (listed(one.values, word="or") if one.values else "")
                yield _mismatch(survey, one.key, values, text, present, (place, index))


def _is_met(requirement: NodeSelectorRequirement, present: Mapping[str, int]) -> bool:
    term = NodeSelectorTerm(match_expressions=(requirement,))
    selector = compile_node_selector(NodeSelector(node_selector_terms=(term,)))
    return any(selector.matches({requirement.key: value}, "") for value in present)


def _values(survey: Survey, key: str) -> Counter[str]:
    """Return the number of nodes that have each value of a label."""
    column = survey.state.nodes.labels(key)
    ids, counts = np.unique(column.ids[: len(survey.live)][survey.live], return_counts=True)
    values = (column.values[one] for one in ids.tolist())
    return Counter({value: number for value, number in zip(values, counts.tolist(), strict=True) if value is not None})


def _mismatch(
    survey: Survey, key: str, values: Sequence[str], text: str, present: Counter[str], position: tuple[int, int] | None
) -> Mismatch:
    if present:
        sentence = f"No node has the label {text}; its values are {_shown(present)}"
        known = [value for value, _ in present.most_common(_MAX_COMPARED)]
        pairs = [(one, near) for one in values[:_MAX_MISMATCHES] for near in _closest(one, known)]
        similar = list(dict.fromkeys((key, near) for _, near in pairs))[:_MAX_SIMILAR]
        return Mismatch(key, text, position, sentence, similar, any(_is_typo(*pair) for pair in pairs))
    rows = np.flatnonzero(survey.live)
    nodes = map(survey.state.nodes.node, rows[:: len(rows) // _MAX_COMPARED + 1].tolist())
    others = _closest(key, sorted({name for node in nodes for name in node.metadata.labels}), cutoff=0.8)
    sentence = f"No node has a label {key}"
    if not others:
        return Mismatch(key, text, position, sentence, [], is_typo=False)
    present = _values(survey, others[0])
    similar = [(others[0], value) for value in values if value in present][:_MAX_SIMILAR]
    sentence += f"; the label {others[0]} has {_shown(present)}"
    return Mismatch(key, text, position, sentence, similar, bool(similar) and _is_typo(key, others[0]))


def _shown(values: Counter[str]) -> str:
    return by_frequency({value or '""': number for value, number in values.items()}, "node")


def _closest(text: str, known: Sequence[str], cutoff: float = 0.6) -> list[str]:
    same = [one for one in known if _plain(one) == _plain(text)]
    return same or get_close_matches(text, known, _MAX_SIMILAR, cutoff)


def _is_typo(text: str, other: str) -> bool:
    """Return whether one name is likely a misspelling of the other. Sizes and zones differ little, but have digits."""
    if _plain(text) == _plain(other):
        return True
    is_sibling = text.rpartition("-")[0] == other.rpartition("-")[0] != "" and len(other.rpartition("-")[2]) < 3
    return not (is_sibling or re.search(r"\d", text)) and SequenceMatcher(a=text, b=other).ratio() >= _TYPO_RATIO


def _plain(text: str) -> str:
    return re.sub(r"[-_.]", "", text.lower())
