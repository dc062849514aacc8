"""Sessions match those recorded from Volcano. See volcano/README.md for their origin."""

import gzip
import json
from pathlib import Path
from typing import Any

import pytest

from scheduler.config.features import FeatureGates
from scheduler.plugins.registry import IN_TREE
from scheduler.testing.cases import CaseRunner
from scheduler.volcano.actions import gang_eviction
from scheduler.volcano.session.tiers import Tiers


def read(name: str) -> list[dict[str, Any]]:
    return list(map(json.loads, gzip.decompress((Path(__file__).parent / "volcano" / name).read_bytes()).splitlines()))


CASES = read("sample.jsonl.gz") + read("sample-2.jsonl.gz")
GANG_EVICTIONS = {case["id"]: case for case in read("gang-eviction.jsonl.gz")}
RUNNER = CaseRunner(IN_TREE, FeatureGates())


def differences(case: dict[str, Any]) -> set[str]:
    answer = RUNNER.run_line(json.dumps({key: case[key] for key in ("id", "conf", "objects")}))
    assert "error" not in answer
    expected = case["expect"] | {"evictions": sorted(case["expect"]["evictions"])}
    if "scores" in expected:
        expected["scores"] = {pod: pytest.approx(totals, abs=1e-6) for pod, totals in expected["scores"].items()}
    return {key for key, value in expected.items() if answer.get(key, {}) != value}


@pytest.mark.parametrize("case", CASES, ids=lambda case: case["id"])
def test_a_session_matches_volcano(case: dict[str, Any]) -> None:
    assert not differences(case)


@pytest.mark.parametrize("name", GANG_EVICTIONS)
def test_gang_eviction_matches_volcano_without_the_two_rules_that_spare_victims(name, monkeypatch) -> None:
    monkeypatch.setattr(Tiers, "borrowed", lambda _self, candidates: candidates)
    monkeypatch.setattr(gang_eviction, "nearest_first", lambda bundles, _nodes: bundles)
    assert not differences(GANG_EVICTIONS[name])


@pytest.mark.parametrize(
    ("name", "same"), [("gangpreempt-2-36", True), ("gangpreempt-1-23", False), ("gangreclaim-1-13", False)]
)
def test_those_rules_change_only_some_decisions(name, same) -> None:
    assert (not differences(GANG_EVICTIONS[name])) == same


@pytest.mark.parametrize(
    ("key", "family", "plugin"),
    [
        ("scores", "nodeorder", "nodeorder"),
        ("binds", "gang", "gang"),
        ("phases", "queues", "proportion"),
        ("evictions", "preempt", "priority"),
        ("pipelined", "reclaim", "gang"),
        ("binds", "subgroups", "gang"),
        ("binds", "topology", "network-topology-aware"),
        ("scores", "strategy", "resource-strategy-fit"),
        ("devices", "vgpu", "deviceshare"),
        ("binds", "misc", "task-topology"),
        ("evictions", "misc", "cdp"),
    ],
)
def test_the_sample_detects_a_missing_plugin(key: str, family: str, plugin: str) -> None:
    cases = (
        c | {"conf": c["conf"].replace(f"name: {plugin}", "name: unknown")} for c in CASES if c["family"] == family
    )
    assert any(key in differences(case) for case in cases)


@pytest.mark.parametrize(
    ("case", "message"),
    [
        ({"conf": 3}, "conf: expected the text"),
        ({"conf": "actions: shuffle"}, 'action "shuffle"'),
        (
            {
                "conf": "actions: preempt\n"
                "configurations: [{name: preempt, arguments: {enableTopologyAwarePreemption: true}}]"
            },
            "enableTopologyAwarePreemption",
        ),
        ({"conf": "actions: allocate", "objects": [1]}, "objects[0]: not an object"),
    ],
)
def test_an_invalid_case_gets_an_error(case: dict[str, Any], message: str) -> None:
    assert message in RUNNER.run_line(json.dumps(case))["error"]
