"""Explainers of out-of-tree plugins: their suggestions are verified and their failures isolated."""

from __future__ import annotations

import subprocess
import sys

import msgspec
import pytest
from msgspec.structs import replace

from scheduler.explain.whynot import explain
from scheduler.framework.runtime.boundary import guard
from scheduler.sdk import (
    FilterExplainer,
    NodeFilterPlugin,
    NodeVariant,
    ScoreExplainer,
    Suggestion,
    Words,
    unresolvable,
)
from tests.explain.whynot.cluster import Cluster
from tests.explain.whynot.descriptions import (
    NEW,
    score_difference,
    small,
)
from tests.explain.whynot.drawn import everything
from tests.plugins.storage import storage_class


class Licence(NodeFilterPlugin, FilterExplainer, ScoreExplainer):
    """Rejects a node unless the node is labelled, the pod is annotated, or an object grants a licence."""

    name = "Licence"

    def filter_node(self, cycle, node):
        granted = cycle.state.objects.get("StorageClass", "", "licence")
        licensed = granted or "licence" in node.labels or "licence" in cycle.shape.pod.metadata.annotations
        return None if licensed else unresolvable("no licence")

    def describe_scores(self, pair):
        return f"{100 // pair.raw[0]} seats"


def cluster_with(*nodes, **members):
    cluster, plugin = Cluster(nodes), guard("Licence", Licence())
    cluster.state.shapes.per_pod = True  # as the assembly does for out-of-tree plugins
    vars(plugin).update(members)
    cluster.profile.filter.append(plugin)
    cluster.profile.plugins["Licence"] = plugin
    return cluster


def with_licence(field):
    return lambda item: replace(item, metadata=replace(item.metadata, **{field: {"licence": "yes"}}))


def fail(*_):
    raise RuntimeError("broken")


USELESS = Suggestion(kind="licence", what=lambda _: "a licence")
GRANT = replace(USELESS, objects=(("StorageClass", storage_class("licence")),))


def suggesting(**fields):
    return {"suggest": lambda _: [replace(GRANT, **fields)]}


@pytest.mark.parametrize(
    "suggestion",
    [GRANT, replace(USELESS, pod=with_licence("annotations")), replace(USELESS, nodes={"a": with_licence("labels")})],
    ids=["object", "pod", "node"],
)
def test_a_suggestion_is_verified_and_undone(suggestion):
    cluster = cluster_with(small("a"), suggest=lambda _: [suggestion])
    before = everything(cluster)
    assert [one.sentence for one in cluster.why_not(NEW).helps] == ["a licence opens a"]
    assert everything(cluster) == before


def test_a_suggestion_that_does_not_work_is_not_listed():
    assert not cluster_with(small("a"), suggest=lambda _: [USELESS]).why_not(NEW).helps


def test_a_suggestion_is_paired_with_one_of_an_in_tree_plugin():
    result = cluster_with(small("a").unschedulable(), **suggesting()).why_not(NEW)
    assert [one.kind for one in result.helps] == ["uncordon+licence"]


def test_descriptions_facts_and_node_variants_are_reported():
    result = cluster_with(
        small("a"),
        small("b"),
        describe_rejection=lambda _survey, _status, rows: [(Words("is unlicensed", "are unlicensed"), rows[:1])],
        facts=lambda *_: ["the licence expired"],
        node_variants=lambda *_: [NodeVariant(labels={"licence": "yes"})],
    ).why_not(NEW)
    assert {group.nodes: group.words for group in result.rejected} == {
        ("a",): "is unlicensed",
        ("b",): "is rejected by Licence: no licence",
    }
    assert result.facts == ("the licence expired",)
    assert [one.sentence for one in result.helps] == ["one more node like a but labelled licence=yes"]


@pytest.mark.parametrize(
    "members",
    [
        *(
            {method: broken}
            for method in ("describe_rejection", "facts", "suggest", "node_variants")
            for broken in (fail, lambda *_: None, lambda *_: [7])
        ),
        *(suggesting(**{callback: fail}) for callback in ("what", "effect", "pod", "merge")),
        suggesting(nodes={"a": fail}),
        suggesting(nodes={"a": lambda _: None}),
        suggesting(objects=(*GRANT.objects, ("StorageClass", {}))),
        suggesting(cost="low"),
        suggesting(details={"seats": 5}),
        {"explainer_path": "missing_module:Explainer"},
    ],
)
def test_a_failing_explainer_is_named_and_the_rest_is_reported(members):
    cluster = cluster_with(small("a"), small("b").label(licence="yes").unschedulable(), **members)
    before = everything(cluster)
    result = explain(cluster.state, cluster.profile, cluster.info(NEW))
    (note,) = (note for note in result.not_tried if "explainer" in note)
    assert note.startswith("the explainer of Licence failed: ")
    assert [one.sentence for one in result.helps] == ["uncordoning b"]
    assert msgspec.json.decode(msgspec.json.encode(result), type=type(result)) == result
    assert everything(cluster) == before


def test_a_score_explainer_is_used_and_named_if_it_fails():
    cluster = cluster_with(small("a"), small("b"))
    assert score_difference(cluster, NEW, "Licence", (50, 1)) == "2 seats"
    assert score_difference(cluster, NEW, "Licence", (0, 1)).startswith("the explainer of Licence failed: ZeroDivision")


def test_an_explainer_is_imported_on_first_use():
    code = """
import sys, scheduler.explain.evaluate
from scheduler.framework.explain.explainers import explainer_of
from scheduler.plugins.node_ports import NodePorts
print("scheduler.plugins.node_ports.explain" in sys.modules)
explainer_of(NodePorts)
print("scheduler.plugins.node_ports.explain" in sys.modules)
"""
    assert subprocess.check_output([sys.executable, "-c", code], text=True).split() == ["False", "True"]
