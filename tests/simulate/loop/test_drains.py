"""Drains evict as kubectl does."""

import pytest

from tests.simulate.loop.clusters import budget, node, quota, running, workload

ANYWHERE = {"tolerations": [{"operator": "Exists"}]}


@pytest.mark.parametrize(
    ("limit", "room", "moved", "blocked"),
    [
        ({"maxUnavailable": 1}, 4, ["b", "b", "b"], 0),
        ({"maxUnavailable": 1}, 2, ["b", "b", "Unschedulable"], 0),
        ({"maxUnavailable": 1}, 1, ["b", "Unschedulable"], 1),
        ({"maxUnavailable": 2}, 0, ["Unschedulable", "Unschedulable"], 1),
        ({"minAvailable": "66%"}, 4, ["b", "b", "b"], 0),
        ({"minAvailable": "67%"}, 4, [], 3),
        ({"minAvailable": 3}, 4, [], 3),
        ({"maxUnavailable": 0}, 4, [], 3),
    ],
)
def test_a_budget_allows_evictions_as_replacements_start(simulate, limit, room, moved, blocked):
    dump = [node("a"), node("b", room), budget("web", **limit), *workload("Deployment", "web", "aaa")]
    end = simulate(dump, "--drain=a")
    assert list(end.fates.values()) == moved
    assert end.available == {"web": blocked + moved.count("b")}
    assert [each["pods"] for each in end.findings if each["kind"] == "BlockedDrain"] == [blocked] * bool(blocked)
    assert end.fails == (moved != ["b"] * 3)
    assert not end.messages("OccupiedNode")


@pytest.mark.parametrize(
    ("spec", "fates"),
    [
        ({"minAvailable": 1}, {"web-0": "b"}),
        ({"minAvailable": 2}, {}),
        ({"minAvailable": 2, "unhealthyPodEvictionPolicy": "AlwaysAllow"}, {"web-0": "b"}),
    ],
)
def test_unready_pods_follow_the_eviction_policy(simulate, spec, fates):
    dump = [node("a"), node("b"), budget("web", **spec), *workload("Deployment", "web", "ab", unready=[0])]
    assert simulate(dump, "--drain=a").fates == fates


def test_a_pod_with_two_budgets_stays(simulate):
    budgets = [budget("web", name, minAvailable=0) for name in "xy"]
    end = simulate([node("a"), node("b"), *budgets, *workload("Deployment", "web", "a")], "--drain=a")
    assert (end.fates, end.fails) == ({}, True)
    assert "more than one budget" in end.messages("BlockedDrain")


def test_an_invalid_budget_is_reported(simulate):
    end = simulate(
        [node("a"), node("b"), budget("web", minAvailable="half"), *workload("Job", "web", "a")], "--drain=a"
    )
    assert "PodDisruptionBudget default/web: it is invalid" in end.messages("NotSimulated")


def test_a_budget_still_blocks_if_the_node_is_removed_afterwards(simulate):
    dump = [node("a"), node("b"), budget("web", maxUnavailable=0), *workload("Deployment", "web", "a")]
    assert "blocks the eviction of 1 pod" in simulate(dump, "--drain=a", "--without-node=a").messages("BlockedDrain")
    assert not simulate(dump, "--without-node=a").fails


@pytest.mark.parametrize("protected", [False, True])
@pytest.mark.parametrize(("flag", "cause"), [("--drain=a", "without --force"), ("--without-node=a", "a is gone")])
def test_a_pod_without_an_owner_is_lost(simulate, flag, cause, protected):
    dump = [node("a"), node("b"), running("notebook", "a", metadata={"labels": {"app": "x"}})]
    end = simulate(dump + [budget("x", minAvailable=0)] * protected, flag)
    assert (end.fates, end.fails) == ({"notebook": "Lost"}, True)
    assert cause in end.messages("LostPod")


def test_reschedule_moves_a_pod_without_an_owner(simulate):
    end = simulate([node("a"), node("b"), running("notebook", "a")], "--cordon=a", "--reschedule")
    assert (end.fates, end.fails) == ({"notebook": "b"}, False)


@pytest.mark.parametrize("protected", [False, True])
@pytest.mark.parametrize("pod", [ANYWHERE, {"nodeName": "a"}])
def test_a_pod_that_returns_to_the_drained_node_is_a_failure(simulate, pod, protected):
    dump = [node("a"), node("b", 0), *workload("Deployment", "operator", "a", **pod)]
    end = simulate(dump + [budget("operator", maxUnavailable=1)] * protected, "--drain=a")
    assert (end.fates, end.fails) == ({"operator-0": "a"}, True)
    assert end.messages("OccupiedNode").startswith("Deployment default/operator: a is not empty after the drain")


def test_daemon_pods_and_uncordoned_nodes_do_not_count_as_occupied(simulate):
    assert not simulate([node("a"), *workload("DaemonSet", "agent", "a")], "--drain=a").fails
    assert not simulate([node("a"), *workload("Deployment", "web", "a")], "--drain=a", "--uncordon=a").fails


def test_an_unready_predecessor_blocks_a_drained_stateful_pod(simulate):
    end = simulate([node("a"), node("b"), *workload("StatefulSet", "db", "ba", unready=[0])], "--drain=a")
    assert (end.fates, end.fails) == ({"db-1": "NotCreated"}, True)


@pytest.mark.parametrize(
    ("owner", "expected_pods", "blocked", "assumed"),
    [
        ("ray.io/v1 RayCluster", 0, True, False),
        ("apps.kruise.io/v1alpha1 CloneSet", 1, False, False),
        ("apps.kruise.io/v1alpha1 CloneSet", None, False, True),
        ("v1 Pod", None, True, False),
    ],
)
def test_max_unavailable_needs_a_scale_subresource(simulate, owner, expected_pods, blocked, assumed):
    api_version, kind = owner.split()
    reference = {"apiVersion": api_version, "kind": kind, "name": "x", "controller": True}
    pod = running("worker", "a", metadata={"labels": {"app": "x"}, "ownerReferences": [reference]})
    limit = budget("x", maxUnavailable=1)
    if expected_pods is None:
        limit["metadata"] = {"name": "x"}
    else:
        limit["status"] = {"expectedPods": expected_pods}
    end = simulate([node("a"), node("b"), pod, limit], "--drain=a")
    assert (end.fails, "scalable controller" in end.messages("BlockedDrain")) == (blocked, blocked)
    assert ("assumed to have a scale subresource" in end.messages("NotSimulated")) == assumed


@pytest.mark.parametrize("flag", ["--drain=a", "--without-node=a"])
def test_a_paused_deployment_needs_its_rejected_replacement(simulate, flag):
    end = simulate([node("a"), node("b"), quota(pods="0"), *workload("Deployment", "web", "a", {"paused": True})], flag)
    assert (end.fates, end.fails) == ({"web-0": "NotCreated"}, True)


def test_unready_pods_go_first_and_pods_without_an_owner_last(simulate):
    bare = running("notebook", "a", metadata={"labels": {"app": "web"}})
    web = workload("Deployment", "web", "aa", unready=[1])
    end = simulate([node("a"), node("b"), budget("web", minAvailable=2), bare, *web], "--drain=a")
    assert list(end.fates.items()) == [("web-1", "b"), ("web-0", "b"), ("notebook", "Lost")]
