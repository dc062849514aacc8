"""Tests for the limits on alias expansion."""

from __future__ import annotations

from typing import Any

import pytest

from scheduler.config.document import parse_document
from scheduler.simulate.inputs.yaml_text import documents


def nested_aliases(length: int, depth: int) -> str:
    levels = [f"a{level + 1}: &a{level + 1} [{', '.join([f'*a{level}'] * 10)}]" for level in range(depth)]
    return "\n".join([f"a0: &a0 {'x' * length}", *levels])


@pytest.mark.parametrize("parse", [lambda text: parse_document(text, source=""), lambda text: next(documents(text))[1]])
@pytest.mark.parametrize(("length", "depth"), [(1, 6), (10_000, 4)])
def test_both_parsers_limit_values_and_text(parse: Any, length: int, depth: int) -> None:
    assert parse(nested_aliases(length, depth - 1))["a1"] == ["x" * length] * 10
    with pytest.raises(ValueError, match="the limit is 1,000,000 values or 64,000,000 characters"):
        parse(nested_aliases(length, depth))
