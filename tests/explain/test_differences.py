"""Descriptions of the score differences between two nodes."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from scheduler.explain.differences import Differences
from scheduler.framework.explain.interface import ScoreExplainer, ScorePair
from tests.builders import info, pod, pod_term, state
from tests.explain.whynot.cluster import Cluster
from tests.explain.whynot.descriptions import (
    ZONE,
    score_difference,
    sized,
)


@pytest.mark.parametrize(
    ("plugin", "words"),
    [
        ("NodeAffinity", "matching preferred node affinity has a total weight of 80 against 20"),
        ("InterPodAffinity", "preferred pod affinity has a total weight of 80 against 20"),
        ("SomebodyElses", ""),
    ],
)
def test_describes_the_score_difference_of_a_plugin(plugin: str, words: str) -> None:
    waiting = pod("w").prefers_pods(10, pod_term(ZONE, {"app": "db"}))
    assert score_difference(Cluster([sized("a"), sized("b")]), waiting, plugin, (80, 20)) == words


def test_describes_nothing_for_a_deleted_node() -> None:
    assert score_difference(Cluster([sized("a")]), pod("w"), "NodeAffinity", (1, 2)) == ""


def test_a_plugin_can_add_a_note_to_equal_scores() -> None:
    class Blind(ScoreExplainer):
        def describe_scores(self, pair: ScorePair) -> str:
            return ""

        def score_note(self, pair: ScorePair) -> str:
            return f"no data, so {pair.raw}"

    profile = SimpleNamespace(plugins={"Blind": Blind(), "Silent": object()})
    columns = [SimpleNamespace(plugin=name, raw=(0, 0)) for name in profile.plugins]
    feasible = SimpleNamespace(names=("a", "b"), columns=columns)
    differences = Differences(state([sized("a"), sized("b"), sized("c")]), profile, info(pod("w")))
    assert differences.notes(feasible, "a", "b") == ("Blind: no data, so (0, 0)",)
    assert differences.notes(feasible, "a", "c") == ()
