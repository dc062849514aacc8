"""Each failed check says why, in the last line of standard error and in the verdict."""

from __future__ import annotations

import pytest
import yaml

from scheduler.cli.simulate.conditions import at_least_result
from tests.cli.runs import DEPLOYMENT, Run, small_cluster

URGENT = """
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: high}
value: 100
---
apiVersion: v1
kind: Pod
metadata: {name: urgent}
spec: {priorityClassName: high, containers: [{name: c, resources: {requests: {cpu: 3}}}]}
"""
FILES = {
    "cluster.yaml": small_cluster(1),
    "urgent.yaml": URGENT,
    "app.yaml": DEPLOYMENT,
    "scaler.yaml": "{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: web}}",
    "none.json": '{"decisions": []}',
}


@pytest.fixture(autouse=True)
def files(run: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(run.directory)
    for name, text in FILES.items():
        run.write(name, text)


@pytest.mark.parametrize("output", ["json", "compact-json", "yaml"])
@pytest.mark.parametrize(
    ("flags", "check", "reason"),
    [
        ("--drain n1 --fail-on pending", "--fail-on pending", "1 pod without a node (default/web-5d-1)"),
        (
            "--drain n1 --fail-on new-pending",
            "--fail-on new-pending",
            "only after the change: 1 pod without a node (default/web-5d-1)",
        ),
        ("-f urgent.yaml --fail-on preemption", "--fail-on preemption", "1 pod was preempted (default/web-5d-1)"),
        ("-f scaler.yaml --fail-on not-simulated", "--fail-on not-simulated", "1 item was not simulated ("),
        ("--drain n1 --compare --fail-on moved", "--fail-on moved", "1 pod has a different result"),
        ("--fill app.yaml --at-least 2", "--at-least", "1 copy fits, not 2"),
        ("-f app.yaml --expect none.json", "--expect", "3 placements differ from the file"),
    ],
)
def test_a_failed_check_says_why(run: Run, flags: str, check: str, reason: str, output: str) -> None:
    assert run("-f", "cluster.yaml", *flags.split(), "-o", output) == 1
    verdict = yaml.safe_load(run.out)["verdict"]
    [result] = verdict["checks"]
    assert (verdict["ok"], result["check"], result["passed"]) == (False, check, False)
    assert result["reason"].startswith(reason)
    assert run.err.splitlines()[-1] == f"berth: {check} failed: {result['reason']}"


def test_passed_checks_are_in_the_verdict_and_print_nothing(run: Run) -> None:
    flags = ("--fail-on", "pending", "--fail-on", "pending", "--self-check")
    assert run("-f", "cluster.yaml", *flags, "-o", "json") == 0
    checks = [{"check": check, "passed": True, "reason": ""} for check in ("--fail-on pending", "--self-check")]
    assert yaml.safe_load(run.out)["verdict"] == {"ok": True, "summary": "No failures.", "checks": checks}
    assert run.err == ""


def test_a_failure_without_a_check_exits_with_0_but_is_not_ok(run: Run) -> None:
    assert run("-f", "cluster.yaml", "--drain", "n1", "-o", "json") == 0
    assert yaml.safe_load(run.out)["verdict"]["ok"] is False


def test_at_least_does_not_present_a_limit_as_the_capacity() -> None:
    assert at_least_result(9, 5, ended=False).reason == "counting stopped at the limit of 5 copies, before 9"
