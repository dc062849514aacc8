"""Tests the expressions and placeholders of descriptions."""

from __future__ import annotations

from typing import Any

import pytest

from scheduler.simulate.kinds.expressions import ExpressionError, assign, evaluate, render, text

SCOPE = {"spec": {"n": 0, "s": "Ab", "list": [{"name": "a", "v": 1}], "map": {"x.y/z": 2}}}


@pytest.mark.parametrize(
    ("source", "value"),
    [
        ("spec.missing.deeper[0]", None),
        ("spec.list[0].v + spec.map['x.y/z'] * 3 - 1", 6),
        ("spec.list[5]", None),
        ("default(spec.missing, spec.n, 1)", 0),
        ("spec.n or 1", 1),
        ("min(spec.missing, 3, max(spec.n, 2))", 2),
        ("spec.missing > 0 or spec.missing <= 0", False),
        ("'a' if lower(spec.s) in ['ab'] and not spec.n else null", "a"),
        ("named(spec.list, 'a').v", 1),
        ("with_prefix(spec.map, 'x.y/')", {"z": 2}),
        ("sha1('a', 'bc')", "a9993e364706816aba3e25717850c26c9cd0d89d"),
        ("jvm_mebibytes('2G') + jvm_mebibytes('2048k') + jvm_mebibytes(5)", 2055),
        ("spec.__class__", None),
    ],
)
def test_evaluates(source: str, value: Any) -> None:
    assert evaluate(source, SCOPE) == value


@pytest.mark.parametrize(
    ("source", "message"),
    [
        ("spec.s * 9", "spec.s: expected a number, got 'Ab'"),
        ("spec.missing + 1", "expected a number, got nothing"),
        ("spec.s.upper", "spec.s: expected a map"),
        ("spec.s.upper()", "is not a function"),
        ("1 // spec.n", "by zero"),
        ("9999999999 * 9999999999", "too large"),
        ("2 ** 8", "unsupported syntax"),
        ("[x for x in spec]", "unsupported syntax"),
        ("[spec, spec]", "unsupported syntax"),
        ("1 < 2 < 3", "unsupported syntax"),
        ("jvm_mebibytes('1Gi')", "not a JVM size"),
        ("named(spec.s, 'a')", "expected a list of maps"),
        ("not " * 100 + "1", "nested too deeply"),
        ("1" * 1001, "at most 1000 characters"),
    ],
)
def test_refuses(source: str, message: str) -> None:
    with pytest.raises(ExpressionError, match=message):
        evaluate(source, SCOPE)


def test_rendering_keeps_types_drops_nulls_and_quotes_labels() -> None:
    value = {"a": "${spec.n}", "b": ["${spec.no}", "n-${spec.n}"], "labels": {"${spec.s}": "${spec.n}", "c": "${null}"}}
    assert render(value, SCOPE) == {"a": 0, "b": ["n-0"], "labels": {"Ab": "0"}}
    with pytest.raises(ExpressionError, match="longer than"):
        text("${long}${long}", {"long": "a" * 4000})


def test_assignment_creates_the_maps_on_its_way() -> None:
    scope: dict[str, Any] = {"spec": {"s": "a"}}
    assign("spec.a['b'].c", scope, 1)
    assert scope["spec"]["a"] == {"b": {"c": 1}}
    with pytest.raises(ExpressionError, match=r"spec\.s: expected a map"):
        assign("spec.s.c", scope, 1)
