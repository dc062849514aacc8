"""nodeorder's weights and common presets."""

from typing import Any

import numpy as np
import pytest

from scheduler.volcano.plugins.nodeorder import NodeOrder
from tests.builders import CONTAINER, expression, node, pod, pod_term, state, term
from tests.volcano.nodes.harness import attempt, opened, option, scores_of

HOST = "kubernetes.io/hostname"
NAMES = ["empty", "busy", "database", "tainted"]
PLAIN = pod("new").cpu("1").memory("2Gi")
PICKY = (
    PLAIN.prefers_node(1, term(expression(HOST, "In", "tainted")))
    .prefers_pods(1, pod_term(HOST, {"app": "db"}))
    .spreads(HOST, soft=True, labelSelector={"matchLabels": {"team": "a"}})
)
PARTS = {
    "leastrequested": [75, 25, 50, 75],
    "mostrequested": [25, 75, 50, 25],
    "nodeaffinity": [0, 0, 0, 100],
    "podaffinity": [0, 0, 100, 0],
    "balancedresource": [75, 75, 75, 75],
    "tainttoleration": [100, 100, 100, 0],
    "imagelocality": [0, 0, 0, 10],
    "podtopologyspread": [100, 0, 0, 100],
}
DEFAULTS = dict(zip(PARTS, [1, 0, 2, 2, 1, 3, 1, 2], strict=True))
PRESETS = {
    "no-arguments": ({}, PICKY, "empty"),
    "all-arguments": (DEFAULTS, PICKY, "empty"),
    "spread": ({"leastrequested": 2, "mostrequested": 0, "balancedresource": 1, "tainttoleration": 3}, PLAIN, "empty"),
    "pack": ({"leastrequested": 0, "mostrequested": 2, "balancedresource": 0, "tainttoleration": 3}, PLAIN, "busy"),
    "affinity": ({"podaffinity": 5, "nodeaffinity": 3, "tainttoleration": 2, "leastrequested": 1}, PICKY, "database"),
    "topology": ({"podtopologyspread": 5, "leastrequested": 1, "tainttoleration": 3}, PICKY, "empty"),
}


def nodeorder(weights: dict[str, int]) -> Any:
    nodes = [node(name).capacity(cpu="4", memory="8Gi") for name in NAMES]
    nodes[3] = nodes[3].taint("spot", effect="PreferNoSchedule").image(CONTAINER["image"], size=500 << 20)
    pods = [
        pod("batch").cpu("2").memory("4Gi").label(team="a").on("busy"),
        pod("db").cpu("1").memory("2Gi").label(team="a", app="db").on("database"),
    ]
    arguments = {f"{key}.weight": weight for key, weight in weights.items()}
    return opened(NodeOrder, option("nodeorder", arguments), state(nodes, pods))


@pytest.mark.parametrize("preset", PRESETS)
def test_presets(preset: str) -> None:
    weights, incoming, winner = PRESETS[preset]
    plugin = nodeorder(weights)
    expected = [sum(PARTS[key][row] * weight for key, weight in (DEFAULTS | weights).items()) for row in range(4)]
    assert scores_of(plugin, PICKY) == expected
    assert NAMES[np.argmax(plugin.node_order(*attempt(plugin, incoming)))] == winner


@pytest.mark.parametrize("key", PARTS)
def test_each_weight_scales_its_score_and_zero_disables_the_others(key: str) -> None:
    plugin = nodeorder(dict.fromkeys(PARTS, 0) | {key: 7})
    expected = [7 * score for score in PARTS[key]]
    assert scores_of(plugin, PICKY) == expected
    assert {name: list(part) for name, part in plugin.score_details(*attempt(plugin, PICKY)).items()} == {key: expected}


def test_all_weights_may_be_zero() -> None:
    assert scores_of(nodeorder(dict.fromkeys(PARTS, 0)), PICKY) == [0, 0, 0, 0]
