"""The DaemonSet pods that a new or edited node gets."""

from __future__ import annotations

from tests.builders import PodBuilder, node, pod
from tests.explain.whynot.cluster import Cluster


def daemon(on: str, cpu: str) -> PodBuilder:
    return pod(f"agent-{on}").uid(f"agent-{on}").on(on).cpu(cpu).owned_by("DaemonSet", "agent")


def kinds(cluster: Cluster, waiting: PodBuilder) -> list[str]:
    return [one.kind for one in cluster.why_not(waiting).helps]


def test_an_untainted_node_gets_the_daemons_that_the_taint_kept_off() -> None:
    nodes = [node("a").capacity(cpu="2"), node("b").capacity(cpu="2").taint("dedicated")]
    cluster = Cluster(nodes, [daemon("a", "1")])
    assert "tolerate" in kinds(cluster, pod("p").cpu("2"))
    assert "removeTaint" not in kinds(cluster, pod("p").cpu("2"))
    assert "removeTaint" in kinds(Cluster(nodes, [daemon("a", "1"), pod("x").on("a").cpu("1")]), pod("p").cpu("1"))


def test_a_labelled_node_gets_the_daemons_that_select_the_label() -> None:
    nodes = [node("a").label(disk="ssd"), node("b")]
    agent, waiting = daemon("a", "1").host_port(80), pod("p").host_port(80).node_selector(disk="ssd")
    assert "labelNode" not in kinds(Cluster(nodes, [agent.node_selector(disk="ssd")]), waiting)
    assert "labelNode" in kinds(Cluster(nodes, [agent.node_selector(disk="ssd", other="x")]), waiting)


def test_a_new_node_with_other_labels_lacks_the_daemons_that_select_the_old_ones() -> None:
    agent, waiting = daemon("a", "1").host_port(80), pod("p").host_port(80).node_selector(disk="ssd")
    assert "addNode" in kinds(Cluster([node("a").label(disk="tape")], [agent.node_selector(disk="tape")]), waiting)
    assert "addNode" not in kinds(Cluster([node("a").label(disk="tape")], [agent]), waiting)
