"""What stands behind the points of two nodes, in words."""

from __future__ import annotations

import pytest

from tests.builders import pod, pod_term
from tests.explain.whynot.cluster import Cluster
from tests.explain.whynot.descriptions import (
    ZONE,
    score_difference,
    sized,
)


@pytest.mark.parametrize(
    ("plugin", "words"),
    [
        ("NodeAffinity", "preferred node affinity of weight 80 against 20 is met"),
        ("InterPodAffinity", "affinity to the pods nearby weighs 80 against 20"),
        ("SomebodyElses", ""),
    ],
)
def test_what_the_plugin_gave(plugin: str, words: str) -> None:
    waiting = pod("w").prefers_pods(10, pod_term(ZONE, {"app": "db"}))
    assert score_difference(Cluster([sized("a"), sized("b")]), waiting, plugin, (80, 20)) == words


def test_nothing_is_told_of_nodes_that_are_gone() -> None:
    assert score_difference(Cluster([sized("a")]), pod("w"), "NodeAffinity", (1, 2)) == ""
