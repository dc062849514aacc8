"""The predicates plugin and its switches."""

from typing import Any

import pytest

from scheduler.cycle.group.transaction import Workspace
from scheduler.volcano.plugins.predicates import Predicates
from tests.builders import expression, node, pod, pod_term, state, term
from tests.plugins.storage import DRIVER, claim, csi_node, put, storage_class, uses, volume
from tests.volcano.nodes.harness import attempt, fit_of, opened, option, scores_of

HOST = "kubernetes.io/hostname"
NEW = pod("new").tolerates("spot")
CLAIMING = NEW.set("spec.volumes", uses("data"))
BOUND = claim("data", volume="disk")
STATIC = storage_class(provisioner="kubernetes.io/no-provisioner")
CONFLICTS: dict[str, tuple[Any, list[Any], str]] = {
    "NodeAffinity": (NEW.requires_node(term(fields=[expression("metadata.name", "In", "b")])), [], "node affinity"),
    "NodePorts": (NEW.host_port(80), [], "free ports"),
    "TaintToleration": (pod("new"), [], "untolerated taint"),
    "PodAffinity": (NEW.requires_pods(pod_term(HOST, {"app": "db"}), anti=True), [], "anti-affinity"),
    "PodTopologySpread": (
        NEW.label(app="db").spreads(HOST, labelSelector={"matchLabels": {"app": "db"}}),
        [],
        "spread",
    ),
    "NodeVolumeLimits": (CLAIMING, [storage_class(), claim("data"), csi_node("a", {DRIVER: 0})], "max volume count"),
    "VolumeZone": (CLAIMING, [BOUND, volume("disk", labels={"topology.kubernetes.io/zone": "b"})], "volume zone"),
    "VolumeBinding": (CLAIMING, [BOUND, volume("disk", node="b")], "PersistentVolume's node affinity"),
}


@pytest.mark.parametrize("switch", CONFLICTS)
def test_each_filter_rejects_a_node_unless_switched_off(switch: str) -> None:
    incoming, objects, reason = CONFLICTS[switch]
    nodes = [node("a").zone("a").taint("spot"), node("b").zone("b")]
    cluster = put(state(nodes, [pod("db").label(app="db").host_port(80).on("a")]), *objects)
    plugin = opened(Predicates, option("predicates"), cluster)
    for _ in range(3):  # later attempts use the caches
        fit = fit_of(plugin, incoming)
        assert fit.feasible.tolist() == [1]
        assert reason in fit.message
    plugin = opened(Predicates, option("predicates", {f"predicate.{switch}Enable": False}), cluster)
    assert fit_of(plugin, incoming).feasible.tolist() == [0, 1]


def test_cordoned_nodes_and_nodes_at_their_pod_limit_are_rejected() -> None:
    cluster = state([node("a").unschedulable(), node("b").capacity(pods="1")], [pod("old").on("b").terminating()])
    fit = fit_of(opened(Predicates, option("predicates"), cluster), NEW)
    assert fit.message == "0/2 nodes are unavailable: 1 node(s) pod number exceeded, 1 node(s) were unschedulable."
    assert fit.resolvable.tolist() == [False, True]


def test_a_volume_is_held_until_its_transaction_is_discarded() -> None:
    cluster = put(state([node("a")]), STATIC, claim("data"), claim("more"), volume("disk", node="a"))
    plugin = opened(Predicates, option("predicates"), cluster)
    second = pod("second").set("spec.volumes", uses("more"))
    with Workspace(cluster, plugin.session.nodes.profile) as workspace:
        task, cycle = attempt(plugin, CLAIMING)
        assert plugin.predicate(task, cycle) == []
        transaction = workspace.begin()
        assert transaction.allocate(cycle, "a") is None
        assert not fit_of(plugin, second).passes(0)
        transaction.discard()
        assert fit_of(plugin, second).passes(0)


def test_storage_is_scored_only_if_the_conf_asks_for_it() -> None:
    disks = volume("small", node="a"), volume("large", size="50Gi", node="b")
    cluster = put(state([node("a"), node("b")]), STATIC, claim("data"), *disks)
    assert scores_of(opened(Predicates, option("predicates"), cluster), CLAIMING) is None
    plugin = opened(Predicates, option("predicates", {"volumebinding.weight": 2}), cluster)
    task, cycle = attempt(plugin, CLAIMING)
    assert plugin.predicate(task, cycle) == []
    assert plugin.node_order(task, cycle).tolist() == [100, 180]
