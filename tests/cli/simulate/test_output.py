"""The output formats of `berth simulate`."""

from __future__ import annotations

import json
from unittest.mock import Mock

import pytest
import yaml
from msgspec.structs import replace

from scheduler.cli.main import build_parser
from scheduler.cli.simulate.output import OUTPUTS, STRUCTURED, Outcome
from scheduler.explain.record import record
from tests.cli.runs import DEPLOYMENT, Run, small_cluster
from tests.cli.simulate.test_decisions import DECISIONS


def printed(form: str, outcome: Outcome, capsys: pytest.CaptureFixture[str]) -> tuple[str, str]:
    OUTPUTS[form](outcome)
    return capsys.readouterr()


def test_accepts_every_output_format() -> None:
    for form in OUTPUTS:
        assert build_parser().parse_args(["simulate", "-f", "x", "-o", form]).output == form


@pytest.mark.parametrize("form", ["table", "wide"])
def test_tables_begin_with_the_changes(form: str, capsys: pytest.CaptureFixture[str]) -> None:
    out, _ = printed(form, Outcome(DECISIONS, ["drained n3"]), capsys)
    assert out.index("drained n3") < out.index("default/a")


def test_only_the_wide_table_has_scores(capsys: pytest.CaptureFixture[str]) -> None:
    assert "TaintToleration" not in printed("table", Outcome(DECISIONS), capsys)[0]
    assert "TaintToleration" in printed("wide", Outcome(DECISIONS), capsys)[0]


@pytest.mark.parametrize("form", ["table", "wide"])
def test_prints_a_note_instead_of_an_empty_table(form: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert printed(form, Outcome([]), capsys) == ("", "No pods to schedule.\n")


@pytest.mark.parametrize(("form", "read"), [("json", json.loads), ("yaml", yaml.safe_load)])
def test_structured_output_has_an_empty_list_without_pods(form: str, read, capsys: pytest.CaptureFixture[str]) -> None:
    out, err = printed(form, Outcome([]), capsys)
    assert (read(out), err) == ({"decisions": []}, "")


@pytest.mark.parametrize(("form", "read"), [("json", json.loads), ("yaml", yaml.safe_load)])
def test_structured_output_is_one_document(form: str, read, capsys: pytest.CaptureFixture[str]) -> None:
    out, _ = printed(form, Outcome(DECISIONS, ["drained n3"]), capsys)
    document = read(out)
    assert document["changes"] == ["drained n3"]
    assert [decision["pod"] for decision in document["decisions"]] == ["default/a", "default/b"]


def test_writes_html_unchanged_and_its_size_to_standard_error(capfdbinary) -> None:
    OUTPUTS["html"](Outcome(DECISIONS, html=b"<html>\xc3\xa9</html>"))
    out, err = capfdbinary.readouterr()
    assert out == b"<html>\xc3\xa9</html>"
    assert err == b"Wrote a report of 2 pods, 0.0 MB: open it in a browser.\n"


@pytest.fixture
def shop(run: Run) -> list[str]:
    """The flags of a Deployment whose third replica does not fit."""
    return ["-f", run.write("cluster.yaml", small_cluster(1, cpu=5)), "-f", run.write("app.yaml", DEPLOYMENT)]


@pytest.mark.parametrize("form", STRUCTURED)
def test_structured_output_counts_the_pods_of_each_workload(run: Run, shop: list[str], form: str) -> None:
    assert run(*shop, "-o", form) == 0
    workloads = yaml.safe_load(run.out)["workloads"]
    assert workloads == [{"workload": "Deployment default/shop", "desired": 3, "available": 2}]


def test_compact_json_is_the_full_form_without_details(run: Run, shop: list[str]) -> None:
    run(*shop, "--cordon", "n1", "--uncordon", "n1", "-o", "json")
    full = json.loads(run.out)
    run(*shop, "--cordon", "n1", "--uncordon", "n1", "-o", "compact-json")
    kept = ("pod", "node", "status", "message", "nominatedNode", "victims")
    decisions = [{key: decision[key] for key in kept} for decision in full["decisions"]]
    assert json.loads(run.out) == full | {"decisions": decisions}
    assert [json.loads(line.rstrip(",")) for line in run.out.splitlines() if '"pod"' in line] == decisions


@pytest.mark.parametrize(("form", "recorded"), [("compact-json", False), ("table", False), ("json", True)])
def test_scores_are_recorded_only_if_shown(
    run: Run, shop: list[str], form: str, monkeypatch: pytest.MonkeyPatch, *, recorded: bool
) -> None:
    spy = Mock(wraps=record)
    monkeypatch.setattr("scheduler.simulate.decisions.record", spy)
    assert run(*shop, "-o", form) == 0
    assert spy.called == recorded


def test_expect_reads_compact_json(run: Run, shop: list[str]) -> None:
    run(*shop, "-o", "compact-json")
    expected = run.write("expected.json", run.out)
    assert run(*shop, "--expect", expected) == 0
    assert run(*shop, "--expect", expected, "--cordon", "n1") == 1


def test_a_report_of_one_pod(capfdbinary) -> None:
    OUTPUTS["html"](Outcome(DECISIONS[:1]))
    assert b"a report of 1 pod," in capfdbinary.readouterr().err


def test_the_table_lists_failures_last_and_says_why_a_pod_with_a_node_does_not_start(capsys) -> None:
    stuck = replace(DECISIONS[0], pod="default/c", status="NotStarted", message="its disk is attached to n2")
    out, _ = printed("table", Outcome([stuck, DECISIONS[0]]), capsys)
    assert [line.split(maxsplit=3) for line in out.splitlines()[1:]] == [
        ["default/a", "n1", "Scheduled"],
        ["default/c", "n1", "NotStarted", "its disk is attached to n2"],
    ]
