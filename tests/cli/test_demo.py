"""The output of `berth demo`."""

from __future__ import annotations

import argparse
import json
import re
from pathlib import Path

import pytest

from scheduler.cli import demo
from tests.simulate.devices import gpus
from tests.simulate.loop.clusters import new_pod, node, workload

EXAMPLES = str(Path(__file__).parents[2] / "deploy" / "examples")


def run(*arguments: str) -> int:
    """Run the command and return its exit status."""
    parser = argparse.ArgumentParser()
    demo.add_parser(parser.add_subparsers())
    return demo.main(parser.parse_args(["demo", *arguments]))


@pytest.fixture
def printed(capsys: pytest.CaptureFixture[str]) -> str:
    """The command's output for the built-in example."""
    assert run(EXAMPLES) == 0
    return capsys.readouterr().out


def test_prints_each_pod_with_its_node(printed: str) -> None:
    lines = re.findall(r"^default/(\S+) +-> (\S+) +(.*)$", printed, re.MULTILINE)
    assert len(lines) == 13
    assert ("cache", "a1", "637 points, the most; 5 of 6 nodes fit") in lines
    assert ("trainer", "c2", "the only one of 6 nodes that fits") in lines


def test_explains_a_placement(printed: str) -> None:
    assert "Why default/cache is on a1\nPLUGIN" in printed
    assert "a1 leads c2 by 176 points: NodeAffinity +200" in printed


def test_explains_a_pending_pod(printed: str) -> None:
    assert "Why default/analytics stays pending\n" in printed
    assert re.search(r"3   NodeResourcesFit +Insufficient cpu +a1, a2, b1\n", printed)
    assert "0/6 nodes are available: 1 node(s) had untolerated taint(s), 2 node(s) didn't match Pod's" in printed


def test_lists_gated_pods(printed: str) -> None:
    assert "default/migration: waiting for scheduling gates: [example.com/approval]" in printed


def test_suggests_next_commands(printed: str) -> None:
    last = printed.rstrip().splitlines()[-2:]
    assert last[0].startswith(f"berth simulate -f {EXAMPLES} -o wide")
    assert last[1].startswith("berth run ")


def test_output_fits_on_a_screen(printed: str) -> None:
    assert len(printed.splitlines()) < 60


def test_reports_a_tie(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    nodes = "\n---\n".join(
        f"{{apiVersion: v1, kind: Node, metadata: {{name: {name}}}, status: {{allocatable: {{cpu: 4, pods: 9}}}}}}"
        for name in ("n1", "n2")
    )
    wanted = "{apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {schedulerName: berth, containers: [{name: c}]}}"
    (tmp_path / "in.yaml").write_text(f"{nodes}\n---\n{wanted}\n")
    assert run(str(tmp_path)) == 0
    assert "points, as many as 1 other; 2 of 2 nodes fit" in capsys.readouterr().out


def test_reports_unreadable_input(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert run(str(tmp_path / "nowhere")) == 2
    printed = capsys.readouterr()
    assert printed.out == ""
    assert "nowhere: No such file or directory" in printed.err


def test_the_built_in_example_is_the_default(capsys: pytest.CaptureFixture[str]) -> None:
    assert run() == 0
    assert "6 nodes in 3 zones" in capsys.readouterr().out


def test_admission_and_controllers_apply(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (tmp_path / "in.yaml").write_text("""
{apiVersion: v1, kind: Node, metadata: {name: a}, status: {allocatable: {cpu: 4, pods: 9}}}
---
{apiVersion: v1, kind: LimitRange, metadata: {name: l}, spec: {limits: [{type: Container, default: {cpu: 2}}]}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec: {replicas: 4, template: {spec: {schedulerName: berth, containers: [{name: c}]}}}
""")
    assert run(str(tmp_path)) == 0
    out, err = capsys.readouterr()
    assert re.findall(r"default/(\S+) +-> a", out) == ["db-0", "db-1"]
    assert "1 pod is not created until db-2 runs" in err


def demo_of(objects, tmp_path, capsys):
    (tmp_path / "in.json").write_text(json.dumps(objects))
    assert run(str(tmp_path / "in.json")) == 0
    return capsys.readouterr().out


def test_recreates_victims(tmp_path, capsys):
    urgent = new_pod("urgent", cpu=4, priority=9, schedulerName="berth")
    objects = [node("a"), node("b", 1), *workload("Deployment", "web", "a", schedulerName="berth"), urgent]
    printed = demo_of(objects, tmp_path, capsys)
    assert re.findall(r"^default/(\S+) +-> (\S+)", printed, re.MULTILINE) == [("web-0", "b"), ("urgent", "a")]


def test_reports_unknown_kinds(tmp_path, capsys):
    widget = {"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": "w"}, "spec": {"replicas": 2}}
    (tmp_path / "in.json").write_text(json.dumps([node("a"), widget]))
    assert run(str(tmp_path / "in.json")) == 0
    assert "Widget" in capsys.readouterr().err


def test_waits_for_a_long_device_search(tmp_path, capsys):
    """Five pairs of devices must each share a root. Proving that node a has only four takes a search."""
    objects = [gpus.device_class(), gpus.pod("p", named="pairs", schedulerName="berth")]
    for name, pairs in (("a", 4), ("b", 5)):
        machine, devices = gpus.gpu_node(name, 2 * pairs + 2)
        for index, device in enumerate(devices["spec"]["devices"]):
            device["attributes"] = {"root": {"int": index // 2 if index < 2 * pairs else index}}
        objects += [machine, devices]
    requests = [{"name": f"r{index}", "exactly": {"deviceClassName": "gpu"}} for index in range(10)]
    same_root = [{"requests": [f"r{i}", f"r{i + 1}"], "matchAttribute": f"{gpus.DRIVER}/root"} for i in range(0, 10, 2)]
    objects.append(
        gpus.manifest("ResourceClaim", "pairs", {"devices": {"requests": requests, "constraints": same_root}})
    )
    assert re.search(r"default/p +-> b .*1 bound in \d+ ms, 0 left", demo_of(objects, tmp_path, capsys), re.DOTALL)
