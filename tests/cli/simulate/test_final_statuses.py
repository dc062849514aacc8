"""Pods that are lost, cannot start, or are replaced after an eviction, in each output format."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any

import pytest

from scheduler.server.page.document import Document
from tests.simulate.test_html_report import shown

if TYPE_CHECKING:
    from tests.cli.runs import Run

CLUSTER = """
{apiVersion: v1, kind: Node, metadata: {name: n1}, status: {allocatable: {cpu: "4", pods: "9"}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n2}, status: {allocatable: {cpu: "4", pods: "9"}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: bare}, spec: {nodeName: n1, containers: [{name: c}]}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: pinned}
spec:
  replicas: 1
  template: {spec: {nodeName: n2, containers: [{name: c, resources: {requests: {cpu: 3}}}]}}
"""
NOT_STARTED = "default/pinned-new-2"


@pytest.fixture
def flags(run: Run) -> list[str]:
    """A drain that loses `bare`, and a second replica that the kubelet of n2 has no room for."""
    return ["-f", run.write("c.yaml", CLUSTER), "--drain", "n1", "--scale", "deployment/pinned=2"]


def row(run: Run, first: str) -> str:
    """Return the first line that starts with a word, with single spaces."""
    return next(" ".join(line.split()) for line in run.out.splitlines() if line.startswith(f"{first} "))


def report(run: Run, *flags: str) -> dict[str, Any]:
    run(*flags, "-o", "html")
    return shown(Document(html=run.out.encode(), policy=""))[0]


@pytest.mark.parametrize("output", ["table", "wide"])
def test_tables_say_why(run: Run, flags: list[str], output: str) -> None:
    assert run(*flags, "-o", output, "--fail-on", "pending") == 1
    assert row(run, "default/bare").startswith("default/bare - Lost evicted by the drain of n1")
    assert row(run, NOT_STARTED).startswith(f"{NOT_STARTED} n2 NotStarted ")
    assert "cpu" in row(run, NOT_STARTED)
    assert run.err.splitlines()[-1] == (
        "berth: --fail-on pending failed: lost pod (Pod default/bare); not started (Deployment default/pinned)"
    )


def test_a_comparison_does_not_show_them_as_placed(run: Run, flags: list[str]) -> None:
    run(*flags, "--compare")
    assert row(run, "lost") == "lost 0 1"
    assert row(run, "default/bare").startswith("default/bare n1 lost B: evicted")
    assert row(run, NOT_STARTED).startswith(f"{NOT_STARTED} - n2 (not started) B: ")


def test_the_report_lists_each_failure_once_and_has_a_page_for_each_pod(run: Run, flags: list[str]) -> None:
    found = report(run, *flags)
    assert [each["kind"] for each in found["summary"]["failures"]] == ["LostPod", "NotStarted"]
    assert found["summary"]["failedPods"] == []
    lost, stuck = found["pods/default/bare"], found[f"pods/{NOT_STARTED}"]
    assert (lost["state"], stuck["state"], stuck["node"]) == ("Lost", "NotStarted", "n2")
    assert "nothing recreates it" in lost["message"]
    assert "cpu" in stuck["message"]


def test_a_compact_comparison_has_the_same_moves_without_scores(run: Run) -> None:
    pod = "{apiVersion: v1, kind: Pod, metadata: {name: new}, spec: {containers: [{name: c}]}}"
    flags = ["-f", run.write("c.yaml", f"{CLUSTER}---\n{pod}"), "--cordon", "n1", "--compare"]
    run(*flags, "-o", "json")
    [full] = json.loads(run.out)["moved"]
    assert full["under_a"]["points"]
    run(*flags, "-o", "compact-json")
    assert json.loads(run.out)["moved"] == [full | {"under_a": {}, "under_b": {}}]
