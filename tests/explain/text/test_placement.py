"""Rendering a placement."""

from __future__ import annotations

import io

from msgspec.structs import replace

from scheduler.explain.text.grid import show
from scheduler.explain.text.placement import comparisons, placement, sentence
from scheduler.explain.views import Feasible, ScoreColumn
from tests.fakes.decisions import DECISION


def text(parts):
    out = io.StringIO()
    show(out, parts)
    return out.getvalue()


def line(decision):
    return sentence(decision, comparisons(decision))


def shown(decision, *asked):
    return text(placement(decision, comparisons(decision, asked), asked=asked))


def scored(*totals, names="abcd", ties=(), node="a", **changes):
    points = tuple(totals)
    column = ScoreColumn(plugin="Fit", weight=1, raw=points, normalized=points, weighted=points)
    feasible = Feasible(names=tuple(names[: len(totals)]), totals=points, columns=(column,))
    summary = replace(DECISION.summary, node=node, nodes=5, feasible=len(totals))
    return replace(DECISION, summary=summary, feasible=feasible, ties=ties, rejected=(), **changes)


class TestSentence:
    def test_breaks_down_the_lead_by_plugin_largest_first(self):
        assert line(DECISION) == (
            "shop/web-1 is on a: 187 points, 57 more than b, the next best (2 of 3 nodes fit): "
            "ImageLocality +30, TaintToleration +30, NodeResourcesFit -3"
        )

    def test_describes_a_tie(self):
        assert "9 points, as many as b, chosen at random (2 of 5" in line(scored(9, 9, ties=("a", "b")))
        tied = ("a", "b", "c", "d", "e", "f")
        assert "as many as b, c, d and 2 more" in line(scored(9, 9, 9, 9, 9, 9, names="abcdef", ties=tied))
        assert "as many as b and c, chosen at random" in line(scored(9, 9, 9, ties=("a", "b", "c")))

    def test_omits_points_for_the_only_feasible_node(self):
        only = replace(scored(0), feasible=Feasible(names=("a",)))
        assert line(only) == "shop/web-1 is on a: the only node that fits (1 of 5 nodes fit)"

    def test_counts_nodes_that_were_not_evaluated(self):
        assert "(2 of 5 nodes fit, 3 not evaluated)" in line(scored(9, 8, not_evaluated=3))

    def test_a_nominated_node_may_score_below_the_best(self):
        kept = scored(9, 5, node="b", nominated_path=True)
        assert line(kept).startswith("shop/web-1 is on b, its nominated node: 5 points, 4 less than a")

    def test_says_would_go_to_for_an_evaluation(self):
        evaluated = scored(9, 8)
        evaluated = replace(evaluated, summary=replace(evaluated.summary, id=0))
        assert line(evaluated).startswith("shop/web-1 would go to a: 9 points, 1 more than b")
        assert line(scored(9, 8, node="")).startswith("shop/web-1 would go to a: 9 points, 1 more than b")
        assert "would go to a: 9 points, as many as b (" in line(scored(9, 9, node="", ties=("a", "b")))


def test_the_table_has_the_points_of_each_plugin_and_their_difference():
    assert shown(DECISION).splitlines()[1:] == [
        "PLUGIN             WEIGHT     a     b   a-b",
        "ImageLocality          x1    30     0   +30",
        "NodeResourcesFit       x1    57    60    -3",
        "TaintToleration        x2   100    70   +30",
        "total                       187   130   +57",
    ]


def test_the_points_of_the_plugins_add_up_to_the_lead():
    (standing,) = comparisons(DECISION)
    assert sum(part.points for part in standing.parts) == standing.lead == 57


def test_replaces_long_node_names_with_letters():
    names = ("ip-10-0-1-2.eu-west-1.internal", "ip-10-0-1-3.eu-west-1.internal")
    long = scored(9, 8, names=names, node=names[0])
    lines = shown(long).splitlines()
    assert lines[1:3] == [f"A = {names[0]}", f"B = {names[1]}"]
    assert lines[3].split() == ["PLUGIN", "WEIGHT", "A", "B", "A-B"]
    assert max(map(len, lines[1:])) <= 80


def test_compares_a_requested_node_or_explains_its_absence():
    decision = replace(scored(9, 8, 7), rejected=DECISION.rejected)
    lines = shown(decision, "c", "b", "x").splitlines()
    assert lines[1].split() == ["PLUGIN", "WEIGHT", "a", "b", "a-b", "c", "a-c"]
    assert "a won by 2 points over c: +2 Fit (c is number 3 of 3)" in lines
    assert "x is not among the nodes that this decision knows: there was no such node" in lines
    refused = shown(DECISION, "c")
    assert "c was rejected by NodeName: no" in refused


def test_lists_plugins_that_scored_zero_below_the_table():
    silent = ScoreColumn(plugin="ImageLocality", weight=1, raw=(0, 0), normalized=(0, 0), weighted=(0, 0))
    feasible = scored(9, 8).feasible
    decision = replace(scored(9, 8), feasible=replace(feasible, columns=(*feasible.columns, silent)))
    assert "0 for all of these: ImageLocality" in shown(decision)


def test_shows_the_cause_of_each_difference_if_known():
    (standing,) = comparisons(DECISION)
    parts = tuple(replace(part, words=f"since {part.plugin}") for part in standing.parts)
    table = text(placement(DECISION, [replace(standing, parts=parts)])).splitlines()
    assert table[1].split() == ["PLUGIN", "WEIGHT", "a", "b", "a-b", "CAUSE"]
    assert table[2].endswith("+30   since ImageLocality")
    assert table[5].split() == ["total", "187", "130", "+57"]
