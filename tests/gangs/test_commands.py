"""Pod groups in `berth simulate`, `berth explain` and `berth config rbac`."""

from __future__ import annotations

import json
import re
import shlex
from pathlib import Path

import yaml

from scheduler.cli.main import main
from scheduler.explain.evaluate import Evaluator
from scheduler.explain.explanation import explain, story
from scheduler.explain.pod_view import pod_view
from tests.gangs.rig import GangRig, machine, members

ROOT = Path(__file__).parents[2]
CASE = Path(__file__).parent / "cases/31-gang-in-tree-no-partial.yaml"
GATE = "--feature-gates=GenericWorkload=true"


def simulated(capsys, *arguments):
    assert main(["simulate", "-o", "json", "--seed", "1", *map(str, arguments)]) == 0
    return {decision["pod"]: decision for decision in json.loads(capsys.readouterr().out)["decisions"]}


def test_the_reported_case_binds_no_partial_gang(capsys):
    expected = yaml.safe_load(CASE.with_suffix(".expect.yaml").read_text())["pods"]
    decisions = simulated(capsys, "-f", CASE, GATE, "--self-check")
    assert decisions.keys() == expected.keys()
    for pod, wanted in expected.items():
        assert decisions[pod]["status"].lower() == wanted["result"]
        assert decisions[pod]["node"] in wanted.get("chosen", [None])


def test_without_the_gate_the_warning_names_it(capsys):
    main(["simulate", "-f", str(CASE)])
    assert "add --feature-gates GenericWorkload=true" in capsys.readouterr().err


def test_the_documented_example_prints_what_the_page_shows(capsys, monkeypatch):
    monkeypatch.chdir(ROOT)
    command, output = re.search(
        r"\$ berth (simulate .*?)\n(POD.*?)```", (ROOT / "docs/gangs.md").read_text(), re.DOTALL
    ).groups()
    assert main(shlex.split(command.replace("\\\n", ""))) == 0
    assert capsys.readouterr().out == output


def test_a_snapshot_keeps_the_groups(capsys, tmp_path):
    snapshot = tmp_path / "cluster.tar.zst"
    assert main(["simulate", "-f", str(CASE), GATE, "--snapshot", str(snapshot)]) == 0
    capsys.readouterr()
    decisions = simulated(capsys, "-f", snapshot, GATE)
    assert "minCount (3) cannot be satisfied" in decisions["default/train-0"]["message"]


def test_an_unknown_priority_class_of_a_group_is_an_input_error(capsys, tmp_path):
    path = tmp_path / "case.yaml"
    path.write_text(CASE.read_text().replace("priority: 100", "priorityClassName: missing", 1))
    assert main(["simulate", "-f", str(path), GATE]) == 2
    assert "PodGroup default/train: spec.priorityClassName: no PriorityClass" in capsys.readouterr().err


def test_the_gate_adds_its_rbac_rules(capsys):
    for arguments, is_listed in (([], False), ([GATE], True)):
        assert main(["config", "rbac", *arguments]) == 0
        assert ("podgroups/status" in capsys.readouterr().out) is is_listed


async def test_a_member_that_fits_is_explained_by_its_group():
    rig = GangRig()
    rig.group("train", 2)
    rig.put(machine("a"), *members("train", 2))
    await rig.run()
    view = pod_view(rig.scheduler, rig.records, "default", "train-0")
    evaluation = Evaluator(rig.scheduler).explain(rig.queue.get("default", "train-0").pod)
    text = str(story(explain(view, time=evaluation.time, decision=view.latest, evaluation=evaluation)))
    assert view.queue == "backoff"
    assert "default/train-0 fits on a, but waits for the rest of its group" in text
    assert "default/train cannot start: it needs 2 members, and 1 found room." in text
    note = Evaluator(rig.scheduler).evaluate(rig.queue.get("default", "train-0").pod).decision.incomplete
    assert "PodGroup default/train has minCount 2 (existing: 2, scheduled: 0)" in note
    assert "member train-1 did not fit: 0/1 nodes are available: 1 Insufficient cpu." in note
