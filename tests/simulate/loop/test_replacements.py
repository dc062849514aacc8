"""Victims are recreated by their owners."""

import json

import pytest

from scheduler.simulate.loop import replacements
from tests.cli.runs import Run
from tests.simulate.loop.clusters import (
    budget,
    manifest,
    new_pod,
    node,
    priority_class,
    quota,
    running,
    stored,
    workload,
)

ON_A = {"nodeSelector": {"kubernetes.io/hostname": "a"}}
URGENT = new_pod("urgent", cpu=4, priority=9, **ON_A)
KINDS = ["Deployment", "ReplicaSet", "StatefulSet", "Job"]


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize(("room", "fate"), [(4, "b"), (0, "Unschedulable")])
def test_a_victim_is_recreated(simulate, kind, room, fate):
    end = simulate([node("a"), node("b", room), *workload(kind, "web", "a")], apply=[URGENT])
    assert end.fates == {"urgent": "a", "web-0": fate}
    assert (end.fails, end.available) == (not room, {"web": int(bool(room))})
    assert end.rows["urgent"]["victims"] == ["default/web-0"]


def test_without_replacements_the_outage_goes_unnoticed(simulate, monkeypatch):
    monkeypatch.setattr(replacements.Replacements, "step", lambda _self: False)
    assert not simulate([node("a"), *workload("Deployment", "web", "a")], apply=[URGENT]).fails


def test_a_replacement_preempts_in_turn(simulate):
    dump = [node("a"), node("b"), *workload("Deployment", "mid", "a", cpu=4, priority=5)]
    end = simulate([*dump, *workload("Deployment", "low", "b", cpu=4)], apply=[URGENT])
    assert end.fates == {"urgent": "a", "mid-0": "b", "low-0": "Unschedulable"}


def test_a_replacement_goes_before_pending_pods_of_lower_priority(simulate):
    dump = [node("a"), node("b"), *workload("Deployment", "mid", "a", cpu=4, priority=5)]
    assert simulate(dump, apply=[URGENT, new_pod("low", cpu=4)]).fates["low"] == "Unschedulable"


def test_a_victim_without_an_owner_is_lost(simulate):
    end = simulate([node("a"), node("b"), running("notebook", "a")], apply=[URGENT])
    assert (end.fails, end.fates) == (True, {"urgent": "a"})
    assert end.messages("LostPod").startswith("Pod default/notebook: preempted on a; it has no controller")


def test_a_replacement_passes_admission(simulate):
    end = simulate([node("a"), node("b"), quota(pods="1"), *workload("Deployment", "web", "a")], "--scale=deploy/web=1",
                   apply=[URGENT | {"metadata": {"name": "urgent", "namespace": "other"}}])  # fmt: skip
    assert (end.fails, end.fates["web-0"]) == (False, "b")
    dump = [node("a"), node("b"), quota(pods="0"), *workload("Deployment", "web", "a")]
    end = simulate(dump, apply=[URGENT | {"metadata": {"name": "urgent", "namespace": "other"}}])
    assert (end.fails, end.fates["web-0"]) == (True, "NotCreated")
    assert "1 evicted pod would not be recreated: exceeded quota" in end.messages("NotCreated")


@pytest.mark.parametrize("flags", [("--drain=a",), ("--without-node=a",), ()])
@pytest.mark.parametrize(("known", "fate"), [("other", "NotCreated"), ("gold", "b"), ("", "b")])
def test_a_replacement_needs_its_priority_class(simulate, flags, known, fate):
    classes = [priority_class(known, 1)] if known else []
    dump = [node("a"), node("b"), *classes, *workload("Deployment", "web", "a", priority=1, priorityClassName="gold")]
    end = simulate(dump, *flags, apply=[] if flags else [URGENT])
    assert (end.fates["web-0"], end.fails) == (fate, fate != "b")
    assert ("no PriorityClass with name gold" in end.messages("NotCreated")) == end.fails


def test_a_replacement_gets_the_present_value_of_its_class(simulate):
    dump = [node("a"), node("b"), priority_class("gold", 7), *workload("Deployment", "low", "b", cpu=4, priority=3)]
    end = simulate([*dump, *workload("Deployment", "web", "a", priority=1, priorityClassName="gold")], "--drain=a")
    assert end.fates == {"web-0": "b", "low-0": "Unschedulable"}


