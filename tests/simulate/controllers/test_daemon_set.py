"""The DaemonSet controller."""

from __future__ import annotations

import pytest

from scheduler.api.nodeaffinity import required_node_selector
from scheduler.api.pinning import pin_of
from scheduler.simulate.whatif.nodes import AddNodes, RemoveTaint, WithoutNode
from tests.builders import node, pod
from tests.simulate.controllers.workloads import (
    names,
    reconciled,
    running,
    template,
    workload,
)
from tests.simulate.whatif.worlds import nodes_of


def test_cordoned_nodes_get_a_pod_and_tainted_ones_do_not() -> None:
    cordoned = node("a").unschedulable().taint("node.kubernetes.io/unschedulable")
    result = reconciled(workload("DaemonSet"), cordoned, node("b").taint("dedicated"))
    assert names(result) == ["w-a"]
    assert [each.toleration_seconds for each in result.pods["default", "w-a"].spec.tolerations] == [None] * 6
    RemoveTaint("b", "dedicated").apply(result)
    assert names(result) == ["w-a", "w-b"]


@pytest.mark.parametrize("host", [True, False])
def test_only_host_network_pods_need_no_pod_network(host: bool) -> None:
    daemons = workload("DaemonSet", template=template(hostNetwork=host))
    assert len(reconciled(daemons, node("a").taint("node.kubernetes.io/network-unavailable")).pods) == host


def test_the_node_name_replaces_the_required_terms() -> None:
    terms = [{"matchExpressions": [{"key": key, "operator": "Exists"}]} for key in ("gpu", "tpu")]
    affinity = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}}
    (only,) = reconciled(
        workload("DaemonSet", template=template(affinity=affinity)), node("a"), node("b").label(gpu="1")
    ).pods.values()
    required = required_node_selector(only.spec.affinity)
    assert required is not None
    assert (pin_of(only.spec.affinity), [term.match_expressions for term in required.node_selector_terms]) == (
        "b",
        [()],
    )


@pytest.mark.parametrize(("effect", "left"), [("NoSchedule", 1), ("NoExecute", 0)])
def test_only_no_execute_removes_a_running_pod(effect: str, left: int) -> None:
    result = running(workload("DaemonSet"))
    result.put(node("n1").taint("dedicated", effect=effect).build())
    AddNodes(1, "n1").apply(result)
    assert len(result.pods) == left


def test_pending_pods_follow_added_and_removed_nodes() -> None:
    result = reconciled(workload("DaemonSet"), node("a"), pod("waiting"))
    AddNodes(1, "a").apply(result)
    WithoutNode("a").apply(result)
    assert names(result) == ["w-a-new-1", "waiting"]


def test_a_running_daemon_runs_once_on_an_added_node() -> None:
    result = running(workload("DaemonSet"))
    AddNodes(1, "n1").apply(result)
    assert (
        list(nodes_of(result).values())
        == [pin_of(each.spec.affinity) for each in result.pods.values()]
        == ["n1", "n1-new-1"]
    )
