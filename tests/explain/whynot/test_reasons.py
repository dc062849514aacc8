"""Grouping rejected nodes by reason, and the summary sentence."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import pytest

from scheduler.explain.whynot.reasons import groups_of, sentence, views
from scheduler.explain.whynot.verifier import Verifier
from tests.builders import node, pod
from tests.explain.whynot.cluster import Cluster

if TYPE_CHECKING:
    from scheduler.explain.whynot.reasons import Group
    from scheduler.framework.explain.survey import Survey


def asked(nodes: list[Any], waits: Any, pods: list[Any] | None = None) -> tuple[Survey, list[Group]]:
    cluster = Cluster(nodes, pods or [])
    survey = Verifier(cluster.state, cluster.profile, cluster.info(waits)).survey()
    return survey, groups_of(survey)


def told(nodes: list[Any], waits: Any, pods: list[Any] | None = None) -> str:
    survey, groups = asked(nodes, waits, pods)
    return sentence(survey, groups, "it")


def small(name: str) -> Any:
    return node(name).capacity(cpu="1", memory="8Gi")


def full(name: str) -> Any:
    return pod(f"on-{name}").on(name).cpu("1").memory("1Gi")


BIG = pod("new").cpu("900m")


class TestGroups:
    def test_puts_each_node_in_one_group_largest_first(self) -> None:
        nodes = [small("a"), small("b"), small("c").taint("gpu"), small("d").taint("gpu"), small("e").taint("gpu")]
        _, groups = asked(nodes, BIG, [full("a"), full("b")])
        assert [group.phrase for group in groups] == [
            "3 are tainted gpu:NoSchedule",
            "2 lack CPU",
        ]

    def test_sorts_the_nodes_of_a_group_by_name(self) -> None:
        survey, groups = asked([small("b"), small("c"), small("a")], BIG, [full("a"), full("b"), full("c")])
        assert [survey.state.nodes.name(row) for row in groups[0].rows] == ["a", "b", "c"]

    def test_groups_a_node_under_its_first_rejecting_plugin(self) -> None:
        _, groups = asked([small("a").taint("gpu")], BIG, [full("a")])
        assert [group.status.plugin for group in groups] == ["TaintToleration"]

    def test_the_order_of_equal_groups_is_independent_of_node_order(self) -> None:
        nodes = [small("a").taint("gpu"), small("b")]
        ways = [asked(order, BIG, [full("b")])[1] for order in (nodes, nodes[::-1])]
        first, second = ([group.phrase for group in groups] for groups in ways)
        assert first == second

    def test_a_pre_filter_rejection_puts_all_nodes_in_one_group(self) -> None:
        claims = pod("new").volume("v", persistentVolumeClaim={"claimName": "missing"})
        _, (group,) = asked([small("a"), small("b")], claims)
        assert (len(group.rows), group.left_out) == (2, False)

    def test_nodes_excluded_by_pre_filter_form_their_own_group(self) -> None:
        named = (
            pod("new")
            .cpu("2")
            .requires_node({"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["a"]}]})
        )
        survey, groups = asked([small("a"), small("b"), small("c")], named)
        assert [(group.phrase, group.left_out) for group in groups] == [
            ("2 are not the node a, which the pod names", True),
            ("1 is too small for the pod's CPU", False),
        ]
        assert [view.left_out for view in views(survey, groups)] == [True, False]


class TestViews:
    def test_views_have_the_plugin_code_reasons_and_description(self) -> None:
        (view,) = views(*asked([small("a"), small("b")], BIG, [full("a"), full("b")]))
        assert (view.plugin, view.code, view.reasons) == (
            "NodeResourcesFit",
            "Unschedulable",
            ("Insufficient cpu",),
        )
        assert (view.nodes, view.words) == (("a", "b"), "lack CPU")

    def test_describes_a_single_node_in_the_singular(self) -> None:
        (view,) = views(*asked([small("a")], BIG, [full("a")]))
        assert view.words == "lacks CPU"


class TestSentence:
    @pytest.mark.parametrize(
        ("nodes", "said"),
        [
            ([], "it fits nowhere: there is no node"),
            (["a"], "it does not fit on the only node: a lacks CPU"),
            (["a", "b"], "it fits on none of 2 nodes: both lack CPU"),
            (["a", "b", "c"], "it fits on none of 3 nodes: all lack CPU"),
        ],
    )
    def test_describes_a_single_reason(self, nodes: list[str], said: str) -> None:
        assert told([small(name) for name in nodes], BIG, [full(name) for name in nodes]) == said

    def test_lists_several_reasons_with_their_counts(self) -> None:
        nodes = [small("a"), small("b"), small("c").taint("gpu")]
        assert told(nodes, BIG, [full("a"), full("b")]) == (
            "it fits on none of 3 nodes: 2 lack CPU, 1 is tainted gpu:NoSchedule"
        )

    def test_summarizes_the_rarest_of_many_reasons(self) -> None:
        nodes = [small(f"n{number}").taint(f"t{number}") for number in range(8)]
        said = told(nodes, BIG)
        assert said.count("is tainted") == 5
        assert said.endswith(", 3 have 3 other reasons")

    def test_summarizes_a_single_extra_reason_in_the_singular(self) -> None:
        nodes = [small(f"n{number}").taint(f"t{number}") for number in range(6)]
        assert told(nodes, BIG).endswith(", 1 has 1 other reason")

    def test_quotes_the_message_of_a_pre_filter_rejection(self) -> None:
        said = told([small("a")], pod("new").volume("v", persistentVolumeClaim={"claimName": "missing"}))
        assert said == 'it can\'t be placed on any node: persistentvolumeclaim "missing" not found'
