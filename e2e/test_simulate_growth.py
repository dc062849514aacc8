"""The benchmark of `berth simulate` against an earlier commit and against ten times the input."""

from __future__ import annotations

from pathlib import Path

import pytest

from e2e.perf import growth, simulate, workloads


def test_measures_every_case(capsys: pytest.CaptureFixture[str]) -> None:
    assert growth.main(["--base", "HEAD", "--deployments", "8", "--rounds", "1"]) == 0
    _, *lines = capsys.readouterr().out.splitlines()
    assert [line[:33].split() for line in lines] == [
        ["HEAD", "8", "2"],
        ["this", "tree", "8", "2"],
        ["ten", "times", "80", "20"],
        ["larger", "nodes", "80", "2"],
    ]
    assert [line.partition(" to ")[2] for line in lines] == ["", "HEAD", "this tree", "this tree"]


def test_ratios_compare_runs_of_the_same_round() -> None:
    before, now, *_ = growth.cases("old", Path("old"), 2_000)
    line = growth.table({before: [10.0, 20.0, 40.0], now: [9.0, 10.0, 80.0]}).splitlines()[-1]
    assert line.endswith("10.0  0.90 (0.50-2.00) to old")


def test_runs_the_code_of_the_given_tree(tmp_path: Path) -> None:
    (tmp_path / "scheduler.py").write_text("open('ran', 'w').close()")
    simulate.run(["scheduler"], tmp_path / "input.json", "table", tmp_path)
    assert (tmp_path / "ran").exists()


def test_larger_nodes_have_the_same_total_capacity() -> None:
    def pod_slots(node_size: int) -> list[int]:
        return [int(node["status"]["allocatable"]["pods"]) for node in workloads.objects(80, set(), node_size)]

    assert (pod_slots(1), pod_slots(10)) == ([110] * 20, [1100] * 2)


def test_rejects_an_unknown_commit(capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit):
        growth.main(["--base", "no-such-commit"])
    assert "cannot compare with no-such-commit" in capsys.readouterr().err
