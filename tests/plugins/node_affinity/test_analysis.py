"""Selectors that match no node, and the labels that may be advised."""

from __future__ import annotations

import pytest

from scheduler.explain.text.grid import Styled
from scheduler.explain.text.whynot import parts
from tests.builders import expression, node, pod, term
from tests.explain.whynot.cluster import Cluster

BILLING = "karpenter.sh/capacity-type"
CLUSTER = [node("a").label({BILLING: "on-demand", "gen": "3"}), *(node(name).label({BILLING: "spot"}) for name in "bc")]
VALUES = "its values are spot (2 nodes) and on-demand (1 node)"


@pytest.mark.parametrize(
    ("waiting", "kind"),
    [
        (pod("p").node_selector({BILLING: "ondemand"}), "changeNodeSelector"),
        (pod("p").requires_node(term(expression(BILLING, "In", "ondemand"))), "changeNodeAffinity"),
    ],
)
def test_a_typo_is_shown_first_and_corrected_in_the_pod(waiting, kind) -> None:
    answer = Cluster(CLUSTER).why_not(waiting)
    assert parts(answer)[1] == Styled(f"No node has the label {BILLING}=ondemand; {VALUES}.")
    assert (answer.helps[0].kind, answer.helps[0].change["value"], answer.helps[0].nodes) == (kind, "on-demand", ("a",))
    assert not {"labelNode", "addNode"} & {one.kind for one in answer.helps}


def test_a_misspelt_key_shows_the_similar_one() -> None:
    answer = Cluster(CLUSTER).why_not(pod("p").node_selector({"karpenter.sh/capacitytype": "spot"}))
    assert answer.unmatched == (
        f"No node has a label karpenter.sh/capacitytype; the label {BILLING} has spot (2 nodes) and on-demand (1 node)",
    )
    assert answer.helps[0].change["newKey"] == BILLING


def test_a_comparison_that_no_value_meets_is_shown() -> None:
    answer = Cluster(CLUSTER).why_not(pod("p").requires_node(term(expression("gen", "Gt", "4"))))
    assert answer.unmatched == ("No node has the label gen > 4; its values are 3 (1 node)",)


def test_requirements_that_some_node_meets_are_not_listed() -> None:
    assert Cluster(CLUSTER).why_not(pod("p").node_selector({BILLING: "spot", "gen": "3"})).unmatched == ()


@pytest.mark.parametrize(
    ("key", "present", "command"),
    [
        (BILLING, True, None),
        (BILLING, False, None),
        ("nvidia.com/gpu.product", False, None),
        ("agentpool", True, None),
        ("example.com/rack", True, None),
        ("example.com/rack", False, "kubectl label node a example.com/rack=wanted"),
        ("team", True, "kubectl label node a team=wanted --overwrite"),
    ],
)
def test_no_label_of_a_controller_is_set(key: str, present: bool, command: str | None) -> None:
    answer = Cluster([node("a").label({key: "x"} if present else {})]).why_not(pod("p").node_selector({key: "wanted"}))
    assert next((one.commands[0] for one in answer.helps if one.kind == "labelNode"), None) == command
