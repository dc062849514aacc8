"""Coscheduling's extension points, its simulation and its explanations."""

import asyncio
import subprocess
import sys
from functools import partial
from pathlib import Path

import pytest

from scheduler.explain.text import whynot
from scheduler.explain.whynot import explain as why_not
from scheduler.sdk import Code, Cycle, simulate
from tests.contrib.coscheduling.rig import GATE, config, group, members, node, pod

EXAMPLE = Path(__file__).parents[3] / "docs/examples/coscheduling"
TOO_FEW = "pre-filter pod p cannot find enough sibling pods, current pods number: 1, minMember of group: 2"
GATED = "pre-filter pod p cannot proceed due to gated pods in the same PodGroup"


def cycle(rig, name):
    return Cycle(rig.info(name), rig.scheduler.state, rig.profile.name)


@pytest.mark.parametrize(
    ("manifests", "message"),
    [
        ([], None),
        ([group("g", 2)], TOO_FEW),
        ([group("g", 2), pod("q", "g", namespace="other"), pod("r", "h"), pod("s", "g", phase="Failed")], TOO_FEW),
        ([group("g", 2), pod("q", "g")], None),
        ([group("g", 2), pod("q", "g", schedulerName="other")], None),
        ([group("g", 2), pod("q", "g"), pod("r", "g", **GATE)], None),
        ([group("g", 2), pod("q", "g", **GATE), pod("r", "g", **GATE)], GATED),
        ([group("g", 1, minResources={"cpu": "4"})], None),
        ([group("g", 1, minResources={"cpu": "5"})], "resource gap: map[cpu:{{1000 -3} {<nil>}  DecimalSI}]"),
    ],
)
async def test_pre_filter(start, manifests, message):
    rig = start(node("a", 2), node("b", 2), pod("p", "g"), *manifests)
    status = rig.plugin.pre_filter(cycle(rig, "p"))
    assert (status and (status.code, status.message)) == (message and (Code.UNSCHEDULABLE_AND_UNRESOLVABLE, message))


async def test_a_check_of_min_resources_lasts_for_the_waiting_time(start):
    rig = start(node("n", 3), group("g", 2, minResources={"cpu": "3"}), *members("g", 2), permitWaitingTimeSeconds=9)
    await rig.step()
    rig.put(pod("other", nodeName="n"))
    assert rig.plugin.pre_filter(cycle(rig, "g-1")) is None
    rig.now += 9
    assert "resource gap" in rig.plugin.pre_filter(cycle(rig, "g-1")).message


async def test_a_new_node_wakes_a_group_that_lacked_min_resources(start):
    rig = start(node("n", 2), group("g", 2, minResources={"cpu": "3"}), *members("g", 2))
    await rig.step(3)
    assert rig.bound == []
    rig.put(node("m"))
    await rig.step(2)
    assert rig.bound == ["g-0", "g-1"]


async def test_the_last_member_wakes_and_releases_the_others(start):
    rig = start(node("n", 9), group("g", 3), *members("g", 2))
    await rig.step(3)
    rig.put(pod("g-2", "g"))
    await rig.step(2)
    assert (rig.waiting, rig.bound) == (["g-0", "g-2"], [])
    await rig.step()
    assert (rig.waiting, rig.bound) == ([], ["g-0", "g-1", "g-2"])


async def test_a_member_waits_for_its_pod_group_to_exist(start):
    rig = start(node("n"), pod("p", "g"))
    await rig.step(2)
    assert rig.message("p") == "0/1 nodes are available: 1 PodGroup not found."
    rig.put(group("g", 1))
    await rig.step()
    assert rig.bound == ["p"]


@pytest.mark.parametrize(("own", "default", "seconds"), [(None, 7, 7), (None, 0, 60), (3, 7, 3), (0, 7, 7), (0, 0, 0)])
async def test_permit_timeout(start, own, default, seconds):
    rig = start(group("g", 2, scheduleTimeoutSeconds=own), *members("g", 2), permitWaitingTimeSeconds=default)
    status, timeout = rig.plugin.permit(cycle(rig, "g-0"), "n")
    assert (status.code, timeout) == (Code.WAIT, seconds)


@pytest.mark.parametrize(
    ("percentage", "room", "rejected"),
    [(10, 9, False), (10, 8, True), (0, 9, True), (100, 0, False), (50, 6, False), (50, 4, True), (0, 10, False)],
)
async def test_post_filter_rejects_a_group_that_lacks_more_than_the_percentage(start, percentage, room, rejected):
    rig = start(node("n", room), group("g", 10), *members("g", 11), podGroupRejectPercentage=percentage)
    await rig.step(room + 1)
    last = rig.tried[-1]
    message = f"PodGroup default/g gets rejected due to Pod {last} is unschedulable even after PostFilter"
    assert (message in rig.message(last)) == rejected
    assert len(rig.waiting + rig.bound) == (0 if rejected else room)
    if rejected:
        assert rig.message("g-0") == "0/1 nodes are available: 1 optimistic rejection in PostFilter."


async def test_post_filter_of_a_pod_without_a_group(start):
    rig = start(node("n"), pod("p", cpu=2))
    await rig.step()
    assert rig.message("p").endswith("can not find pod group")


