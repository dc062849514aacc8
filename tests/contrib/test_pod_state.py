"""PodState, in the situations of the original's tests."""

import pytest

from scheduler.contrib.pod_state import PodState
from tests.builders import info, node, pod, state
from tests.contrib.scoring import build, scores


def terminating(name, on):
    return pod(name).on(on).set("metadata.deletionTimestamp", "2026-01-01T00:00:00Z")


@pytest.mark.parametrize(
    ("counts", "expected"),
    [
        ([(6, 0), (3, 0), (0, 0)], [100, 50, 0]),
        ([(0, 2), (0, 1), (0, 0)], [0, 50, 100]),
        ([(5, 2), (3, 1)], [100, 0]),
        ([(5, 4), (3, 1)], [0, 100]),
        ([(5, 0), (3, 1), (2, 1), (0, 1)], [100, 50, 33, 0]),
    ],
)
def test_terminating_minus_nominated(counts, expected):
    cluster = state([node(f"n{index}") for index in range(len(counts))], [pod("regular").on("n0")])
    for index, (leaving, nominated) in enumerate(counts):
        for number in range(leaving):
            cluster.set_pod(info(terminating(f"t{index}-{number}", f"n{index}"), cluster))
        for number in range(nominated):
            cluster.nominations.add(info(pod(f"w{index}-{number}"), cluster), f"n{index}")
    assert scores(build(PodState, cluster), cluster) == expected


def test_the_counts_follow_pods_and_nodes():
    cluster = state([node("a"), node("b"), node("c")], [terminating("t", "c")])
    plugin = build(PodState, cluster)
    assert scores(plugin, cluster) == [0, 0, 100]
    cluster.set_pod(info(terminating("t", "a"), cluster))
    assert scores(plugin, cluster) == [100, 0, 0]
    cluster.remove_node("a")
    assert scores(plugin, cluster) == [0, 0]


def test_the_nomination_of_a_gated_pod_does_not_count():
    cluster = state([node("a"), node("b"), node("c")])
    cluster.nominations.add(info(pod("gated").set("spec.schedulingGates", [{"name": "x"}]), cluster), "a")
    cluster.nominations.add(info(pod("ready"), cluster), "b")
    assert scores(build(PodState, cluster), cluster) == [100, 0, 100]
