"""The tables for the Volcano example, from the commands in the manual."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

from tests.cli.runs import Run
from tests.simulate.volcano.gangs import (
    EXAMPLE,
)

if TYPE_CHECKING:
    import pytest


def test_documented_commands(capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(EXAMPLE)
    run = Run(EXAMPLE, capsys)
    manual = Path("../../simulate.md").read_text().splitlines()
    single, comparison = (line.split()[2:] for line in manual if line.startswith("    berth simulate -f . --volcano"))
    assert (run(*single), run.err) == (0, "")
    text = " ".join(run.out.split())
    assert "default/eval research Running 2 2 0" in text
    assert "default/train research Inqueue 2 0 2" in text
    assert "default/sweep batch Pending 2 0 2 queue resource quota insufficient" in text
    assert "DESERVED" in text
    assert "EVICTED" not in text
    assert run(*comparison) == 0
    text = " ".join(run.out.split())
    assert "A: scheduler.conf B: reclaim.conf" in text
    assert "default/train Inqueue, 0 placed, 2 pending Running, 2 placed, 0 pending" in text
    assert text.count("default/render reclaim") == 2
