"""binpack's utilization score."""

from typing import Any

import pytest

from scheduler.volcano.plugins.binpack import Binpack
from tests.builders import info, node, pod, state
from tests.volcano.nodes.harness import opened, option, scores_of

GPU = "nvidia.com/gpu"
NODES = [node("a").capacity({GPU: "1"}, cpu="4", memory="8Gi"), node("b").capacity(cpu="8", memory="8Gi")]
NEW = pod("new").requests({GPU: "1"}, cpu="1", memory="2Gi")


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        ({}, [37.5, 18.75]),
        ({"binpack.weight": 2}, [75, 37.5]),
        ({"binpack.weight": 0}, None),
        ({"binpack.memory": 0}, [50, 12.5]),
        ({"binpack.cpu": 0, "binpack.memory": 0}, None),
        ({"binpack.cpu": 3}, [43.75, 15.625]),
        ({"binpack.resources": f"example.com/unused, {GPU}", f"binpack.resources.{GPU}": 2}, [68.75, 9.375]),
    ],
)
def test_weights(arguments: dict[str, Any], expected: list[float] | None) -> None:
    cluster = state(NODES, [pod("old").cpu("1").on("a")])
    assert scores_of(opened(Binpack, option("binpack", arguments), cluster), NEW) == expected


def test_scores_follow_placements_and_are_zero_where_the_pod_overflows() -> None:
    cluster = state(NODES)
    plugin = opened(Binpack, option("binpack"), cluster)
    for expected in (50, 100, 0):
        incoming = pod(f"p{expected}").cpu("2")
        assert scores_of(plugin, incoming) == [expected, 25]
        cluster.set_pod(info(incoming.on("a"), cluster))
    assert scores_of(plugin, pod("other").cpu("4")) == [0, 50]
