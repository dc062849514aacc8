"""The members of HyperNodes, and broken trees."""

import pytest

from scheduler.volcano.topology.source import HyperNodeSource
from scheduler.volcano.topology.tree import NO_DOMAIN, ROOT
from tests.volcano.topology.harness import Racks, exactly


def nodes_by_name(tree):
    return {name: " ".join(sorted(tree.node_names(domain))) for domain, name in enumerate(tree.names)}


def selecting(**selector):
    return [{"type": "Node", "selector": selector}]


@pytest.mark.parametrize(
    ("selected", "expected"),
    [
        (exactly("Node", "a0", "gone"), "a0"),
        (selecting(regexMatch={"pattern": "1"}), "a1 b1"),
        (selecting(labelMatch={"matchExpressions": [{"key": "rack", "operator": "NotIn", "values": ["a"]}]}), "b0 b1"),
        (selecting(labelMatch={}), ""),
        (exactly("Node", "b0") + exactly("HyperNode", "a"), "a0 a1 b0"),
    ],
)
def test_selectors(selected, expected):
    racks = Racks(a=(1, 1), b=(1, 1), c=(1,), spine=False)
    racks.state.remove_node("c0")
    racks.hyper_node("x", 2, selected)
    tree = racks.tree()
    assert (nodes_by_name(tree)["x"], tree.faults, tree.sizes[ROOT], tree.tiers[ROOT]) == (expected, [], 4, 3)


def test_the_lowest_domain_around_nodes():
    racks = Racks(a=(1, 1), b=(1,))
    racks.node("z0", 1)
    tree = racks.tree()
    found = [tree.around(names.split()) for names in ("a0 a1", "a0 gone", "a0 b0", "a0 z0")]
    assert [tree.names[domain] for domain in found] == ["a", "a", "spine", ""]
    assert tree.around(["gone"]) == NO_DOMAIN


@pytest.mark.parametrize(
    ("name", "selected", "fault", "spine"),
    [
        ("x", exactly("HyperNode", "a"), "a has several parents: spine and x", "b0"),
        ("a", exactly("HyperNode", "spine") + exactly("Node", "a0"), "there is a cycle through a and spine", "b0"),
        ("x", exactly("HyperNode", "x"), "there is a cycle through x", "a0 b0"),
        ("x", exactly("HyperNode", "gone"), "x: its member gone does not exist", "a0 b0"),
        ("a", selecting(regexMatch={"pattern": "("}), 'a: its pattern "(" cannot be used', "b0"),
        ("a", selecting(labelMatch={"matchLabels": {"a b": ""}}), "a: its labelMatch is invalid", "b0"),
        ("x", [{"type": "HyperNode", "selector": {"regexMatch": {"pattern": "a"}}}], "x: only exactMatch", "a0 b0"),
    ],
)
def test_a_fault_is_named_and_leaves_the_rest(name, selected, fault, spine, caplog):
    racks = Racks(a=(1,), b=(1,))
    racks.hyper_node(name, 1, selected)
    source = HyperNodeSource(racks.state)
    tree = source.tree()
    assert [text[: len(fault)] for text in tree.faults] == [fault]
    assert (nodes_by_name(tree)["b"], nodes_by_name(tree)["spine"]) == ("b0", spine)
    racks.node("b1", 1)
    source.tree()
    assert caplog.text.count("The HyperNode tree is broken") == 1


def test_the_tree_follows_nodes_labels_and_specs():
    racks = Racks(a=(1,), b=(1,), spine=False)
    racks.hyper_node("x", 1, selecting(regexMatch={"pattern": "^a"}))
    source = HyperNodeSource(racks.state)
    first = source.tree()
    racks.node("a0", 5)
    racks.hyper_node("x", 1, selecting(regexMatch={"pattern": "^a"}))
    assert source.tree() is first
    racks.node("a1", 1, rack="b")
    assert nodes_by_name(source.tree()) == {"": "a0 a1 b0", "a": "a0", "b": "a1 b0", "x": "a0 a1"}
    racks.state.remove_node("a0")
    racks.node("c0", 1)
    racks.node("b0", 1, rack="a")
    assert nodes_by_name(source.tree()) == {"": "a1 b0 c0", "a": "b0", "b": "a1", "x": "a1"}