async def test_a_group_backs_off_and_is_woken_afterwards(start, monkeypatch):
    timers = []

    async def set_timer(seconds, callback):
        timers.append((seconds, callback))

    monkeypatch.setattr("scheduler.contrib.coscheduling.plugin.set_timer", set_timer)
    rig = start(node("n"), group("g", 2), *members("g", 2), podGroupBackoffSeconds=30)
    await rig.step(9)
    assert "podGroup default/g failed recently" in rig.message("g-1")
    assert not rig.scheduler.queue.ready
    rig.put(node("m"))
    ((seconds, expire),) = timers
    rig.now += seconds
    expire()
    await rig.step(2)
    assert (seconds, rig.bound) == (30, ["g-0", "g-1"])


@pytest.mark.parametrize(("size", "bound", "waiting"), [(2, ["g-0", "g-1"], []), (3, [], ["g-0", "g-1"])])
async def test_waiting_members_are_bound_when_a_lower_min_member_makes_them_enough(start, size, bound, waiting):
    rig = start(node("n", 2), group("g", 4), *members("g", 4))
    await rig.step(2)
    rig.put(group("g", size))
    await rig.settle()
    assert (rig.bound, rig.waiting) == (bound, waiting)


async def test_a_rejected_member_does_not_count_towards_a_lower_min_member(start):
    rig = start(node("n", 2), group("g", 3), *members("g", 3))
    await rig.step(2)
    next(iter(rig.scheduler.waiting)).reject("other", "no")
    rig.put(group("g", 2))
    await rig.settle()
    assert rig.bound == []


async def test_a_group_without_enough_pods_does_not_back_off(start):
    rig = start(node("n", 2), group("g", 2), pod("a", "g"), podGroupBackoffSeconds=30)
    await rig.step()
    rig.put(pod("b", "g"))
    await rig.step(2)
    assert rig.bound == ["a", "b"]


async def test_explanations_say_why_the_gang_waits(start):
    rig = start(node("n", 2), group("g", 3), *members("g", 3), pod("lost", "missing"), pod("plain"))
    await rig.step(3)
    explain = partial(why_not, rig.scheduler.state, rig.profile)
    assert explain(rig.info("g-0")).sentence == (
        "g-0 fits on 1 node, but PodGroup default/g needs nodes for 3 pods at once; "
        "pods: 3, with a node: 0; g-2 found no node while 2 had one"
    )
    assert explain(rig.info("lost")).sentence.endswith("its PodGroup default/missing does not exist")
    assert explain(rig.info("plain")) is None


async def test_the_text_of_an_explanation_has_the_reason_and_no_empty_suggestions(start):
    rig = start(node("n"), group("g", 2), *members("g", 2))
    (line,) = whynot.parts(why_not(rig.scheduler.state, rig.profile, rig.info("g-0")))
    assert "PodGroup default/g needs nodes for 2 pods at once" in line.text


def placed(*manifests, **args):
    result = simulate(manifests, config=config(**args), self_check=True)
    assert {decision.status for decision in result.values()} <= {"Scheduled", "Unschedulable"}
    return sorted(key.removeprefix("default/") for key, decision in result.items() if decision.node)


@pytest.mark.parametrize(("size", "count"), [(3, 3), (4, 0)])
def test_six_replicas_with_room_for_three(size, count):
    assert len(placed(node("n", 3), group("g", size), *members("g", 6))) == count


@pytest.mark.parametrize(
    ("args", "priority"), [({}, 100), ({"podGroupBackoffSeconds": 5}, 100), ({"podGroupRejectPercentage": 100}, 0)]
)
def test_a_gang_that_does_not_fit_leaves_its_nodes_to_others(args, priority, monkeypatch):
    wait = asyncio.wait

    async def never_times_out(tasks, **options):
        done, pending = await wait(tasks, **options)
        assert not pending
        return done, pending

    monkeypatch.setattr(asyncio, "wait", never_times_out)
    gang = [group("train", 3, scheduleTimeoutSeconds=600), *members("train", 3, cpu=2, priority=priority)]
    assert placed(node("a", 2), node("b", 2), *gang, pod("solo"), **args) == ["solo"]


def test_of_two_gangs_the_older_one_runs():
    gangs = [group("a", 2, age=1), group("b", 2, age=2), *members("a", 2), *members("b", 2)]
    assert placed(node("n", 3), *gangs) == ["b-0", "b-1"]


def test_a_simulation_counts_succeeded_members():
    done = members("g", 2, job="job", phase="Succeeded", nodeName="n")
    assert placed(node("n"), group("g", 3), *done, pod("replacement", "g", job="job")) == ["replacement"]


def test_a_resource_gap_is_explained_in_words():
    result = simulate([node("n"), group("g", 1, minResources={"memory": "10Gi"}), pod("p", "g")], config=config())
    assert result["default/p"].why_not.sentence.endswith("the cluster is 2Gi memory short of the group's minResources")


def test_the_example_and_its_snapshot(tmp_path):
    def run(*args):
        command = [sys.executable, "-m", "scheduler", "simulate", "--config", EXAMPLE / "config.yaml", *args]
        return subprocess.run(command, capture_output=True, text=True, check=False)

    snapshot = tmp_path / "cluster.snapshot"
    saved = run("-f", EXAMPLE / "cluster.yaml", "--snapshot", snapshot)
    assert snapshot.exists(), saved.stderr
    for source in (EXAMPLE / "cluster.yaml", snapshot):
        result = simulate([source, EXAMPLE / "config.yaml"])
        assert sorted(key[8:13] for key, decision in result.items() if decision.node) == ["small"] * 2
        assert len(result) == 6
