"""Comparing the chosen node with other nodes."""

from __future__ import annotations

import pytest

from scheduler.explain.comparison import Comparison, compare, contrast, ranked
from scheduler.explain.record import DecisionRecord, NodeScore
from scheduler.explain.views import Decision, Feasible, PluginDifference, Rejected, ScoreColumn, Summary


def record(**nodes: dict[str, int]) -> DecisionRecord:
    """Return a decision record with these per-plugin scores for each node."""
    return DecisionRecord(feasible={name: NodeScore(sum(parts.values()), parts) for name, parts in nodes.items()})


def test_nodes_are_ranked_by_total_then_by_name() -> None:
    assert ranked(record(c={"X": 1}, b={"X": 2}, a={"X": 1})) == ["b", "a", "c"]


def test_the_chosen_node_is_first_among_equals() -> None:
    assert ranked(record(a={"X": 2}, b={"X": 2}, c={"X": 1}), chosen="b") == ["b", "a", "c"]


def test_parts_list_the_differing_plugins_largest_first() -> None:
    found = compare(record(a={"X": 300, "Y": 10, "Z": 5, "Q": 7}, b={"X": 0, "Y": 40, "Z": 5, "Q": 8}))
    assert found == Comparison("a", "b", 269, (("X", 300), ("Y", -30), ("Q", -1)))


@pytest.mark.parametrize("nodes", [{}, {"a": {"X": 1}}])
def test_there_is_nothing_to_compare_with_fewer_than_two_nodes(nodes: dict[str, dict[str, int]]) -> None:
    assert compare(record(**nodes)) is None


@pytest.mark.parametrize(
    ("comparison", "text"),
    [
        (Comparison("a", "b", 176, (("X", 200), ("Y", -24))), "a leads b by 176 points: X +200, Y -24"),
        (Comparison("a", "b", 1, (("X", 1),)), "a leads b by 1 point: X +1"),
        (Comparison("a", "b", 0, ()), "a and b tie, so one of the best was chosen at random"),
        (
            Comparison("a", "b", 0, (("X", 3), ("Y", -3))),
            "a and b tie, so one of the best was chosen at random: X +3, Y -3",
        ),
    ],
)
def test_formats_a_comparison_as_a_sentence(comparison: Comparison, text: str) -> None:
    assert str(comparison) == text


def decision(node: str = "n3", ties: tuple[str, ...] = ("n3",), **weighted: tuple[int, ...]) -> Decision:
    """Return a decision with these weighted scores for n3, n7 and n1. n9 and n8 are infeasible."""
    columns = tuple(
        ScoreColumn(plugin=plugin, weight=1, raw=points, normalized=points, weighted=points)
        for plugin, points in weighted.items()
    )
    totals = tuple(sum(points) for points in zip(*weighted.values(), strict=True))
    return Decision(
        summary=Summary(id=1, time="", pod="default/p", result="Scheduled", node=node),
        feasible=Feasible(names=("n3", "n7", "n1"), totals=totals, columns=columns),
        ties=ties,
        rejected=(
            Rejected(plugin="NodeResourcesFit", code="Unschedulable", reasons=("Insufficient cpu",), nodes=("n9",)),
            Rejected(plugin="NodeAffinity", code="U", reasons=("node(s) out",), nodes=("n8",), left_out=True),
        ),
    )


class TestContrast:
    scored = decision(PodTopologySpread=(30, 10, 0), ImageLocality=(2, 10, 1), Same=(5, 5, 5))

    def test_compares_the_winner_with_the_runner_up(self) -> None:
        found = contrast(self.scored)
        assert found is not None
        assert found.sentence == "n3 won by 12 points over n7: +20 PodTopologySpread, -8 ImageLocality"
        assert (found.node, found.other, found.lead) == ("n3", "n7", 12)

    def test_describes_the_cause_of_each_difference(self) -> None:
        found = contrast(self.scored, "n1", tell=lambda plugin, node, other, raw: f"{plugin} {node} {other} {raw}")
        assert found is not None
        assert found.parts == (
            PluginDifference(
                plugin="PodTopologySpread", points=30, raw=(30, 0), words="PodTopologySpread n3 n1 (30, 0)"
            ),
            PluginDifference(plugin="ImageLocality", points=1, raw=(2, 1), words="ImageLocality n3 n1 (2, 1)"),
        )

    def test_describes_a_tie(self) -> None:
        found = contrast(decision(ties=("n3", "n7"), X=(5, 5, 1)))
        assert found is not None
        assert found.sentence == "n3 and n7 tie, so the choice was random"

    def test_describes_a_node_that_scored_lower(self) -> None:
        found = contrast(self.scored, "n3", node="n7")
        assert found is not None
        assert found.sentence == ("n7 is behind by 12 points against n3: -20 PodTopologySpread, +8 ImageLocality")

    def test_describes_a_rejected_node(self) -> None:
        found = contrast(self.scored, "n9")
        assert found is not None
        assert found.sentence == "n9 was rejected by NodeResourcesFit: Insufficient cpu"
        assert found.rejected == self.scored.rejected[0]

    def test_describes_a_node_excluded_by_pre_filter(self) -> None:
        found = contrast(self.scored, "n8")
        assert found is not None
        assert found.sentence == "n8 was not evaluated, as NodeAffinity left it out: node(s) out"

    def test_describes_the_only_feasible_node(self) -> None:
        only = Decision(
            summary=Summary(id=1, time="", pod="default/p", result="Scheduled", node="a"),
            feasible=Feasible(names=("a",)),
        )
        found = contrast(only)
        assert found is not None
        assert found.sentence == "a was the only node that fits"

    def test_returns_none_if_there_is_nothing_to_compare(self) -> None:
        assert contrast(self.scored, "unheard-of") is None
        assert contrast(Decision(summary=Summary(id=1, time="", pod="default/p", result="Unschedulable"))) is None
