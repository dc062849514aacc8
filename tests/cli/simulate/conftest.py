"""Fixtures for the tests of `berth simulate`."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest

from tests.cli.runs import Run

if TYPE_CHECKING:
    from pathlib import Path


@pytest.fixture
def run(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> Run:
    return Run(tmp_path, capsys)
