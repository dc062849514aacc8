"""The plugin's explanations."""

from __future__ import annotations

from tests.builders import pod
from tests.explain.whynot.cluster import Cluster
from tests.explain.whynot.descriptions import (
    NEW,
    WEB,
    ZONE,
    on,
    said,
    score_difference,
    sized,
    small,
)


def test_spread_by_what_breaks_it_or_is_missing() -> None:
    waits = NEW.label(app="web").spreads(ZONE, 1, labelSelector=WEB)
    nodes = small("a").zone("z1"), small("b").zone("z2").unschedulable(), small("c")
    assert said(waits, *nodes, pods=[on("a", app="web")]) == {
        "a": "would break the zone spread",
        "b": "is cordoned",
        "c": f"lacks the label {ZONE}",
    }


def test_spread() -> None:
    there = [pod(f"p{i}").label(app="web").on("b") for i in range(3)]
    cluster = Cluster([sized("a").zone("z"), sized("b").zone("y")], there)
    waiting = pod("w").label(app="web").spreads(ZONE, soft=True, labelSelector={"matchLabels": {"app": "web"}})
    assert score_difference(cluster, waiting, "PodTopologySpread") == "0 against 3 pods with app=web in its zone"
