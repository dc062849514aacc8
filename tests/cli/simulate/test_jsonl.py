"""Tests for the checks of JSON Lines mode."""

from __future__ import annotations

import io
import json
import sys

import pytest
import yaml

from tests.cli.runs import Run, small_cluster


def feed(monkeypatch: pytest.MonkeyPatch, cpu: str, encoding: str = "utf-8") -> None:
    spec = {"priority": 9, "containers": [{"name": "c", "resources": {"requests": {"cpu": cpu}}}]}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p"}, "spec": spec}
    line = json.dumps({"objects": list(yaml.safe_load_all(small_cluster(1))), "pod": pod}) + "\r\n"
    monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO((line * 2).encode(encoding))))


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
@pytest.mark.parametrize(("cpu", "expected"), [("1", [0, 0]), ("2", [1, 1]), ("9", [1, 0])])
def test_fail_on(run: Run, monkeypatch: pytest.MonkeyPatch, encoding: str, cpu: str, expected: list[int]) -> None:
    for condition, status in zip(("pending", "preemption"), expected, strict=True):
        feed(monkeypatch, cpu, encoding)
        assert run("--jsonl", "--fail-on", condition) == status
        assert len(run.out.splitlines()) == 2


def test_failed_self_check(run: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("scheduler.cycle.self_check.check", lambda *_: 1 / 0)
    feed(monkeypatch, "1")
    assert run("--jsonl", "--self-check") == 1
