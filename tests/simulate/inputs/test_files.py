"""Reading small text files."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest

from scheduler.config.errors import ConfigError
from scheduler.simulate.inputs.files import read_text

if TYPE_CHECKING:
    from pathlib import Path


def test_strips_the_byte_order_mark(tmp_path: Path) -> None:
    (tmp_path / "a").write_bytes(b"\xef\xbb\xbfkind: x\n")
    assert read_text(str(tmp_path / "a")) == "kind: x\n"


def test_missing_file(tmp_path: Path) -> None:
    with pytest.raises(ConfigError, match=r"/a: No such file or directory$"):
        read_text(str(tmp_path / "a"))


def test_directory(tmp_path: Path) -> None:
    with pytest.raises(ConfigError, match="Is a directory"):
        read_text(str(tmp_path))


def test_rejects_invalid_utf8(tmp_path: Path) -> None:
    (tmp_path / "a").write_bytes(b"ab\xff")
    with pytest.raises(ConfigError, match="not UTF-8 text: invalid start byte at byte 2"):
        read_text(str(tmp_path / "a"))
