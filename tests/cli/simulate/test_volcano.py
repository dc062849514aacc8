"""`berth simulate --volcano-conf` with the other flags."""

from __future__ import annotations

import asyncio
import json
from typing import TYPE_CHECKING

import pytest
import yaml

from scheduler.client.kinds import PODS, resource_for_kind
from scheduler.simulate.inputs.live import READ
from scheduler.simulate.snapshot.archive import read_snapshot
from scheduler.volcano.kinds import POD_GROUPS
from tests.app.live import write_kubeconfig
from tests.cli.runs import CONFIG, Run
from tests.fakes.apiserver import FakeApiServer, reply
from tests.simulate.volcano.gangs import (
    CONF,
    EXAMPLE,
    RECLAIM,
    group,
    node,
    pod,
)

if TYPE_CHECKING:
    from pathlib import Path

FILES = ("-f", str(EXAMPLE))
BASE = (*FILES, "--volcano-conf", CONF)


@pytest.fixture
def run(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> Run:
    return Run(tmp_path, capsys)


def test_json_yaml_and_a_snapshot_agree(run: Run) -> None:
    run.decisions(*FILES, "--volcano-conf", RECLAIM)
    expected = json.loads(run.out)
    assert [each["action"] for each in expected["volcano"]["evictions"]] == ["reclaim"] * 2
    assert {each["name"] for each in expected["volcano"]["queues"]} == {"root", "default", "batch", "research"}
    path = str(run.directory / "s.tar.zst")
    assert run(*BASE, "--snapshot", path) == 0
    assert run("-f", path, "--volcano-conf", RECLAIM, "-o", "yaml") == 0
    assert yaml.safe_load(run.out) == expected
    assert run("-f", path) == 0
    assert "there is no --volcano-conf" in run.err


def test_json_has_the_parts_of_each_score(run: Run) -> None:
    found = run.decisions(*BASE, "--add-nodes", "2=node-1")
    key, by_node = next(iter(json.loads(run.out)["volcano"]["scores"].items()))
    (chosen, parts), (_, runner_up), *_ = by_node.items()
    assert chosen == next(each["node"] for each in found if each["pod"] == key)
    assert parts["nodeorder/tainttoleration"] == 300
    assert sum(parts.values()) >= sum(runner_up.values())


def test_an_anonymized_snapshot_has_no_group_names(run: Run) -> None:
    path = run.directory / "s.tar.zst"
    assert run(*FILES, "--snapshot", str(path), "--anonymize") == 0
    assert "there is no --volcano-conf" in run.err
    with path.open("rb") as stream:
        assert "render" not in repr(read_snapshot(stream, "s"))


@pytest.mark.parametrize(
    ("confs", "check", "status"),
    [
        ([CONF], "pending", 1),
        ([CONF], "preemption", 0),
        ([RECLAIM], "preemption", 1),
        ([CONF, RECLAIM], "preemption", 1),
        ([CONF, RECLAIM], "moved", 1),
        ([RECLAIM, RECLAIM], "moved", 0),
    ],
)
def test_fail_on(run: Run, confs: list[str], check: str, status: int) -> None:
    assert run(*FILES, *(f"--volcano-conf={conf}" for conf in confs), "--fail-on", check) == status


def test_comparison_with_a_change(run: Run) -> None:
    assert run(*BASE, "--add-nodes", "1=node-1", "--compare", "-o", "json") == 0
    result = json.loads(run.out)
    assert [result[side]["volcano"]["groups"][-1]["phase"] for side in "ab"] == ["Inqueue", "Running"]


def test_members_are_rescheduled_beside_a_configured_profile(run: Run) -> None:
    changes = ("--add-nodes", "1=node-1", "--cordon", "node-2", "--reschedule", "default/render-frame-2")
    found = run.decisions(*BASE, *changes, "--config", run.write("c", CONFIG))
    assert (found[0]["pod"], found[0]["node"], run.err) == ("default/render-frame-2", "node-1-new-1", "")


@pytest.mark.parametrize(
    ("flags", "message"),
    [
        ("--jsonl", "--jsonl cannot"),
        ("--self-check", "--self-check cannot"),
        ("--snapshot s --anonymize", "--anonymize cannot"),
        ("--volcano-conf a --volcano-conf b", "two sides"),
        ("--volcano-conf a --compare", "two sides"),
        ("--volcano-conf absent", "absent"),
        ("--scale job/train=1", "cannot change the Volcano Job train"),
        ("--volcano-scheduler-name default-scheduler", "default-scheduler"),
    ],
)
def test_rejects_unsupported_flags(run: Run, flags: str, message: str) -> None:
    assert (run(*BASE, *flags.split()), run.out) == (2, "")
    assert message in run.err


def test_scheduler_name_requires_a_conf(run: Run) -> None:
    assert run(*FILES, "--volcano-scheduler-name", "x") == 2
    assert "requires --volcano-conf" in run.err


async def test_succeeded_members_of_a_live_cluster_count_for_their_gang(run: Run) -> None:
    done = pod("done", "g", nodeName="n") | {"status": {"phase": "Succeeded"}}
    objects = [node(), group("g", 2), done, pod("p", "g")]
    async with FakeApiServer() as server:
        for resource in (*READ, resource_for_kind(POD_GROUPS)):
            server.on("GET", resource.path(), reply({"items": [o for o in objects if o["kind"] == resource.kind]}))
        path = write_kubeconfig(run.directory / "kubeconfig", server)
        found = await asyncio.to_thread(run.decisions, "--from-cluster", "--kubeconfig", path, "--volcano-conf", CONF)
    assert [(each["pod"], each["node"]) for each in found] == [("default/p", "n")]
    assert "fieldSelector" not in server.seen("GET", PODS.path())[0].query
    assert {seen.method for seen in server.requests} == {"GET"}
    assert "Skipped" not in run.err
