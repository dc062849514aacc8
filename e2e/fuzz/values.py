"""Fuzz targets for quantities, times, selectors and watch lines. A target raises if its input shows a defect."""

from __future__ import annotations

import math
import re
from contextlib import suppress
from datetime import datetime
from fractions import Fraction
from typing import TYPE_CHECKING, Final

import msgspec

from scheduler.api.meta import (
    LabelSelector,
    LabelSelectorRequirement,
    NodeSelector,
    NodeSelectorRequirement,
    NodeSelectorTerm,
)
from scheduler.api.node import NodeStatus
from scheduler.api.nodeaffinity import compile_node_selector
from scheduler.api.objects import Node, ObjectMeta
from scheduler.api.quantity import QuantityError, parse, rounded_to_milli, sum_of
from scheduler.api.selectors import SelectorError, compile_label_selector
from scheduler.api.times import format_time, parse_time
from scheduler.cache.state import ClusterState
from scheduler.client.kinds import PODS
from scheduler.client.wire import GarbageError, ObjectReader, Unreadable
from scheduler.cycle.isolation import pod_placeholder

if TYPE_CHECKING:
    from collections.abc import Callable

_PLAIN_QUANTITY: Final = re.compile(r"([0-9]{1,30}(?:\.[0-9]{1,30})?(?:e-?[0-9]{1,2})?)(|m|k|M|Ki|Gi)")
_FACTORS: Final[dict[str, Fraction | int]] = {
    "": 1,
    "m": Fraction(1, 1000),
    "k": 1000,
    "M": 10**6,
    "Ki": 2**10,
    "Gi": 2**30,
}
_NODE: Final = Node(metadata=ObjectMeta(name="n"), status=NodeStatus(allocatable={"pods": "9", "a.io/b": "1"}))
_READER: Final = ObjectReader(PODS)


def quantities(data: bytes) -> None:
    """Check that accepted quantities support all arithmetic, and that ordinary ones equal exact fractions."""
    amounts = []
    for text in data.decode(errors="replace").split(","):
        try:
            amount = parse(text)
        except QuantityError:
            continue
        amounts.append(amount)
        assert rounded_to_milli(text)
        plain = _PLAIN_QUANTITY.fullmatch(text)
        if plain and (exact := Fraction(plain[1]) * _FACTORS[plain[2]]) < 2**53:
            assert (amount.value(), amount.milli_value()) == (math.ceil(exact), math.ceil(exact * 1000))
    total = sum_of(amounts)
    for amount in (*amounts, total):
        assert -(2**63) <= amount.value() < 2**63
        assert -(2**63) <= amount.milli_value() < 2**63
        assert amount.compare(total) == -total.compare(amount)
        assert not math.isnan(amount.approximate())


def times(data: bytes) -> None:
    """Check that an accepted time survives formatting, and equals the standard library's result where that has one."""
    text = data.decode(errors="replace")
    try:
        seconds = parse_time(text)
    except ValueError:
        return
    formatted = format_time(seconds)
    if abs(seconds) < 2**63:  # the range of Go's times
        assert math.isclose(parse_time(formatted), seconds, rel_tol=1e-15, abs_tol=2e-6)
    with suppress(ValueError):
        if text[4] == "-":
            assert math.isclose(datetime.fromisoformat(text).timestamp(), seconds, rel_tol=1e-15, abs_tol=2e-6)


def selectors(data: bytes) -> None:
    """Check both kinds of selector against a reference. The input is "LABEL LABEL_VALUE KEY OPERATOR VALUE..."."""
    words = data.decode(errors="replace").split(" ")
    if len(words) < 4:
        return
    labels, key, operator, values = {words[0]: words[1]}, words[2], words[3], tuple(words[4:])
    with suppress(SelectorError):
        expression = LabelSelectorRequirement(key=key, operator=operator, values=values)
        selector = compile_label_selector(LabelSelector(match_expressions=(expression,)))
        assert selector.matches(labels) == _matches(labels.get(key), operator, values)
    term = NodeSelectorTerm(match_expressions=(NodeSelectorRequirement(key=key, operator=operator, values=values),))
    (compiled,) = compile_node_selector(NodeSelector(node_selector_terms=(term,))).terms
    if not compiled.problems:
        assert compiled.labels is not None
        assert compiled.labels.matches(labels) == _matches(labels.get(key), operator, values)


def _matches(value: str | None, operator: str, values: tuple[str, ...]) -> bool:
    if operator in ("In", "NotIn"):
        return (value in values) == (operator == "In")
    if operator in ("Exists", "DoesNotExist"):
        return (value is not None) == (operator == "Exists")
    if value is None or not re.fullmatch(r"[+-]?[0-9]+", value) or not -(2**63) <= int(value) < 2**63:
        return False
    return {"Gt": int(value) > int(values[0]), "Lt": int(value) < int(values[0])}[operator]


def watch_lines(data: bytes) -> None:
    """Check that the pod in a watch line, or its placeholder, can be placed and removed without a trace."""
    try:
        item = _READER.change(data).object
    except GarbageError:
        return
    pod = item.partial if isinstance(item, Unreadable) else item
    if pod is None:
        return
    state = ClusterState()
    state.set_node(_NODE)
    before = [column.tolist() for column in state.nodes.columns]
    try:
        record = state.info(pod).on("n")
    except ValueError:
        record = pod_placeholder(pod, "n", state)
    state.set_pod(record)
    assert state.nodes.pod_count[0] == 1
    state.remove_pod(record.uid)
    assert [column.tolist() for column in state.nodes.columns] == before


_CONTAINER: Final = {
    "resources": {"requests": {"memory": "4Ei", "cpu": 1.5, "a.io/b": "1e30"}},
    "ports": [{"hostPort": 80}],
}
_POD: Final = {
    "metadata": {"name": "p", "uid": "u", "labels": {"a": None}},
    "spec": {"priority": 2_000_000_000, "containers": [_CONTAINER, _CONTAINER]},
    "status": {"startTime": "0000-06-01T00:00:00Z"},
}

TARGETS: Final[dict[str, Callable[[bytes], None]]] = {
    "quantities": quantities,
    "times": times,
    "selectors": selectors,
    "watch-lines": watch_lines,
}
SEEDS: Final = {
    "quantities": [
        b"100m,1.5Gi,2e3",
        b"1e30000,1Gi",
        b"4Ei,4Ei,-9223372036854775808",
        b"7" * 1300,
        b"0e-2147483648,1n",
    ],
    "times": [b"2026-11-30T07:48:06.123456789Z", b"0000-02-29T00:00:00+05:30", b"10000-01-01T09:00:00Z"],
    "selectors": [
        b"a.io/b c a.io/b In c d",
        b"a b a NotIn b",
        b"a b a Exists",
        b"a b c DoesNotExist",
        b"a 7 a Gt 5",
        b"a -1 a Lt 0",
    ],
    "watch-lines": [msgspec.json.encode({"type": kind, "object": _POD}) for kind in ("ADDED", "BOOKMARK", "ERROR")],
}
