"""Tests that findings reach every output format."""

from __future__ import annotations

import pytest
import yaml

from scheduler.cli.simulate.findings import print_findings
from scheduler.server.page.document import Document
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.inputs.manifests import Manifests
from tests.cli.runs import DEPLOYMENT, Run, small_cluster
from tests.simulate.test_html_report import shown


@pytest.fixture
def flags(run: Run) -> list[str]:
    (run.directory / "shop").mkdir()
    run.write("shop/app.yaml", DEPLOYMENT)
    run.write("cluster.yaml", small_cluster())
    return ["-f", str(run.directory), "--fail-on", "not-simulated"]


@pytest.mark.parametrize("output", ["table", "json", "compact-json", "yaml"])
@pytest.mark.parametrize("mode", [[], ["--compare", "--cordon", "n1"], ["--fill", "{}/shop/app.yaml"]])
def test_every_mode_shows_findings(run: Run, flags: list[str], mode: list[str], output: str) -> None:
    assert run(*flags, *(word.format(run.directory) for word in mode), "-o", output) == 1
    assert run.err.count("add -R") == 1
    if output != "table":
        assert [finding["kind"] for finding in yaml.safe_load(run.out)["findings"]] == ["NotSimulated"]


def test_the_report_shows_findings(run: Run, flags: list[str]) -> None:
    assert run(*flags, "-o", "html") == 1
    assert "add -R" in str(shown(Document(html=run.out.encode(), policy="")))


def test_recursive_input_in_a_namespace(run: Run, flags: list[str]) -> None:
    decisions = run.decisions(*flags, "-R", "-n", "team", "--scale", "deployment/shop=2")
    assert [decision["pod"].partition("/")[0] for decision in decisions] == ["team", "team"]


def test_anonymized_snapshot_warns_only_beside_other_input(run: Run) -> None:
    path = str(run.directory / "s.tar.zst")
    assert run("-f", run.write("c.yaml", small_cluster()), "--snapshot", path, "--anonymize") == 0
    assert run("-f", path, "--fail-on", "not-simulated") == 0
    assert run("-f", path, "-f", run.write("app.yaml", DEPLOYMENT), "--fail-on", "not-simulated") == 1
    assert "snapshot is anonymized" in run.err


def test_notes_come_first_and_failures_last_and_each_is_marked(capsys: pytest.CaptureFixture[str]) -> None:
    findings = [
        Finding(FindingKind.BLOCKED_DRAIN, "budget", "it blocks"),
        Finding(FindingKind.NOT_SIMULATED, "operator", "its pods are unknown", hides_pods=True),
        Finding(FindingKind.NOT_SIMULATED, "webhook", "it is not run"),
        Finding(FindingKind.NOTE, "web", "the rollout completes"),
    ]
    print_findings(Manifests(), findings)
    assert capsys.readouterr().err.splitlines() == [
        "web: the rollout completes",
        "berth: warning: webhook: it is not run",
        "berth: failure: budget: it blocks",
        "berth: failure: operator: its pods are unknown",
    ]
