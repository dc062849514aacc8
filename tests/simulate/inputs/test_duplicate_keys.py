"""Tests for repeated keys in YAML and JSON."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest

from scheduler.simulate.inputs.documents import parse_documents
from scheduler.simulate.inputs.manifests import ManifestError
from tests.cli.runs import DEPLOYMENT

if TYPE_CHECKING:
    from scheduler.simulate.findings import Finding

LIST = '{"apiVersion": "v1", "kind": "List", "items": [%s]}'


@pytest.mark.parametrize(
    "text", ["apiVersion: v1\nitems: []\nkind: List\n" * 2, DEPLOYMENT * 2, LIST % '{}], "items": [']
)
def test_joined_objects_are_rejected(text: str) -> None:
    with pytest.raises(ManifestError, match="duplicate key"):
        list(parse_documents("file", text.encode(), []))


@pytest.mark.parametrize(
    ("text", "count"),
    [("a: 1\na: 2", 1), ('{"a": 1, "a": 2}', 1), (LIST % '{"a": 1, "a": 2}', 1), ("<<: {a: 1}\na: 2", 0)],
)
def test_other_duplicates_are_reported(text: str, count: int) -> None:
    findings: list[Finding] = []
    ((_, value, _),) = parse_documents("file", text.encode(), findings)
    assert value.get("items", [value]) == [{"a": 2}]
    assert ['duplicate key "a"' in finding.message for finding in findings] == [True] * count
