"""Tests for parsing manifest files."""

from __future__ import annotations

import pytest

from scheduler.simulate.inputs.documents import parse_documents
from scheduler.simulate.inputs.manifests import ManifestError, Manifests, add_document


@pytest.mark.parametrize("number", ["NaN", "-Infinity", "1e999"])
@pytest.mark.parametrize("form", ['{"a": %s}', '{"apiVersion": "v1", "kind": "List", "items": [{"a": %s}]}'])
def test_non_finite_json_is_rejected(form: str, number: str) -> None:
    with pytest.raises(ManifestError, match=f"file: {number} is not a valid JSON number"):
        list(parse_documents("file", (form % number).encode(), []))


def test_nan_from_python_is_rejected() -> None:
    with pytest.raises(ManifestError, match="here: Out of range float"):
        add_document(Manifests(), "here", {"cpu": float("nan")})


@pytest.mark.parametrize("text", [b"replicas: {{ .Values.count }}", b"{{- if .Values.on }}\nkind: Pod"])
def test_templates_get_a_hint(text: bytes) -> None:
    with pytest.raises(ManifestError, match="render it first"):
        list(parse_documents("file", text, []))


def test_tab_indentation_gets_a_hint() -> None:
    with pytest.raises(ManifestError, match="not tabs"):
        list(parse_documents("file", b"metadata:\n\tname: a", []))
