"""What-if changes to nodes."""

from __future__ import annotations

import pytest

from scheduler.api.objects import CSINode, ObjectMeta, VolumeAttachment, VolumeAttachmentSpec
from scheduler.simulate.whatif.nodes import AddNodes, Cordon, Drain, RemoveTaint, Reschedule, Uncordon, WithoutNode
from scheduler.simulate.whatif.pods import MIRROR
from scheduler.simulate.world import ChangeError
from tests.builders import node, pod
from tests.simulate.whatif.worlds import nodes_of, world

WEB = pod("web").on("n1").owned_by("ReplicaSet", "web-1")
AGENT = pod("agent").on("n1").owned_by("DaemonSet", "agent")
STATIC = pod("static").on("n1").merge("metadata.annotations", {MIRROR: "abc"})
WAITING = pod("waiting")


class TestAddNodes:
    def test_copies_the_named_node(self) -> None:
        changed = world(node("n1").capacity(cpu="4").label(pool="a").zone("z1").taint("dedicated", "gpu"))
        assert AddNodes(2, "n1").apply(changed) == "added 2 nodes like n1"
        assert [name for _, name in changed.nodes] == ["n1", "n1-new-1", "n1-new-2"]
        like, made = changed.nodes["", "n1"], changed.nodes["", "n1-new-1"]
        assert made.status.allocatable == like.status.allocatable
        assert made.spec.taints == like.spec.taints
        assert made.metadata.uid != like.metadata.uid

    def test_replaces_the_node_name_in_labels(self) -> None:
        changed = world(node("n1").label({"kubernetes.io/hostname": "host-1", "example.com/name": "n1", "pool": "a"}))
        AddNodes(1, "n1").apply(changed)
        assert changed.nodes["", "n1-new-1"].metadata.labels == {
            "kubernetes.io/hostname": "n1-new-1",
            "example.com/name": "n1-new-1",
            "pool": "a",
        }

    def test_does_not_copy_the_nodes_current_state(self) -> None:
        busy = node("n1").unschedulable().taint("node.kubernetes.io/not-ready").image("app:1", size=9)
        changed = world(busy.condition("Ready", "False"))
        AddNodes(1, "n1").apply(changed)
        made = changed.nodes["", "n1-new-1"]
        assert (made.spec.unschedulable, made.spec.taints) == (False, ())
        assert (made.status.images, made.status.conditions) == ((), ())

    def test_copies_only_daemon_and_static_pods(self) -> None:
        changed = world(node("n1"), WEB, AGENT, STATIC)
        assert AddNodes(1, "n1").apply(changed) == "added 1 node like n1 with 2 daemon or static pods each"
        assert nodes_of(changed) == {
            "web": "n1",
            "agent": "n1",
            "static": "n1",
            "agent-1": "n1-new-1",
            "static-1": "n1-new-1",
        }

    def test_copies_the_csi_node(self) -> None:
        changed = world(node("n1"), CSINode(metadata=ObjectMeta(name="n1")))
        AddNodes(1, "n1").apply(changed)
        assert ("", "n1-new-1") in changed.of(CSINode)

    def test_skips_taken_names(self) -> None:
        changed = world(node("n1"), node("n1-new-1"))
        AddNodes(1, "n1").apply(changed)
        assert ("", "n1-new-2") in changed.nodes

    @pytest.mark.parametrize(
        ("change", "problem"),
        [
            (AddNodes(0, "n1"), "cannot add 0 nodes"),
            (AddNodes(1, "n*"), "'n.' matches 2 nodes; name a single node to copy"),
            (AddNodes(1, "m1"), "there is no node 'm1'; known names: n1, n2"),
        ],
    )
    def test_rejects_an_invalid_count_or_node(self, change: AddNodes, problem: str) -> None:
        with pytest.raises(ChangeError, match=problem):
            change.apply(world(node("n1"), node("n2")))


class TestCordon:
    def test_sets_unschedulable_and_the_taint(self) -> None:
        changed = world(node("n1"), node("n2"))
        assert Cordon("n1").apply(changed) == "cordoned n1"
        spec = changed.nodes["", "n1"].spec
        assert spec.unschedulable
        assert [(t.key, t.effect) for t in spec.taints] == [("node.kubernetes.io/unschedulable", "NoSchedule")]
        assert not changed.nodes["", "n2"].spec.unschedulable

    def test_is_idempotent(self) -> None:
        changed = world(node("n1"))
        Cordon("n1").apply(changed)
        once = changed.nodes["", "n1"]
        Cordon("n1").apply(changed)
        assert changed.nodes["", "n1"] == once

    def test_uncordon_restores_the_node(self) -> None:
        before = node("n1").taint("dedicated").build()
        changed = world(before)
        Cordon("n1").apply(changed)
        assert Uncordon("n1").apply(changed) == "uncordoned n1"
        assert changed.nodes["", "n1"] == before

    def test_describes_many_nodes_by_count(self) -> None:
        changed = world(*(node(f"n{i}") for i in range(5)))
        assert Cordon("n*").apply(changed) == "cordoned 5 nodes"


