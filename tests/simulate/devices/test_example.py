"""The commands of docs/examples/gpu/README.md give the results that it states."""

from __future__ import annotations

from pathlib import Path

import pytest

from scheduler.cli.main import main
from tests.simulate.devices.gpus import Result


@pytest.fixture(autouse=True)
def _directory(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(Path(__file__).parents[3] / "docs/examples/gpu")


def test_one_training_pod_stays_pending() -> None:
    result = Result([], "-f .")
    assert result.nodes == {"train-1": "large", "train-2": None, "serve-new-1": "small", "serve-new-2": "small"}
    assert result.findings == []


def test_an_added_node_runs_the_pending_pod() -> None:
    assert Result([], "-f . --add-nodes 1=large --fail-on pending").status == 0


def test_two_more_replicas_fit(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["simulate", "-f", ".", "--fill", "serve.yaml"]) == 0
    assert capsys.readouterr().out.startswith("2 copies of default/serve fit, on 1 of 2 nodes. Devices run out first")
