"""The table, JSON and YAML output of decisions."""

from __future__ import annotations

import io
import json
from typing import Any

import msgspec
import pytest
import yaml

from scheduler.cli.simulate.decisions import as_yaml, print_json, print_table
from scheduler.explain.record import DecisionRecord, NodeRejection, NodeScore, PreFilterRecord
from scheduler.simulate.decisions import PodDecision

REJECTION = NodeRejection("NodeResourcesFit", "Unschedulable", ("Insufficient cpu",))
DECISIONS = [
    PodDecision(
        pod="default/a",
        node="n1",
        status="Scheduled",
        message="Successfully assigned default/a to n1",
        record=DecisionRecord(
            feasible={"n1": NodeScore(300, {"TaintToleration": 300}, {"TaintToleration": 0})},
            infeasible={"n2": REJECTION, "n3": REJECTION},
            best=("n1",),
            prefilter_status=PreFilterRecord("Success", skipped_filter=("NodePorts",)),
            score_skipped=True,
        ),
    ),
    PodDecision(
        pod="default/b",
        node=None,
        status="Unschedulable",
        message="0/1 nodes are available: 1 Insufficient cpu.",
        nominated_node="n2",
        victims=("default/low",),
        record=DecisionRecord(
            unschedulable_plugins=("NodeResourcesFit",), reason="Unschedulable", message="0/1 nodes are available"
        ),
    ),
]


def as_json(decisions: list[PodDecision]) -> str:
    """Return the output of -o json."""
    out = io.BytesIO()
    print_json(decisions, out)
    return out.getvalue().decode()


def parsed(form: str) -> list[dict[str, Any]]:
    """Return the decisions parsed from JSON or YAML output."""
    value = json.loads(as_json(DECISIONS)) if form == "json" else yaml.safe_load(as_yaml(DECISIONS))
    assert list(value) == ["decisions"]
    found: list[dict[str, Any]] = value["decisions"]
    return found


@pytest.mark.parametrize("form", ["json", "yaml"])
class TestStructuredOutput:
    def test_documented_fields_are_always_present_and_first(self, form: str) -> None:
        documented = ["pod", "node", "status", "message", "nominatedNode", "victims", "feasible", "infeasible", "best"]
        assert [list(decision)[:9] for decision in parsed(form)] == [documented, documented]

    def test_fields_have_their_values(self, form: str) -> None:
        first, second = parsed(form)
        assert (first["pod"], first["node"], first["status"]) == ("default/a", "n1", "Scheduled")
        assert (first["nominatedNode"], first["victims"]) == (None, [])
        assert (second["node"], second["nominatedNode"], second["victims"]) == (None, "n2", ["default/low"])
        assert second["message"] == "0/1 nodes are available: 1 Insufficient cpu."
        assert (second["feasible"], second["infeasible"], second["best"]) == ({}, {}, [])

    def test_includes_the_records_details(self, form: str) -> None:
        first, second = parsed(form)
        assert first["feasible"]["n1"] == {
            "total": 300,
            "plugins": {"TaintToleration": 300},
            "raw": {"TaintToleration": 0},
        }
        assert first["infeasible"]["n2"]["reasons"] == ["Insufficient cpu"]
        assert first["prefilter_status"] == {"code": "Success", "skippedFilter": ["NodePorts"]}
        assert first["score_skipped"] is True
        assert second["unschedulable_plugins"] == ["NodeResourcesFit"]
        assert second["reason"] == "Unschedulable"


def test_json_ends_with_a_newline() -> None:
    assert as_json([]) == '{\n  "decisions": []\n}\n'


def test_yaml_has_no_anchors_or_aliases() -> None:
    assert "&" not in as_yaml(DECISIONS)
    assert "*" not in as_yaml(DECISIONS)


def printed(*, wide: bool = False) -> list[str]:
    stream = io.StringIO()
    print_table(DECISIONS, stream, wide=wide)
    return stream.getvalue().splitlines()


def test_table() -> None:
    assert printed() == [
        "POD         NODE   STATUS          MESSAGE",
        "default/a   n1     Scheduled",
        "default/b   -      Unschedulable   0/1 nodes are available: 1 Insufficient cpu. (preempted default/low)",
    ]


def test_wide_table_has_scores_and_reasons() -> None:
    assert printed(wide=True)[3:] == [
        "",
        "default/a: Successfully assigned default/a to n1",
        "PLUGIN             n1",
        "TaintToleration   300",
        "total             300",
        "the only node that fits, whatever its score",
        "NODES   REJECTED BY        REASON             NAMES",
        "    2   NodeResourcesFit   Insufficient cpu   n2, n3",
        "",
        "default/b: 0/1 nodes are available: 1 Insufficient cpu.",
    ]


def test_table_lists_a_scheduled_pods_victims() -> None:
    stream = io.StringIO()
    print_table([msgspec.structs.replace(DECISIONS[0], victims=("default/low", "default/lower"))], stream)
    assert stream.getvalue().splitlines()[1].endswith("Scheduled   preempted default/low, default/lower")