class TestDrain:
    def test_evicted_pods_queue_behind_pending_ones(self) -> None:
        changed = world(node("n1"), WEB, WAITING)
        assert Drain("n1").apply(changed) == "drained n1: 1 pod to reschedule"
        assert list(nodes_of(changed).items()) == [("waiting", ""), ("web", "")]
        assert changed.nodes["", "n1"].spec.unschedulable

    def test_resets_the_status_of_evicted_pods(self) -> None:
        running = WEB.set("status.phase", "Running").condition("Ready", "True").nominated("n1")
        changed = world(node("n1"), running.set("status.startTime", "2026-01-01T00:00:00Z"))
        Drain("n1").apply(changed)
        status = changed.pods["default", "web"].status
        assert (status.phase, status.conditions, status.start_time) == ("Pending", (), None)
        assert status.nominated_node_name == ""

    def test_daemon_and_static_pods_stay(self) -> None:
        changed = world(node("n1"), AGENT, STATIC)
        assert Drain("n1").apply(changed) == "drained n1: 0 pods to reschedule"
        assert nodes_of(changed) == {"agent": "n1", "static": "n1"}

    def test_deletes_terminating_pods(self) -> None:
        changed = world(node("n1"), WEB.terminating())
        Drain("n1").apply(changed)
        assert nodes_of(changed) == {}

    def test_leaves_finished_pods_unchanged(self) -> None:
        changed = world(node("n1"), WEB.set("status.phase", "Succeeded"))
        Drain("n1").apply(changed)
        assert nodes_of(changed) == {"web": "n1"}


class TestWithoutNode:
    def test_deletes_daemon_and_static_pods_and_reschedules_others(self) -> None:
        changed = world(node("n1"), node("n2"), WEB, AGENT, STATIC)
        assert WithoutNode("n1").apply(changed) == "without n1: 1 pod to reschedule"
        assert nodes_of(changed) == {"web": ""}
        assert [name for _, name in changed.nodes] == ["n2"]

    def test_deletes_the_csi_node_and_volume_attachments(self) -> None:
        attachment = VolumeAttachment(metadata=ObjectMeta(name="a"), spec=VolumeAttachmentSpec(node_name="n1"))
        changed = world(node("n1"), CSINode(metadata=ObjectMeta(name="n1")), attachment)
        WithoutNode("n1").apply(changed)
        assert not changed.of(CSINode)
        assert not changed.of(VolumeAttachment)

    def test_pods_of_several_nodes_keep_their_order(self) -> None:
        changed = world(node("n1"), node("n2"), pod("a").on("n2"), pod("b").on("n1"), pod("c").on("n2"))
        WithoutNode("n*").apply(changed)
        assert list(nodes_of(changed)) == ["a", "b", "c"]

    def test_an_unknown_node_is_an_error(self) -> None:
        with pytest.raises(ChangeError, match=r"no node's name matches 'spot-\*'; known names: n1$"):
            WithoutNode("spot-*").apply(world(node("n1")))


class TestRemoveTaint:
    NODES = (
        node("n1").label(pool="a").taint("dedicated", "gpu").taint("dedicated", effect="NoExecute"),
        node("n2").label(pool="b").taint("dedicated", "gpu"),
        node("n3").label(pool="a"),
    )

    def taints(self, change: RemoveTaint) -> dict[str, list[str]]:
        changed = world(*self.NODES)
        change.apply(changed)
        return {name: [taint.effect for taint in n.spec.taints] for (_, name), n in changed.nodes.items()}

    def test_by_key(self) -> None:
        assert self.taints(RemoveTaint("*", "dedicated")) == {"n1": [], "n2": [], "n3": []}

    def test_by_key_and_effect(self) -> None:
        assert self.taints(RemoveTaint("*", "dedicated", "NoExecute"))["n1"] == ["NoSchedule"]

    def test_nodes_by_label_selector(self) -> None:
        assert self.taints(RemoveTaint("pool=a", "dedicated")) == {"n1": [], "n2": ["NoSchedule"], "n3": []}

    def test_names_only_the_nodes_that_had_the_taint(self) -> None:
        assert RemoveTaint("pool=a", "dedicated").apply(world(*self.NODES)) == "removed the taint dedicated from n1"

    def test_an_unknown_taint_is_an_error(self) -> None:
        with pytest.raises(
            ChangeError, match=r"none of the 3 nodes matching '\*' has the taint gpu; their taints are dedicated"
        ):
            RemoveTaint("*", "gpu").apply(world(*self.NODES))


class TestReschedule:
    def test_reschedules_all_except_daemon_and_static_pods(self) -> None:
        changed = world(node("n1"), WEB, AGENT, STATIC)
        assert Reschedule().apply(changed) == "1 running pod to reschedule"
        assert nodes_of(changed) == {"agent": "n1", "static": "n1", "web": ""}

    @pytest.mark.parametrize(
        ("pattern", "placed"),
        [("shop", ["a", "b"]), ("shop/a", ["a"]), ("*/c", ["c"]), ("shop/*", ["a", "b"])],
    )
    def test_by_namespace_and_name(self, pattern: str, placed: list[str]) -> None:
        pods = [pod(name).on("n1").namespace(space) for name, space in (("a", "shop"), ("b", "shop"), ("c", "bank"))]
        changed = world(node("n1"), *pods)
        Reschedule(pattern).apply(changed)
        assert [name for name, where in nodes_of(changed).items() if not where] == placed

    def test_a_pattern_without_a_match_is_an_error(self) -> None:
        with pytest.raises(ChangeError, match="no running pod matches 'shop/\\*'"):
            Reschedule("shop").apply(world(node("n1"), WEB))
