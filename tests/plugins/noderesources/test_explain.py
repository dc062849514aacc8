"""The plugin's explanations."""

from __future__ import annotations

from typing import Any

import pytest

from tests.builders import pod
from tests.explain.whynot.cluster import Cluster
from tests.explain.whynot.descriptions import (
    NEW,
    on,
    said,
    score_difference,
    sized,
    small,
)


class TestResources:
    @pytest.mark.parametrize(
        ("waits", "pods", "words"),
        [
            (NEW.cpu("2"), [on("a")], "lacks CPU"),
            (NEW.cpu("2").memory("8Gi"), [on("a").memory("1Gi")], "lacks CPU and memory"),
            (NEW.cpu("3"), [], "is too small for the pod's CPU"),
            (NEW.requests({"example.com/gpu": "1"}), [], "has no example.com/gpu"),
        ],
    )
    def test_what_is_missing_and_whether_it_could_ever_be_there(self, waits: Any, pods: list[Any], words: str) -> None:
        assert said(waits, small("a"), pods=pods) == {"a": words}

    def test_a_node_that_takes_no_more_pods(self) -> None:
        full = [on("a").set("metadata.name", f"p{number}").uid(f"p{number}") for number in range(3)]
        assert said(NEW, small("a"), pods=full) == {"a": "takes no more pods"}
        assert said(NEW.cpu("2"), small("a"), pods=full) == {"a": "takes no more pods and lacks CPU"}

    def test_a_resource_keeps_its_name_whatever_is_in_it(self) -> None:
        resource = {"example.com/slack": "1"}
        full = [on("a").set("metadata.name", f"p{number}").uid(f"p{number}") for number in range(3)]
        full[0] = full[0].requests(resource)
        nodes = small("a").capacity(cpu="2", memory="8Gi", pods="3", **resource)
        assert said(NEW.requests(resource), nodes, pods=full) == {"a": "takes no more pods and lacks example.com/slack"}


def test_requests() -> None:
    cluster = Cluster([sized("a"), sized("b")], [pod("p").cpu("2").memory("2Gi").on("b")])
    waiting = pod("w").cpu("1").memory("1Gi")
    assert (
        score_difference(cluster, waiting, "NodeResourcesFit")
        == "25% against 75% of CPU and 12% against 38% of memory requested"
    )
    assert score_difference(cluster, waiting, "NodeResourcesBalancedAllocation") == (
        "requested CPU and memory differ by 13 against 37 percentage points"
    )


def test_a_pod_that_is_there_by_now_counts_once() -> None:
    placed = pod("w").cpu("1").memory("1Gi").on("a")
    cluster = Cluster([sized("a"), sized("b")], [placed])
    assert (
        score_difference(cluster, placed, "NodeResourcesFit")
        == "25% against 25% of CPU and 12% against 12% of memory requested"
    )
