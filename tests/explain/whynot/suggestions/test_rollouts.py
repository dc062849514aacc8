"""Advice from the running scheduler for a pod that its own application keeps off the nodes."""

from __future__ import annotations

from tests.builders import PodBuilder, node, pod, pod_term
from tests.explain.whynot.cluster import Cluster
from tests.fakes.devices import allocated, claim, device_class, gpus, resource_slice, user

NODES = [node("a").capacity(cpu="2")]
HOST = "kubernetes.io/hostname"


def replica(made: PodBuilder, revision: str) -> PodBuilder:
    return made.label({"app": "web", "pod-template-hash": revision}).owned_by("ReplicaSet", f"web-{revision}")


def old(name: str) -> PodBuilder:
    return replica(pod(name).uid(name).on("a"), "r1")


def helps(cluster: Cluster, waiting: PodBuilder) -> dict[str, str]:
    return {one.kind: one.sentence for one in cluster.why_not(waiting).helps}


def test_max_unavailable_is_raised_by_the_number_of_old_pods_in_the_way() -> None:
    found = helps(Cluster(NODES, [old("x").cpu("1"), old("y").cpu("1")]), replica(pod("p").cpu("2"), "r2"))
    assert list(found) == ["maxUnavailable", "recreate", "addNode"]
    assert found["maxUnavailable"] == (
        "raising maxUnavailable of Deployment default/web by 2, so that it ends 2 old pods first, opens a"
    )


def test_neither_anti_affinity_nor_priority_removes_an_own_pod() -> None:
    apart = pod_term(HOST, {"app": "web"})
    for revision in ("r1", "r2"):
        found = helps(Cluster(NODES, [old("x")]), replica(pod("p").requires_pods(apart, anti=True), revision))
        assert not found.keys() & {"removePods", "raisePriority", "movePods"}
        assert ("maxUnavailable" in found) == (revision == "r2")


def test_an_executor_is_not_told_to_remove_its_driver() -> None:
    cluster = Cluster(NODES, [pod("driver").uid("driver").on("a").cpu("2")])
    assert list(helps(cluster, pod("executor").cpu("1").owned_by("Pod", "driver", "v1"))) == ["addNode"]


def test_no_priority_is_advised_where_it_could_preempt_an_own_pod() -> None:
    other, waiting = pod("other").uid("other").on("a").cpu("1"), replica(pod("p").cpu("1"), "r1")
    assert "raisePriority" not in helps(Cluster(NODES, [old("x").cpu("1"), other]), waiting)
    assert "raisePriority" in helps(Cluster(NODES, [other.cpu("2")]), waiting)


def test_a_pod_of_the_older_revision_gets_no_strategy() -> None:
    newer = replica(pod("x").uid("x").on("a").cpu("2"), "r2").set("metadata.creationTimestamp", "2026-02-01T00:00:00Z")
    waiting = replica(pod("p").cpu("1"), "r1").set("metadata.creationTimestamp", "2026-01-01T00:00:00Z")
    assert list(helps(Cluster(NODES, [newer]), waiting)) == ["addNode"]


def test_an_old_pod_gives_up_its_device() -> None:
    held = claim("x", status=allocated("a", "gpu-0", users=("x",)))
    objects = [device_class(), resource_slice("a", gpus(1)), held, claim("p")]
    holder = replica(user("x").uid(held.status.reserved_for[0].uid).on("a"), "r1")
    found = helps(Cluster(NODES, [holder], objects), replica(user("p"), "r2"))
    assert list(found) == ["maxUnavailable", "recreate", "addNode"]


def test_a_replacement_of_higher_priority_must_not_be_created() -> None:
    shop = pod("shop").uid("shop").on("a").cpu("2").owned_by("StatefulSet", "shop")
    assert (
        "scaling down StatefulSet default/shop"
        in helps(Cluster(NODES, [shop.priority(1)]), pod("p").cpu("1"))["removePods"]
    )
    assert "scaling" not in helps(Cluster(NODES, [shop]), pod("p").cpu("1"))["removePods"]
