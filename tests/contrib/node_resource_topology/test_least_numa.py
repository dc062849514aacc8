"""The strategy LeastNUMANodes."""

import pytest

from tests.contrib.node_resource_topology.numa import Cluster, cpus, pod, topology

PAIRED = [[10, 11, 30, 30], [11, 10, 30, 30], [30, 30, 10, 11], [30, 30, 11, 10]]


def scores(manifest, *objects):
    return Cluster(*objects, scoringStrategy={"type": "LeastNUMANodes"}).scores(manifest)


@pytest.mark.parametrize(
    ("scope", "amounts", "expected"),
    [
        ("container", [2], [94, 94, 94]),
        ("container", [4], [94, 82, 94]),
        ("container", [6], [82, 0, 94]),
        ("container", [2, 2], [94, 94, 94]),
        ("container", [1, 3], [94, 82, 94]),
        ("container", [5, 3], [82, 0, 94]),
        ("pod", [1, 3], [94, 82, 94]),
        ("pod", [5, 3], [82, 0, 82]),
    ],
)
def test_fewer_cells_score_higher(scope, amounts, expected):
    objects = [topology(*[cpus(n, "8Gi")] * 2, name=f"n{n}", scope=scope, policy="best-effort") for n in (4, 2, 6)]
    assert scores(pod(*map(cpus, amounts)), *objects) == expected


def test_the_closest_cells_earn_half_a_step():
    objects = [
        topology(*(cpus(2, nic=count) for count in nics), name=f"n{index}", costs=PAIRED)
        for index, nics in enumerate([(0, 0, 1, 1), (1, 0, 1, 0), (1, 0, 1, 1), (0, 0, 0, 1)])
    ]
    assert scores(pod(cpus(2, nic=2)), *objects) == [82, 76, 82, 0]


def test_the_step_follows_the_kubelets_limit_and_scores_stay_in_range():
    objects = [topology(*[cpus(1)] * 4, name=f"n{n}", topologyManagerMaxNUMANodes=n) for n in ("16", "2")]
    assert scores(pod(cpus(4)), *objects) == [79, 0]


def test_cells_must_report_all_requested_resources_or_none():
    objects = topology({"a/b": "1"}, name="none"), topology({"cpu": "4"}, name="some"), topology(policy="none")
    assert scores(pod(cpus(1)), *objects) == [100, 0, 100]


def test_the_search_is_bounded_on_huge_nodes():
    assert scores(pod(cpus(32)), topology(*[cpus(1)] * 64), topology(*[cpus(16)] * 64, name="b")) == [0, 82]