def test_a_daemon_pod_is_recreated_for_its_own_node(simulate):
    end = simulate([node("a"), node("b"), *workload("DaemonSet", "agent", "ab")], apply=[URGENT])
    assert (end.fates["agent-0"], end.available) == ("Unschedulable", {"agent": 1})


@pytest.mark.parametrize(("room", "fates"), [(2, ["b", "b"]), (0, ["Unschedulable", "NotCreated"])])
def test_an_ordered_stateful_set_recreates_one_pod_at_a_time(simulate, room, fates):
    end = simulate([node("a"), node("b", room), *workload("StatefulSet", "db", "aa")], apply=[URGENT])
    assert [end.fates["db-0"], end.fates["db-1"]] == fates


def test_a_victim_of_another_scheduler_fails_the_check(simulate, tmp_path):
    config = tmp_path / "config.yaml"
    config.write_text(
        "{apiVersion: kubescheduler.config.k8s.io/v1, kind: KubeSchedulerConfiguration, profiles: [{schedulerName: x}]}"
    )
    urgent = new_pod("urgent", cpu=4, priority=9, schedulerName="x", **ON_A)
    end = simulate([node("a"), node("b"), *workload("Deployment", "web", "a")], f"--config={config}", apply=[urgent])
    assert (end.fails, end.fates["web-0"]) == (True, "Evicted")
    assert "Deployment default/web: no profile has the schedulerName default-scheduler" in end.messages("NoScheduler")


def test_an_unknown_controller_is_assumed_to_recreate_its_pod(simulate):
    owner = {"apiVersion": "example.com/v1", "kind": "Database", "name": "db", "controller": True}
    end = simulate([node("a"), node("b"), running("db-1", "a", metadata={"ownerReferences": [owner]})], "--drain=a")
    assert end.fates == {"db-1": "b"}
    assert "Database default/db: its controller is not simulated" in end.messages("NotSimulated")


def test_a_pod_that_keeps_returning_to_its_node_holds_off_its_preemptor(simulate):
    end = simulate([node("a"), *workload("Deployment", "pinned", "a", nodeName="a")], apply=[URGENT])
    assert (end.fails, end.fates) == (True, {"pinned-0": "a", "urgent": "Unschedulable"})


def test_a_preemption_cycle_is_a_failure(simulate, monkeypatch):
    monkeypatch.setattr(replacements, "_MAX_EVICTIONS_FROM_NODE", 2)  # before the scheduler backs off by itself
    end = simulate([node("a"), *workload("Deployment", "pinned", "a", nodeName="a")], apply=[URGENT])
    assert end.fails
    assert "Deployment default/pinned: its pods are preempted and recreated in a cycle" in end.messages("Unsettled")


def test_a_stuck_rollout_recreates_its_old_pods(simulate):
    dump = [node("a"), node("b", 1), *workload("Deployment", "web", "a")]
    end = simulate(dump, apply=[manifest("Deployment", "web", cpu=99), URGENT])
    assert (end.fates["web-0"], end.available) == ("b", {"web": 1})
    assert "1 old left" in end.messages("StuckRollout")


def test_a_pod_that_a_rollout_deletes_is_not_shown_as_scheduled(simulate):
    dump = [node("a"), node("b", 8), *workload("Deployment", "web", "a")]
    end = simulate(dump, "--drain=a", apply=[manifest("Deployment", "web", image="new")])
    assert (end.fails, end.fates["web-0"], end.available) == (False, "Deleted", {"web": 1})


@pytest.mark.parametrize(("limit", "available"), [("6", 2), ("5", 1), ("4", 0)])
def test_quota_that_a_rollout_frees_goes_to_other_workloads(simulate, limit, available):
    recreate = {"strategy": {"type": "Recreate"}}
    dump = [node("a", 16), quota(cpu=limit), *workload("Deployment", "web", "a", recreate, cpu=6)]
    end = simulate(dump, apply=[manifest("Deployment", "web", spec=recreate, cpu=4), manifest("Deployment", "api", 2)])
    assert (end.available, end.fails) == ({"web": 1, "api": available}, available < 2)
    assert end.messages("NotCreated").startswith(f"Deployment default/api: {2 - available} pod") == end.fails


IGNORE = {"podFailurePolicy": {"rules": [{"action": "Ignore", "onPodConditions": [{"type": "DisruptionTarget"}]}]}}


