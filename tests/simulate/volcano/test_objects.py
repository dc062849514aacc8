"""Default queues, and groups for bare pods."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING

import pytest

from scheduler.api.objects import Namespace, ObjectMeta
from scheduler.api.volcano import GROUP_MIN_MEMBER, QUEUE_NAME
from scheduler.simulate.volcano.objects import apply_namespace_queues
from scheduler.simulate.world import World
from scheduler.volcano.kinds import POD_GROUPS
from tests.cli.runs import Run
from tests.simulate.volcano.gangs import (
    CONF,
    group,
    groups,
    job,
    manifest,
    node,
    pod,
    pod_spec,
    queue,
    simulated,
    statuses,
    task,
    with_meta,
)

if TYPE_CHECKING:
    from pathlib import Path


def test_a_bare_pod_gets_a_group_in_its_queue() -> None:
    result = simulated(queue("q"), pod("a"), with_meta(pod("b"), annotations={QUEUE_NAME: "q"}))
    assert [(each.queue, each.phase) for each in groups(result).values()] == [("default", "Running"), ("q", "Running")]


def test_a_closed_default_queue_stays_closed() -> None:
    assert statuses(simulated(queue("default") | {"status": {"state": "Closed"}}, pod("a"))) == {"a": "Unschedulable"}


@pytest.mark.parametrize(("item", "noted"), [(pod("a"), 1), (group("new"), 1), (with_meta(group("old"), uid="u"), 0)])
def test_the_queue_of_a_namespace_is_reported_but_not_applied(item: dict[str, object], noted: int) -> None:
    namespace = with_meta(manifest("v1", "Namespace", "default"), annotations={QUEUE_NAME: "q"})
    result = simulated(namespace, queue("q"), item)
    assert [each.queue for each in groups(result).values()] == ["default"]
    assert sum("/podgroups/mutate" in each.message for each in result.findings) == noted


def test_the_webhook_moves_only_new_groups_to_the_queue_of_their_namespace() -> None:
    stored = map(POD_GROUPS.stored, (group("new"), with_meta(group("old"), uid="u")))
    world = World([Namespace(metadata=ObjectMeta(name="default", annotations={QUEUE_NAME: "q"})), *stored], ())
    apply_namespace_queues(world)
    assert [POD_GROUPS.read(each).spec.queue for each in world.of(POD_GROUPS.resource.type).values()] == [
        "q",
        "default",
    ]


@pytest.mark.parametrize("template", ["volcano", ""])
def test_a_job_that_names_kube_scheduler_runs(template: str) -> None:
    spec = pod_spec(schedulerName=template) if template else pod_spec()
    result = simulated(job(task(template={"spec": spec}), schedulerName="default-scheduler"))
    assert ([each.node for each in result.values()], groups(result)["j"].phase) == (["n"], "Running")


def test_a_pod_that_is_nominated_to_a_missing_node_preempts(tmp_path: Path) -> None:
    conf = tmp_path / "conf"
    conf.write_text("actions: enqueue, allocate, preempt\ntiers: [{plugins: [{name: priority}, {name: predicates}]}]")
    low = pod("low", "low", 4, nodeName="n") | {"status": {"phase": "Running"}}
    urgent = pod("urgent", "urgent", priorityClassName="high") | {"status": {"nominatedNodeName": "gone"}}
    high = manifest("scheduling.k8s.io/v1", "PriorityClass", "high", value=9)
    result = simulated(high, group("low"), low, group("urgent", priorityClassName="high"), urgent, volcano_conf=conf)
    assert result["default/urgent"].node == "n"


def test_pods_that_need_a_vendor_plugin_are_reported(tmp_path: Path) -> None:
    conf = tmp_path / "conf"
    conf.write_text("actions: enqueue, allocate\ntiers: [{plugins: [{name: xgpu}]}]")
    gpu = pod("gpu", containers=[{"name": "c", "resources": {"limits": {"nvidia.com/gpu": 1}}}])
    with pytest.warns(UserWarning, match="xgpu"):
        result = simulated(pod("plain"), gpu, volcano_conf=conf)
    assert [(each.subject, "vendor plugin xgpu" in each.message) for each in result.findings] == [("1 pod", True)]


@pytest.mark.parametrize(("size", "placed"), [("4", 4), ("5", 0)])
def test_a_deployment_is_one_gang(tmp_path: Path, capsys: pytest.CaptureFixture[str], size: str, placed: int) -> None:
    run = Run(tmp_path, capsys)
    web = manifest("apps/v1", "Deployment", "web", spec={"template": {"spec": pod_spec(schedulerName="volcano")}})
    path = run.write("in.json", json.dumps([node(), with_meta(web, annotations={GROUP_MIN_MEMBER: size})]))
    found = run.decisions("-f", path, "--volcano-conf", CONF, "--scale", "deploy/web=5")
    assert (len(found), sum(each["node"] == "n" for each in found)) == (5, placed)
