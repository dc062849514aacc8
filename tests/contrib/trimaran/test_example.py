"""The commands of docs/examples/load-aware/README.md give the results that it states."""

import json
import re
from pathlib import Path

import pytest

from scheduler.cli.main import main

EXAMPLE = Path(__file__).parents[3] / "docs/examples/load-aware"
PACK, BALANCE, NO_LOAD = map(str.split, re.findall(r"`berth (.*?)`", (EXAMPLE / "README.md").read_text()))


@pytest.fixture(autouse=True)
def _directory(monkeypatch):
    monkeypatch.chdir(EXAMPLE)


@pytest.mark.parametrize("seed", "123")
@pytest.mark.parametrize(("command", "nodes"), [(PACK, ["warm", "warm", "idle"]), (BALANCE, ["idle"] * 3)])
def test_placements(command, nodes, seed, capsys):
    assert main([*command, "-o", "json", "--self-check", "--seed", seed]) == 0
    result = json.loads(capsys.readouterr().out)
    assert [decision["node"] for decision in result["decisions"]] == nodes
    assert not result.get("findings")


def test_missing_load_is_reported(capsys):
    assert main(NO_LOAD) == 0
    assert "the input has no NodeMetrics" in "".join(capsys.readouterr())
