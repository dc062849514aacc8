"""`berth simulate --consolidate`: its rules, its commands, and plans for generated clusters."""

from __future__ import annotations

import json
import random
from typing import Any

import pytest

from scheduler.simulate.plans import consolidation
from tests.cli.runs import CONFIG, Run

Object = dict[str, Any]
CA = "cluster-autoscaler.kubernetes.io"
PINNED = {"annotations": {"karpenter.sh/do-not-disrupt": "true"}}
EMPTY_DIR = {"volumes": [{"name": "v", "emptyDir": {}}]}
JOB = {"apiVersion": "batch/v1", "kind": "Job", "name": "j", "uid": "j", "controller": True}


def node(name: str, **meta: Any) -> Object:
    status = {"allocatable": {"cpu": "8", "pods": "20"}}
    return {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, **meta}, "status": status}


def pod(name: str, on: str, cpu: int = 1, meta: Object | None = None, spec: Object | None = None) -> Object:
    owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": name, "uid": name, "controller": True}
    containers = [{"name": "c", "resources": {"requests": {"cpu": cpu}}}]
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name, "labels": {"app": "web"}, "ownerReferences": [owner], **(meta or {})},
        "spec": {"nodeName": on, "schedulerName": "default-scheduler", "containers": containers, **(spec or {})},
        "status": {"phase": "Running"},
    }


def budget(name: str, minimum: int, app: str = "web") -> Object:
    spec = {"minAvailable": minimum, "selector": {"matchLabels": {"app": app}}}
    return {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": name}, "spec": spec}


def write(run: Run, objects: list[Object]) -> str:
    return run.write("cluster.yaml", "\n---\n".join(map(json.dumps, objects)))


def plan_of(run: Run, path: str, *flags: str) -> Object:
    assert run("-f", path, "--consolidate", "-o", "json", *flags) == 0, run.err
    plan: Object = json.loads(run.out)
    return plan


def two_nodes(run: Run, *objects: Object) -> str:
    """Write a cluster in which only the node a can be emptied, onto b."""
    return write(run, [node("a"), node("b", **PINNED), node("spare"), pod("fixed", "b"), *objects])


def test_commands_cordon_drain_and_wait(run: Run) -> None:
    plan = plan_of(run, two_nodes(run, pod("web", "a"), pod("web2", "a"), budget("one", 2)))
    assert [move["to"] for move in plan["steps"][0]["moves"]] == ["b", "b"]
    assert plan["commands"][:3] == [
        "kubectl cordon a spare",
        "kubectl drain a --ignore-daemonsets --timeout=10m",
        "kubectl wait replicaset/web --namespace=default '--for=jsonpath={.status.readyReplicas}=1' --timeout=10m",
    ]
    assert plan["undo"] == ["kubectl uncordon a spare"]
    assert plan["runs"] == 20
    assert "provenMinimum" not in plan


def contested(run: Run) -> str:
    """Write a cluster in which the large pods of a prefer the only room that the small pod of b can use."""
    term = {"weight": 100, "preference": {"matchExpressions": [{"key": "ssd", "operator": "Exists"}]}}
    prefers = {"affinity": {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [term]}}}
    nodes = [node("a"), node("b"), node("ssd", labels={"ssd": "yes"}, **PINNED), node("plain", **PINNED)]
    large = [pod(name, "a", 2, spec=prefers) for name in ("large1", "large2")]
    small = pod("small", "b", spec={"nodeSelector": {"ssd": "yes"}})
    return write(run, [*nodes, *large, small, pod("x", "ssd", 4), pod("y", "plain", 4)])


def test_a_node_that_fails_a_verification_is_drained_earlier(run: Run) -> None:
    assert [step["node"] for step in plan_of(run, contested(run))["steps"]] == ["b", "a"]


