"""The output formats of `berth simulate`."""

from __future__ import annotations

import json

import pytest
import yaml

from scheduler.cli.main import build_parser
from scheduler.cli.simulate.output import OUTPUTS, Outcome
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
