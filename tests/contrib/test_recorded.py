"""The plugins match the answers recorded from scheduler-plugins. See recorded/README.md for their origin."""

import json

import pytest

from scheduler.config.features import FeatureGates
from scheduler.plugins.registry import IN_TREE
from scheduler.testing.cases import CaseRunner
from tests.cli.runs import Run
from tests.contrib.recordings import recorded

CASES = recorded("sample")
RUNNER = CaseRunner(IN_TREE, FeatureGates())


def status(found):
    code = found.get("code", "Success")
    return code if code == "Success" else [code, found.get("plugin"), sorted(found.get("reasons") or ())]


def decision(case):
    result = RUNNER.run_line(json.dumps({key: case[key] for key in ("id", "config", "objects", "pod")}))
    result = json.loads(json.dumps(result))
    assert "error" not in result
    answer = {"preFilter": status(result.get("prefilter_status") or {})}
    if answer["preFilter"] == "Success":
        answer["rejected"] = {node: status(each) for node, each in result["infeasible"].items()}
    for key, field in {"scores": "plugins", "raw": "raw"}.items():
        if key == "scores" or key in case["answer"]:
            answer[key] = {node: each.get(field, {}).get(case["plugin"]) for node, each in result["feasible"].items()}
    return answer | (preemption(result["postfilter"]) if result.get("postfilter") else {})


def preemption(post):
    outcome = {"code": post["code"], "node": post.get("nominatedNode")}
    if post["code"] != "Success":
        return {"postFilter": outcome | ({} if post["code"] == "Error" else {"message": post.get("message", "")})}
    fields = "victims", "pdbViolations"
    candidates = {each["node"]: {key: each[key] for key in fields} for each in post.get("candidates") or ()}
    return {"postFilter": outcome | {"deleted": sorted(post.get("deleted") or ())}, "candidates": candidates}


def whole_run(case, run):
    config = run.write("config.json", json.dumps(case["config"]))
    decisions = run.decisions("--config", config, "-f", run.write("objects.json", json.dumps(case["objects"])))
    evicted = {victim for each in decisions for victim in each.get("victims") or ()}
    return {"bound": sorted({each["pod"] for each in decisions if each["node"]} - evicted), "evicted": sorted(evicted)}


def without_nulls(value):
    if not isinstance(value, dict):
        return value
    return {key: without_nulls(item) for key, item in value.items() if item is not None}


def answers(case, run):
    """Return Berth's answer and the original's."""
    return without_nulls(decision(case) if "pod" in case else whole_run(case, run)), without_nulls(case["answer"])


@pytest.mark.parametrize("case", CASES, ids=lambda case: case["id"])
def test_a_case_matches_the_original(case, tmp_path, capsys):
    ours, original = answers(case, Run(tmp_path, capsys))
    assert ours == original


@pytest.mark.parametrize(("plugin", "single"), sorted({(case["plugin"], "pod" in case) for case in CASES}))
def test_the_sample_detects_a_missing_plugin(plugin, single, tmp_path, capsys):
    def without_plugin(case):
        profiles = [{key: each[key] for key in each.keys() & {"schedulerName"}} for each in case["config"]["profiles"]]
        return answers(case | {"config": case["config"] | {"profiles": profiles}}, Run(tmp_path, capsys))

    cases = (case for case in CASES if (case["plugin"], "pod" in case) == (plugin, single))
    assert any(ours != original for ours, original in map(without_plugin, cases))
