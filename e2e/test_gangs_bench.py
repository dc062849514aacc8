"""The gang benchmark, at a small size."""

from __future__ import annotations

import argparse
import json
from typing import TYPE_CHECKING

import pytest

from e2e.perf import sessions
from e2e.perf.gangs import main, parse_size

if TYPE_CHECKING:
    from pathlib import Path


@pytest.mark.parametrize("text", ["10:10", "10:10:0", "10:10:3", "a:b:c"])
def test_an_invalid_size_is_rejected(text: str) -> None:
    with pytest.raises(argparse.ArgumentTypeError):
        parse_size(text)


@pytest.mark.timeout(900)  # the programs may have to be built first
def test_both_sides_bind_every_pod(tmp_path: Path) -> None:
    file = tmp_path / "results.json"
    assert main(["--size=5:20:10", "--rounds=1", "--waiting=0", "--settle=0s", f"--json={file}"]) == 0
    (pair,) = json.loads(file.read_text())["bursts"]
    assert [(run["workload"], run["bound"]) for run in pair["A"] + pair["B"]] == [("basic", 20), ("gang", 20)]


def test_the_session_benchmark_binds_its_gang(capsys: pytest.CaptureFixture[str]) -> None:
    assert sessions.main(["--scenario=partial", "--groups=60", "--nodes=3", "--rounds=1"]) == 0
    assert "| partial: " in capsys.readouterr().out
