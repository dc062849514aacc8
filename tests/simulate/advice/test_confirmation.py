"""Suggestions of `berth simulate` hold after controllers and other pending pods have reacted."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler import sdk
from scheduler.simulate import pending
from tests.advice.case import Case, Json
from tests.advice.pods import HOST, ZONE, add_running, plain_spec, priority_class, running_pod, workload
from tests.simulate.devices.gpus import device_class, gpu_node, manifest, pod, pod_spec, template

if TYPE_CHECKING:
    import pytest


def node(name: str, cpu: int = 2, zone: str = "", **spec: object) -> Json:
    labels = {HOST: name} | ({ZONE: zone} if zone else {})
    return manifest("Node", name, spec, "v1", labels=labels) | {"status": {"allocatable": {"cpu": cpu, "pods": 20}}}


def bare(name: str, milli_cpu: int, **spec: object) -> Json:
    return manifest("Pod", name, plain_spec(milli_cpu) | spec, "v1")


def why_not(case: Case, *flags: str) -> dict[str, Json]:
    decisions = case.simulate("-o", "json", *flags)["decisions"]
    return {one["pod"].removeprefix("default/"): one["whyNot"] for one in decisions if "whyNot" in one}


def sentences(answer: Json, kind: str = "") -> list[str]:
    return [one["sentence"] for one in answer.get("helps", ()) if kind in ("", one["kind"])]


def test_a_pending_pod_that_is_ahead_takes_the_uncordoned_node() -> None:
    answers = why_not(Case([node("n1", unschedulable=True)], [bare("first", 2000), bare("second", 2000)]))
    assert sentences(answers["first"]) == ["uncordoning n1", "one more node like n1"]
    assert "uncordoning n1" not in sentences(answers["second"])
    assert "2 more nodes like n1" in sentences(answers["second"])
    assert "Not enough: uncordoning n1, but the room would go to default/first" in answers["second"]["facts"]


def test_enough_nodes_are_suggested_for_all_replicas_in_each_zone() -> None:
    case = Case([node("n1", zone="a"), node("n2", zone="b")], [workload("Deployment", "web", plain_spec(2000), 6)])
    found = {name: sentences(answer, "addNode") for name, answer in why_not(case).items()}
    assert found.pop("web-new-3") == ["one more node like n1 in zone a or zone b"]
    assert list(found.values()) == [["4 more nodes like n1 in zone a or zone b, for 3 pods like this one"]] * 3


def test_a_daemon_set_without_pods_takes_the_untainted_node() -> None:
    agent = workload("DaemonSet", "agent", plain_spec(1000) | {"priorityClassName": "system-node-critical"})
    cluster = [node("n1", taints=[{"key": "dedicated", "effect": "NoSchedule"}]), agent]
    assert not sentences(why_not(Case(cluster, [bare("p", 2000)]))["p"], "removeTaint")
    assert sentences(why_not(Case(cluster, [bare("p", 1000)]))["p"], "removeTaint")


def test_a_daemon_set_takes_a_device_of_a_new_node() -> None:
    agent = workload("DaemonSet", "agent", pod_spec(priorityClassName="system-node-critical"))
    cluster = [*gpu_node("n1", 4), device_class(), template(), template("four", count=4), agent]
    answer = why_not(Case(cluster, [pod("p", template="four")]))["p"]
    assert sentences(answer) == ["asking for 3 devices instead of 4 in request gpu of claim template four opens n1"]


def test_a_pod_whose_replacement_would_take_the_room_is_scaled_down() -> None:
    case = Case([node("n1"), priority_class("high", 100)], [bare("p", 2000)])
    add_running(case, "Deployment", "shop", plain_spec(1000) | {"priorityClassName": "high"}, ["n1"])
    assert sentences(why_not(case)["p"], "removePods") == [
        "removing default/shop-r1-0 from n1 (1 pod of priority 100) and scaling Deployment default/shop from 1 to 0 "
        "opens n1"
    ]


def test_a_pod_that_only_the_simulation_creates_is_not_removed_by_name() -> None:
    apps = [workload("Deployment", "shop", plain_spec(1000), 2), workload("Deployment", "web", plain_spec(1000))]
    answer = why_not(Case([node("n1")], apps))["web-new-1"]
    assert not sentences(answer, "removePods")
    assert sentences(answer, "scaleDown") == ["scaling Deployment default/shop from 2 to 1"]


def test_each_replica_is_told_about_its_own_claim() -> None:
    cluster = [*gpu_node("n1", 1), device_class(), template(count=2)]
    answers = why_not(Case(cluster, [workload("Deployment", "web", pod_spec(), 3)]))
    assert len(answers) == 3
    for name, answer in answers.items():
        assert f"of claim {name}-gpu-" in answer["sentence"]


def test_suggestions_beyond_the_limit_are_marked() -> None:
    case = Case([node("n1"), running_pod("old", plain_spec(1000), "n1")], [bare("p", 2000)])
    assert all(one["simulated"] for one in why_not(case)["p"]["helps"])
    assert "notTried" not in why_not(case)["p"]
    answer = why_not(case, "--max-reruns=1")["p"]
    assert [one.get("simulated", False) for one in answer["helps"]] == [True, False, False, False]
    assert answer["notTried"] == [
        "suggestions that were not simulated only pass the filters: other pods may take the room",
        "the limit of 1 rerun was reached; raise it with --max-reruns",
    ]


def test_a_change_that_a_rerun_refuted_is_not_offered_when_the_limit_ends_its_search() -> None:
    case = Case([node("n1", cpu=1, unschedulable=True)], [workload("Deployment", "web", plain_spec(1000), 3)])
    answer = why_not(case, "--max-reruns=2")["web-new-3"]
    assert sentences(answer) == []
    assert any(fact.startswith("Not enough: one more node like n1, but") for fact in answer["facts"])


def test_pods_beyond_the_repeated_explanations_get_no_refuted_change(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(pending, "_MAX_REPEATED", 0)
    case = Case([node("n1"), running_pod("old", plain_spec(1000), "n1")], [bare("a", 2000), bare("b", 2000)])
    answer = why_not(case)["b"]
    assert {one["kind"]: one.get("simulated") for one in answer["helps"]} == {
        "lowerRequests": None,
        "raisePriority": None,
    }


def test_the_sdk_verifies_suggestions_too() -> None:
    result = sdk.simulate([node("n1", unschedulable=True), bare("first", 2000), bare("second", 2000)])
    answer = result["default/second"].why_not
    assert answer is not None
    assert "2 more nodes like n1" in [one.sentence for one in answer.helps]
