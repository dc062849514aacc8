"""Finding the node that comes closest to fitting the pod."""

from __future__ import annotations

from typing import Any

import numpy as np

from scheduler.explain.views import Lack, NearestMiss
from scheduler.explain.whynot.nearest import lack_text, nearest_miss, things_missing
from scheduler.explain.whynot.verifier import Verifier
from tests.builders import node, pod
from tests.explain.whynot.cluster import Cluster


def small(name: str, cpu: str = "4") -> Any:
    return node(name).capacity(cpu=cpu, memory="8Gi", pods="10")


def taken(name: str, cpu: str) -> Any:
    return pod(f"on-{name}").on(name).cpu(cpu).memory("1Gi")


def survey(waits: Any, nodes: list[Any], *pods: Any) -> Any:
    cluster = Cluster(nodes, pods)
    return Verifier(cluster.state, cluster.profile, cluster.info(waits)).survey()


def nearest(waits: Any, nodes: list[Any], *pods: Any) -> NearestMiss | None:
    return nearest_miss(survey(waits, nodes, *pods))


def test_picks_the_node_with_the_smallest_shortage() -> None:
    pods = taken("a", "2"), taken("b", "1500m"), taken("c", "3")
    found = nearest(pod("new").cpu("3"), [small("a"), small("b"), small("c")], *pods)
    assert found is not None
    assert found.sentence == "b comes nearest: it lacks 500m CPU (wants 3, has 2500m free)"
    assert found.lacks == (Lack(resource="cpu", wanted="3", free="2500m", short="500m"),)


def test_one_obstacle_is_nearer_than_two_regardless_of_amounts() -> None:
    nodes = [small("a").taint("gpu"), small("b")]
    found = nearest(pod("new").cpu("3"), nodes, taken("a", "1100m"), taken("b", "4"))
    assert found is not None
    assert found.node == "b"


def test_each_insufficient_resource_is_a_separate_obstacle() -> None:
    waits = pod("new").cpu("3").memory("4Gi")
    both = pod("x").on("a").cpu("1100m").memory("5Gi")
    found = nearest(waits, [small("a"), small("b")], both, taken("b", "4"))
    assert found is not None
    assert found.node == "b"


def test_lists_every_obstacle_of_the_node() -> None:
    found = nearest(
        pod("new").cpu("3"), [small("a").taint("gpu"), small("b").taint("gpu").unschedulable()], taken("a", "2")
    )
    assert found is not None
    assert found.node == "a"
    assert "is tainted gpu:NoSchedule" in found.sentence
    assert "lacks 1 CPU (wants 3, has 2 free)" in found.sentence


def test_breaks_ties_by_node_name() -> None:
    found = nearest(pod("new").cpu("3"), [small("b"), small("a")], taken("a", "2"), taken("b", "2"))
    assert found is not None
    assert found.node == "a"


def test_the_only_node_is_not_compared_with_others() -> None:
    found = nearest(pod("new").cpu("3"), [small("a")], taken("a", "2"))
    assert found is not None
    assert found.sentence == "a lacks 1 CPU (wants 3, has 2 free)"


def test_returns_none_if_all_nodes_tie_without_a_shortage() -> None:
    assert nearest(pod("new"), [small("a").taint("gpu"), small("b").taint("gpu")]) is None


def test_returns_none_if_more_than_three_nodes_tie_without_a_shortage() -> None:
    nodes = [*(small(f"n{number}").taint("gpu") for number in range(4)), small("z").taint("gpu").unschedulable()]
    assert nearest(pod("new"), nodes) is None
    assert nearest(pod("new"), nodes[1:]) is not None


def test_returns_none_without_nodes_or_after_a_pre_filter_rejection() -> None:
    assert nearest(pod("new"), []) is None
    assert nearest(pod("new").volume("v", persistentVolumeClaim={"claimName": "missing"}), [small("a")]) is None


class TestThingsMissing:
    def test_a_feasible_node_has_infinite_distance(self) -> None:
        assert np.isinf(things_missing(survey(pod("new").cpu("1"), [small("a")]))).all()

    def test_the_integer_part_counts_obstacles_and_the_fraction_the_shortage(self) -> None:
        looked = survey(
            pod("new").cpu("3"),
            [small("a"), small("b"), small("c").taint("gpu")],
            taken("a", "2"),
            taken("b", "3"),
            taken("c", "2"),
        )
        a, b, c = (things_missing(looked)[looked.state.nodes.rows[name]] for name in "abc")
        assert 1 < a < b < 2 < c < 3


def test_describes_the_pod_limit_as_room_for_a_pod() -> None:
    assert lack_text(Lack(resource="pods", wanted="1", free="0", short="1")) == "room for one more pod"
    assert (
        lack_text(Lack(resource="memory", wanted="2Gi", free="1Gi", short="1Gi"))
        == "1Gi memory (wants 2Gi, has 1Gi free)"
    )
