"""The plugin's explanations."""

from __future__ import annotations

from scheduler.explain.whynot.words import words_of
from tests.builders import pod
from tests.explain.whynot.cluster import Cluster
from tests.explain.whynot.descriptions import (
    NEW,
    said,
    score_difference,
    sized,
    small,
    surveyed,
)


class TestTaints:
    def test_each_by_the_first_that_is_not_tolerated(self) -> None:
        nodes = small("a").taint("gpu"), small("b").taint("team", "x", "NoExecute"), small("c").taint("gpu").taint("x")
        assert said(NEW.tolerates("x", operator="Exists"), *nodes) == {
            "a": "is tainted gpu:NoSchedule",
            "b": "is tainted team=x:NoExecute",
            "c": "is tainted gpu:NoSchedule",
        }

    def test_nodes_with_different_taints_of_which_the_same_decides_are_said_together(self) -> None:
        survey = surveyed(NEW, [small("a").taint("gpu"), small("b").taint("gpu").taint("y")], [], [])
        ((status, rows),) = survey.rejections.groups()
        ((words, some),) = words_of(survey, status, rows)
        assert (words.many, len(some)) == ("are tainted gpu:NoSchedule", 2)


def test_taints() -> None:
    cluster = Cluster([sized("a"), sized("b").taint("x", effect="PreferNoSchedule")])
    assert score_difference(cluster, pod("w"), "TaintToleration") == "0 against 1 untolerated PreferNoSchedule taint"
