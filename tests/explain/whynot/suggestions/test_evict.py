"""Suggestions to evict the least important pods that would make room, chosen as preemption would."""

from __future__ import annotations

from typing import Any

import pytest

from scheduler.explain.whynot.suggestions.evict import nodes_to_try, possible, victims
from scheduler.explain.whynot.verifier import Verifier
from scheduler.framework.explain.removal import is_of_node
from tests.builders import PodBuilder, info, node, pod
from tests.explain.whynot.cluster import Cluster

NEW = pod("new").cpu("2").priority(10)


def small(name: str) -> Any:
    return node(name).capacity(cpu="2", memory="8Gi", pods="10")


def there(name: str, on: str = "a", cpu: str = "1", priority: int = 0) -> PodBuilder:
    return pod(name).uid(name).on(on).cpu(cpu).priority(priority)


def survey(nodes: list[Any], *pods: PodBuilder, waits: PodBuilder = NEW) -> Any:
    cluster = Cluster(nodes, pods)
    return Verifier(cluster.state, cluster.profile, cluster.info(waits)).survey()


def gone(looked: Any, name: str = "a") -> list[str]:
    return [each.name for found in victims(looked, name) for each in found.pods]


def helps(kinds: tuple[str, ...], waits: PodBuilder, nodes: list[Any], *pods: PodBuilder) -> list[str]:
    return [help_.sentence for help_ in Cluster(nodes, pods).why_not(waits).helps if help_.kind in kinds]


class TestRemovablePods:
    def test_excludes_daemon_set_and_mirror_pods(self) -> None:
        daemon = there("daemon").owned_by("DaemonSet", "logs")
        mirror = there("mirror").owned_by("Node", "a", "v1")
        assert [is_of_node(info(each)) for each in (daemon, mirror, there("web"))] == [True, True, False]
        looked = survey([small("a")], daemon, there("web"))
        assert [each.name for each in possible(looked, 0)] == ["web"]

    def test_excludes_terminating_pods(self) -> None:
        looked = survey([small("a")], there("leaving").terminating(), there("web"))
        assert [each.name for each in possible(looked, 0)] == ["web"]


class TestVictims:
    @pytest.mark.parametrize("order", [("dear", "cheap"), ("cheap", "dear")])
    def test_picks_the_fewest_and_least_important_pods(self, order: tuple[str, str]) -> None:
        pods = {"dear": there("dear", priority=5), "cheap": there("cheap")}
        looked = survey([small("a")], *(pods[name] for name in order), waits=NEW.cpu("1"))
        assert gone(looked) == ["cheap"]

    def test_may_pick_pods_of_higher_priority(self) -> None:
        """Preemption spares pods of higher priority, but a suggestion to the user may include them."""
        assert gone(survey([small("a")], there("dear", cpu="2", priority=100))) == ["dear"]

    def test_picks_none_if_the_pod_would_not_fit_the_empty_node(self) -> None:
        assert gone(survey([small("a")], there("x"), waits=NEW.cpu("3"))) == []

    def test_picks_none_if_too_many_victims_are_needed(self) -> None:
        crowd = [there(f"p{number}", cpu="300m") for number in range(6)]
        assert gone(survey([small("a")], *crowd)) == []

    def test_ignores_rejections_that_another_change_may_fix(self) -> None:
        (found,) = victims(survey([small("a").taint("gpu")], there("x", cpu="2")), "a")
        assert (found.solves, found.left) == ({"NodeResourcesFit"}, {"TaintToleration"})

    def test_picks_none_on_a_deleted_node(self) -> None:
        assert gone(survey([small("a")]), "gone") == []

    def test_leaves_the_state_unchanged(self) -> None:
        looked = survey([small("a")], there("x", cpu="2"))
        before = looked.state.nodes.requested.tolist()
        assert gone(looked) == ["x"]
        assert looked.state.nodes.requested.tolist() == before
        assert [each.name for each in looked.state.pods] == ["x"]


class TestNodesToTry:
    def test_tries_the_nearest_misses_first(self) -> None:
        looked = survey([small("a"), small("b")], there("x", "a", "2"), there("y", "b", "1"))
        assert nodes_to_try(looked) == ["b", "a"]

    def test_skips_nodes_where_evictions_cannot_help(self) -> None:
        assert (
            nodes_to_try(survey([small("a").taint("gpu"), node("tiny").capacity(cpu="1")], there("x", "a", "0"))) == []
        )

    def test_allows_at_most_one_other_rejection(self) -> None:
        one, two = small("a").taint("gpu"), small("b").taint("gpu").unschedulable()
        looked = survey([one, two], there("x", "a", "2"), there("y", "b", "2"))
        assert nodes_to_try(looked) == ["a"]


class TestSuggestions:
    def test_suggests_only_the_least_disruptive_node(self) -> None:
        told = helps(("removePods",), NEW, [small("a"), small("b")], there("x", "a", "2", 50), there("y", "b", "2", 20))
        assert told == ["removing default/y from b (1 pod of priority 20) opens b"]

    def test_prefers_victims_that_are_not_replicas_of_the_pod(self) -> None:
        nodes = [small("a"), small("b")]
        alike, other = there("web-1", "a", "2").label(app="web"), there("y", "b", "2", 5)
        told = helps(("removePods",), NEW.label(app="web"), nodes, alike, other)
        assert told[0].startswith("removing default/y from b")


class TestPriority:
    KINDS = ("raisePriority", "preemptionPolicy")

    def test_suggests_a_priority_above_the_victims(self) -> None:
        assert helps(self.KINDS, NEW, [small("a")], there("x", cpu="2", priority=50)) == [
            "a priority above 50, which would preempt default/x on a, opens a"
        ]

    def test_suggests_allowing_preemption_if_the_policy_is_never(self) -> None:
        never = NEW.set("spec.preemptionPolicy", "Never")
        assert helps(self.KINDS, never, [small("a")], there("x", cpu="2")) == [
            "preemptionPolicy: PreemptLowerPriority, which would let it preempt default/x on a, opens a"
        ]
        assert helps(self.KINDS, never, [small("a")], there("x", cpu="2", priority=50)) == [
            "a priority above 50 and preemptionPolicy: PreemptLowerPriority, which would preempt default/x on a, "
            "opens a"
        ]

    @pytest.mark.parametrize("priority", [1_000_000_000, 2_000_001_000])
    def test_suggests_no_priority_above_system_priorities(self, priority: int) -> None:
        assert helps(self.KINDS, NEW, [small("a")], there("x", cpu="2", priority=priority)) == []


def test_the_fewest_pods_come_first_and_the_least_important_second() -> None:
    small = [pod(f"small-{index}").uid(f"small-{index}").on("a").cpu("1") for index in range(4)]
    large = pod("large").uid("large").on("a").cpu("4").priority(5)
    helps = Cluster([node("a").capacity(cpu="8")], [*small, large]).why_not(pod("p").cpu("3")).helps
    assert [one.change["pods"].count(",") + 1 for one in helps if one.kind == "removePods"] == [1, 3]


def test_one_pod_is_found_where_preemption_would_take_seven() -> None:
    large = pod("large").uid("large").on("a").cpu("7").priority(5)
    small = [pod(f"small-{index}").uid(f"small-{index}").on("a").cpu("1") for index in range(7)]
    helps = Cluster([node("a").capacity(cpu="14")], [large, *small]).why_not(pod("p").cpu("7")).helps
    assert [one.change["pods"] for one in helps if one.kind == "removePods"] == ["default/large"]
