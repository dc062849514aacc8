"""Tests for text decoding, through each reader of files."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING

import pytest

from scheduler.config.document import parse_document
from scheduler.config.encoding import EncodingError, to_utf8
from scheduler.simulate.expectation import read_expectation
from scheduler.simulate.inputs.files import read_text
from scheduler.simulate.inputs.manifests import read_manifests

if TYPE_CHECKING:
    from pathlib import Path

VALUE = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n"}, "decisions": [{"pod": "é", "node": "n"}]}


@pytest.mark.parametrize("mark", ["", "\ufeff"])
@pytest.mark.parametrize("encoding", ["utf-8", "utf-16-le", "utf-16-be", "utf-32-le"])
def test_every_reader_accepts_unicode(tmp_path: Path, encoding: str, mark: str) -> None:
    path = tmp_path / "file"
    path.write_text(mark + json.dumps(VALUE, ensure_ascii=False, indent=1), encoding=encoding, newline="\r\n")
    assert parse_document(path.read_bytes(), source="") == json.loads(read_text(str(path))) == VALUE
    assert read_expectation(str(path)) == {"é": "n"}
    assert len(read_manifests([str(path)]).objects) == 1


def test_marks_of_concatenated_files_are_removed() -> None:
    assert to_utf8("---\na: 1\n".encode("utf-16") * 2) == b"---\na: 1\n" * 2


def test_truncated_text_is_rejected() -> None:
    with pytest.raises(EncodingError, match="not UTF-16 text"):
        to_utf8("abc".encode("utf-16")[:-1])