@pytest.mark.parametrize(
    ("spec", "drained", "fails"),
    [
        ({}, 6, False),
        ({}, 7, True),
        ({"backoffLimit": 0}, 1, True),
        ({"backoffLimit": 0, **IGNORE}, 7, False),
    ],
)
def test_evictions_count_toward_the_backoff_limit_of_a_job(simulate, spec, drained, fails):
    end = simulate([node("a", 9), node("b", 9), *workload("Job", "train", "a" * drained + "b", spec)], "--drain=a")
    assert (end.fails, end.available) == (fails, {"train": 0 if fails else drained + 1})
    assert (f"{drained + 1} pods deleted; the Job has failed" in end.messages("LostPod")) == fails


@pytest.mark.parametrize(("limit", "fates"), [(0, ["Lost"] * 2), (1, ["b"])])
def test_only_a_backoff_limit_of_zero_per_index_fails_a_job(simulate, limit, fates):
    spec = {"completionMode": "Indexed", "completions": 2, "backoffLimitPerIndex": limit}
    end = simulate([node("a"), node("b"), *workload("Job", "train", "ab", spec)], "--drain=a")
    assert list(end.fates.values()) == fates


def test_earlier_failures_of_a_job_count_too(simulate):
    job, *pods = workload("Job", "train", "a")
    job = stored("batch/v1", "Job", "train", job["spec"], status={"failed": 6})
    assert simulate([node("a"), node("b"), job, *pods], "--drain=a").fates == {"train-0": "Lost"}


def test_rejected_replacements_are_not_submitted_after_each_preemption(simulate, monkeypatch):
    requests, create = [], replacements.try_create
    monkeypatch.setattr(replacements, "try_create", lambda *args, **kw: requests.append(1) or create(*args, **kw))
    names = [f"n{index}" for index in range(20)]
    victims = [workload("Deployment", name, [name], cpu=4, priorityClassName="gone", priority=0) for name in names]
    dump = [*map(node, names), priority_class("other", 1), *(item for each in victims for item in each)]
    end = simulate(dump, apply=[manifest("Deployment", "urgent", 20, cpu=4, priority=9)])
    assert list(end.fates.values()).count("NotCreated") == 20
    assert len(requests) <= 3 * 20


def test_the_evictions_of_a_job_add_up_over_turns(simulate):
    job = workload("Job", "train", "aab", {"backoffLimit": 1})
    end = simulate([node("a"), node("b"), budget("train", minAvailable=2), *job], "--drain=a")
    assert list(end.fates.values()) == ["Lost"] * 3


@pytest.mark.parametrize("budgets", [[], [budget("train", minAvailable=2)]])
def test_a_failed_job_does_not_use_the_quota_that_its_pods_release(simulate, budgets):
    job = workload("Job", "train", "aab", {"backoffLimit": 0})
    end = simulate([node("a"), node("b"), quota(pods="2"), *budgets, *job], "--drain=a")
    assert (end.available, [row["node"] for row in end.rows.values()]) == ({"train": 0}, [None] * 3)


def test_a_comparison_counts_each_lost_pod(tmp_path, capsys):
    run, dump = Run(tmp_path, capsys), [node("a"), node("b"), *workload("Job", "train", "aab", {"backoffLimit": 0})]
    assert run("-f", run.write("dump.json", json.dumps(dump)), "--drain=a", "--compare", "-o", "json") == 0
    assert json.loads(run.out)["b"]["lost"] == 3


GATE = {"schedulingGates": [{"name": "example.com/approval"}]}


def test_a_gated_replacement_fails_the_check(simulate):
    dump = [node("a"), node("b"), *workload("ReplicaSet", "web", "a")]
    end = simulate(dump, "--drain=a", apply=[manifest("ReplicaSet", "web", **GATE)])
    assert (end.fails, end.fates) == (True, {"web-0": "Gated"})


def test_a_gate_that_was_removed_before_is_assumed_to_be_removed_again(simulate):
    web, *pods = workload("Deployment", "web", "a")
    web["spec"]["template"]["spec"] |= GATE
    end = simulate([node("a"), node("b"), web, *pods], "--drain=a")
    assert (end.fails, end.fates) == (False, {"web-0": "b"})
    assert "are assumed to be removed" in end.messages("NotSimulated")
