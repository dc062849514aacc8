"""Checking placements against an earlier JSON output."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest

from scheduler.assembly.errors import ManifestError
from scheduler.explain.record import DecisionRecord
from scheduler.simulate.decisions import SCHEDULED, PodDecision
from scheduler.simulate.expectation import differences, read_expectation

if TYPE_CHECKING:
    from pathlib import Path


def decided(pod: str, node: str | None) -> PodDecision:
    return PodDecision(pod=pod, node=node, status=SCHEDULED, message="", record=DecisionRecord())


def test_reads_each_pods_node_from_json(tmp_path: Path) -> None:
    path = tmp_path / "old.json"
    path.write_text('{"changes": ["x"], "decisions": [{"pod": "a/b", "node": "n", "best": []}, {"pod": "a/c"}]}')
    assert read_expectation(str(path)) == {"a/b": "n", "a/c": None}


@pytest.mark.parametrize("text", ["", "[]", "{}", '{"decisions": [{}]}', "default/p n1"])
def test_rejects_other_files(tmp_path: Path, text: str) -> None:
    path = tmp_path / "old.json"
    path.write_text(text)
    with pytest.raises(ManifestError, match=r"old.json: not the output of `berth simulate -o json`: "):
        read_expectation(str(path))


def test_reports_a_missing_file() -> None:
    with pytest.raises(ManifestError, match=r"^/nowhere: No such file or directory$"):
        read_expectation("/nowhere")


@pytest.mark.parametrize(
    ("expected", "found", "told"),
    [
        ("n1", "n1", []),
        (None, None, []),
        ("n1", "n2", ["p was expected on n1, and is on n2."]),
        ("n1", None, ["p was expected on n1, and is on no node."]),
        (None, "n1", ["p was expected on no node, and is on n1."]),
    ],
)
def test_reports_a_pod_on_another_node(expected: str | None, found: str | None, told: list[str]) -> None:
    assert differences({"p": expected}, [decided("p", found)]) == told


def test_reports_missing_and_new_pods() -> None:
    assert differences({"old": "n1"}, [decided("new", "n2")]) == [
        "old was expected on n1, and is not among the pods to schedule.",
        "new was not expected, and is on n2.",
    ]
