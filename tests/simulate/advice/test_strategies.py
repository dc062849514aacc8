"""Advice for stuck rollouts in `berth simulate`."""

from __future__ import annotations

from tests.advice.case import Case, Json
from tests.advice.pods import HOST, REQUIRED, add_running, plain_spec, workload
from tests.simulate.advice.test_confirmation import node, sentences, why_not
from tests.simulate.devices.gpus import quota


def rollout(kind: str, nodes: list[str], old: int, new: int, **spec: Json) -> Case:
    case = Case([node(name) for name in dict.fromkeys(nodes)])
    add_running(case, kind, "web", plain_spec(old), nodes)
    revision = workload(kind, "web", plain_spec(new), len(nodes))
    revision["spec"]["template"]["spec"]["containers"][0]["image"] = "app:2"
    revision["spec"] |= spec
    case.applied.append(revision)
    return case


def notes(case: Case, *flags: str) -> list[str]:
    findings = case.simulate("-o", "compact-json", *flags)["findings"]
    return [one["message"] for one in findings if one["kind"] == "Note"]


def test_a_deployment_is_told_to_end_old_pods_first_and_never_to_evict_them() -> None:
    case = rollout("Deployment", ["n1", "n2", "n3"], 2000, 2000)
    (answer,) = why_not(case).values()
    assert [one["kind"] for one in answer["helps"]] == ["maxUnavailable", "recreate", "addNode"]
    assert answer["helps"][0]["change"] == {"workload": "Deployment default/web", "maxUnavailable": "1"}
    assert notes(case) == ["its rollout would complete with maxUnavailable: 1, or the strategy Recreate"]


def test_max_unavailable_is_the_smallest_that_completes_the_rollout() -> None:
    case = rollout("Deployment", ["n1"] * 3, 600, 600)
    # A new pod cannot share a node with an old one, so all three must end first.
    term = {"labelSelector": {"matchLabels": {"pod-template-hash": "r1"}}, "topologyKey": HOST}
    case.applied[0]["spec"]["template"]["spec"]["affinity"] = {"podAntiAffinity": {REQUIRED: [term]}}
    (answer,) = why_not(case).values()
    assert answer["helps"][0]["change"]["maxUnavailable"] == "3"
    assert notes(case) == ["its rollout would complete with maxUnavailable: 3, or the strategy Recreate"]


def test_no_strategy_is_advised_if_the_new_pods_never_fit() -> None:
    case = rollout("Deployment", ["n1", "n1", "n2"], 1000, 1500)
    (answer,) = why_not(case).values()
    assert not {"maxUnavailable", "recreate"} & {one["kind"] for one in answer["helps"]}
    assert answer["facts"][-1].endswith("but the rollout would not complete")
    assert notes(case) == []


def test_a_daemon_set_is_told_to_give_up_its_surge() -> None:
    surge = {"rollingUpdate": {"maxSurge": 1, "maxUnavailable": 0}}
    case = rollout("DaemonSet", ["n1", "n2"], 2000, 2000, updateStrategy=surge)
    (answer,) = why_not(case).values()
    assert sentences(answer) == [
        "maxSurge: 0 and maxUnavailable: 1 in DaemonSet default/web, so that old pods end first, opens n1"
    ]
    assert notes(case) == ["its rollout would complete with maxSurge: 0 and maxUnavailable: 1"]


def test_a_rollout_that_a_quota_stops_gets_advice_without_a_pending_pod() -> None:
    case = rollout("Deployment", ["n1", "n2"], 100, 100)
    case.cluster.append(quota({"pods": "2"}))
    assert not why_not(case)
    assert notes(case) == ["its rollout would complete with maxUnavailable: 1, or the strategy Recreate"]
    assert notes(case, "--max-reruns=0") == [
        "a higher maxUnavailable may help, but was not simulated: --max-reruns is 0"
    ]