def test_a_node_that_fails_is_dropped_when_the_effort_is_spent(run: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(consolidation, "_EFFORT", 1)
    plan = plan_of(run, contested(run))
    assert [step["node"] for step in plan["steps"]] == ["a"]
    assert plan["stays"]["b"].startswith("in some simulations of the plan, default/small would fit on no other node")


def test_a_reason_names_no_pod_of_another_node(run: Run) -> None:
    pods = [pod("p", "a", 3), pod("q", "b"), pod("r", "b"), pod("fixed", "c", 6)]
    plan = plan_of(run, write(run, [node("a"), node("b"), node("c", **PINNED), *pods]))
    assert [step["node"] for step in plan["steps"]] == ["a"]
    assert plan["stays"]["b"] == "its room is needed for the pods of other nodes"


def test_moving_a_pending_pod_gives_a_warning(run: Run) -> None:
    nodes = [node("a"), node("b", **PINNED)]
    plan_of(run, write(run, [*nodes, pod("fixed", "b", 5), pod("p", "a")]))
    assert "not on a node yet" not in run.err
    plan_of(run, write(run, [*nodes, pod("fixed", "b", 5), pod("p", "") | {"status": {}}]))
    assert "default/p: not on a node yet" in run.err


@pytest.mark.parametrize("snapshot", [False, True])
@pytest.mark.parametrize(
    ("objects", "reason"),
    [
        ([pod("p", "a", meta=PINNED)], "do-not-disrupt"),
        ([pod("p", "a", meta={"annotations": {f"{CA}/safe-to-evict": "false"}})], "safe-to-evict=false"),
        ([pod("p", "a", meta={"annotations": {"descheduler.alpha.kubernetes.io/prefer-no-eviction": ""}})], "prefer"),
        ([pod("p", "a", meta={"ownerReferences": []})], "no controller"),
        ([pod("p", "a", meta={"ownerReferences": [JOB]})], "lose its work"),
        ([pod("p", "a", meta={"labels": {"scheduling.x-k8s.io/pod-group": "g"}})], "gang"),
        ([pod("p", "a", meta={"annotations": {"scheduling.k8s.io/group-name": "g"}})], "gang"),
        ([pod("p", "a", spec={"schedulingGroup": {"podGroupName": "g"}})], "gang"),
        ([pod("p", "a", spec=EMPTY_DIR)], "emptyDir"),
        ([pod("p", "a", spec={"volumes": [{"name": "v", "hostPath": {"path": "/x"}}]})], "hostPath"),
        ([pod("p", "a", spec={"schedulerName": "other"})], "scheduler other"),
        ([pod("p", "a", spec={"tolerations": [{"operator": "Exists"}]})], "cordoned"),
        ([pod("p", "a", 8, spec={"priority": 9})], "Insufficient cpu"),
        ([pod("p", "a"), budget("one", 2)], "requires 2 available"),
        ([pod("p", "a"), budget("one", 0), budget("two", 0)], "more than one"),
    ],
)
def test_a_node_stays_with_its_reason(run: Run, objects: list[Object], reason: str, snapshot: bool) -> None:
    path = two_nodes(run, *objects)
    if snapshot:
        source, path = path, str(run.directory / "c.tar.zst")
        assert run("-f", source, "--snapshot", path) == 0
    plan = plan_of(run, path)
    assert not plan["commands"]
    assert reason in plan["stays"]["a"]


def test_local_storage_moves_on_request(run: Run) -> None:
    plan = plan_of(run, two_nodes(run, pod("p", "a", spec=EMPTY_DIR)), "--may-move", "local-storage")
    assert "--delete-emptydir-data" in plan["commands"][1]


def test_pods_of_both_schedulers_move(run: Run) -> None:
    path = two_nodes(run, pod("p", "a"), pod("q", "a", spec={"schedulerName": "other"}))
    assert plan_of(run, path, "--config", run.write("config.yaml", CONFIG))["moves"] == 2


def test_conflicting_flags_are_refused(run: Run) -> None:
    assert run("-f", "x", "--consolidate", "--fill", "y") == 2
    assert "--consolidate cannot be combined with --fill" in run.err


BLOCKERS = [
    ("karpenter.sh/do-not-disrupt", "true"),
    ("karpenter.sh/do-not-evict", "true"),
    (f"{CA}/safe-to-evict", "false"),
    ("descheduler.alpha.kubernetes.io/prefer-no-eviction", ""),
]


def violations(pods: list[Object], budgets: list[Object], steps: list[Object]) -> set[str]:
    """Apply the steps to the pods, which are all ready, and return the broken rules."""
    by_name = {each["metadata"]["name"]: each for each in pods}
    where = {name: each["spec"]["nodeName"] for name, each in by_name.items()}
    used, emptied, found = set(where.values()), {step["node"] for step in steps}, set()
    for move in (move for step in steps for move in step["moves"]):
        where[name := move["pod"].removeprefix("default/")] = move["to"]
        meta = by_name[name]["metadata"]
        if any(each in BLOCKERS for each in meta.get("annotations", {}).items()):
            found.add("annotation")
        limits = [each["spec"] for each in budgets if each["spec"]["selector"]["matchLabels"] == meta["labels"]]
        others = sum(each["metadata"]["labels"] == meta["labels"] for each in pods) - 1
        if limits[1:] or any(others < each["minAvailable"] for each in limits):
            found.add("budget")
    load = dict.fromkeys(where.values(), 0)
    for name, each in by_name.items():
        load[where[name]] += each["spec"]["containers"][0]["resources"]["requests"]["cpu"]
    found |= {"overcommitted"} if max(load.values()) > 8 else set()
    return found | (set() if load.keys() == used - emptied else {"not empty"})


def generated(seed: int) -> tuple[list[Object], list[Object]]:
    """Return pods on ten nodes, and budgets. That of app0 allows no eviction, and those of two others allow one."""
    chance, pods = random.Random(seed), []
    for on in range(10):
        for index in range(chance.randint(1, 3)):
            annotation = chance.choice(BLOCKERS) if chance.random() < 0.1 else (f"{CA}/safe-to-evict", "true")
            meta = {"labels": {"app": f"app{len(pods) % 8}"}, "annotations": dict([annotation])}
            pods.append(pod(f"p{on}-{index}", f"n{on}", chance.randint(1, 2), meta))
    return pods, [budget(f"app{app}", len(pods[app::8]) - bool(app), f"app{app}") for app in range(3)]


def steps_for(run: Run, objects: list[Object]) -> list[Object]:
    plan = plan_of(run, write(run, [*(node(f"n{n}") for n in range(12)), *objects]))
    assert plan["steps"]
    assert len(plan["steps"]) + len(plan["stays"]) == 10
    return list(plan["steps"])


@pytest.mark.parametrize("seed", range(10))
def test_plans_for_generated_clusters_keep_the_rules(run: Run, seed: int) -> None:
    pods, budgets = generated(seed)
    assert not violations(pods, budgets, steps_for(run, [*pods, *budgets]))


def test_plans_that_were_not_shown_the_rules_break_them(run: Run) -> None:
    found: set[str] = set()
    for pods, budgets in map(generated, range(3)):
        bare = [each | {"metadata": each["metadata"] | {"annotations": {}}} for each in pods]
        found |= violations(pods, budgets, steps_for(run, bare))
    assert found == {"annotation", "budget"}


def test_the_checker_finds_each_violation() -> None:
    steps = [{"node": "a", "moves": [{"pod": "default/p", "to": "b"}]}]
    pods = [pod("p", "a", 4, PINNED), pod("q", "a"), pod("r", "b", 8)]
    assert violations(pods, [budget("all", 3)], steps) == {"annotation", "budget", "overcommitted", "not empty"}


@pytest.mark.parametrize("release", ["1.37", "1.38"])
def test_a_member_of_a_pod_group_can_move(run: Run, release: str) -> None:
    spec = {"schedulingPolicy": {"basic": {}}}
    metadata = {"namespace": "default", "name": "g"}
    group = {"apiVersion": "scheduling.k8s.io/v1beta1", "kind": "PodGroup", "metadata": metadata, "spec": spec}
    member = {"schedulingGroup": {"podGroupName": "g"}}
    path = two_nodes(run, group, pod("moves", "a", spec=member), pod("stays", "b", spec=member))
    plan = plan_of(run, path, "--feature-gates=GenericWorkload=true", f"--emulated-version={release}")
    assert [move["to"] for move in plan["steps"][0]["moves"]] == ["b"]
