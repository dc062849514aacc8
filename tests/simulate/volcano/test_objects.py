"""Default queues, and groups for bare pods."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING

import pytest

from scheduler.api.volcano import GROUP_MIN_MEMBER, QUEUE_NAME
from tests.cli.runs import Run
from tests.simulate.volcano.gangs import (
    CONF,
    group,
    groups,
    manifest,
    node,
    pod,
    pod_spec,
    queue,
    simulated,
    statuses,
    with_meta,
)

if TYPE_CHECKING:
    from pathlib import Path


def test_a_bare_pod_gets_a_group_in_its_queue() -> None:
    result = simulated(queue("q"), pod("a"), with_meta(pod("b"), annotations={QUEUE_NAME: "q"}))
    assert [(each.queue, each.phase) for each in groups(result).values()] == [("default", "Running"), ("q", "Running")]


def test_a_closed_default_queue_stays_closed() -> None:
    assert statuses(simulated(queue("default") | {"status": {"state": "Closed"}}, pod("a"))) == {"a": "Unschedulable"}


def test_only_new_groups_take_the_queue_of_their_namespace() -> None:
    namespace = with_meta(manifest("v1", "Namespace", "default"), annotations={QUEUE_NAME: "q"})
    found = groups(simulated(namespace, queue("q"), group("new"), with_meta(group("old"), uid="u")))
    assert (found["new"].queue, found["old"].queue) == ("q", "default")


@pytest.mark.parametrize(("size", "placed"), [("4", 4), ("5", 0)])
def test_a_deployment_is_one_gang(tmp_path: Path, capsys: pytest.CaptureFixture[str], size: str, placed: int) -> None:
    run = Run(tmp_path, capsys)
    web = manifest("apps/v1", "Deployment", "web", spec={"template": {"spec": pod_spec(schedulerName="volcano")}})
    path = run.write("in.json", json.dumps([node(), with_meta(web, annotations={GROUP_MIN_MEMBER: size})]))
    found = run.decisions("-f", path, "--volcano-conf", CONF, "--scale", "deploy/web=5")
    assert (len(found), sum(each["node"] == "n" for each in found)) == (5, placed)
