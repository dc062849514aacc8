"""Helpers that return the plugins' descriptions of rejections and score differences."""

from __future__ import annotations

from typing import Any

from scheduler.explain.differences import Differences
from scheduler.explain.whynot.verifier import Verifier
from scheduler.explain.whynot.words import words_of
from tests.builders import PodBuilder, node, pod
from tests.explain.whynot.cluster import Cluster
from tests.plugins.storage import uses

HOST = "kubernetes.io/hostname"
ZONE = "topology.kubernetes.io/zone"
WEB = {"matchLabels": {"app": "web"}}


def small(name: str) -> Any:
    return node(name).capacity(cpu="2", memory="8Gi", pods="3")


def on(name: str, **labels: str) -> PodBuilder:
    return pod(f"on-{name}").uid(f"on-{name}").on(name).cpu("100m").label(**labels)


def surveyed(waits: Any, nodes: list[Any], pods: list[Any], objects: list[Any]) -> Any:
    cluster = Cluster(nodes, pods, objects)
    return Verifier(cluster.state, cluster.profile, cluster.info(waits)).survey()


def said(waits: Any, *nodes: Any, pods: list[Any] | None = None, objects: list[Any] | None = None) -> dict[str, str]:
    """Return the description of each node's rejection, by node name."""
    survey = surveyed(waits, list(nodes), pods or [], objects or [])
    return {
        survey.state.nodes.name(row): words.one
        for status, rows in survey.rejections.groups()
        for words, some in words_of(survey, status, rows)
        for row in some.tolist()
    }


NEW = pod("new").cpu("1")
WITH_CLAIM = NEW.set("spec.volumes", uses("data"))


def score_difference(cluster: Cluster, waiting: Any, plugin: str, raw: tuple[int, int] = (0, 0)) -> str:
    """Return the description of the score difference between nodes a and b."""
    return Differences(cluster.state, cluster.profile, cluster.info(waiting))(plugin, "a", "b", raw)


def sized(name: str) -> Any:
    return node(name).capacity(cpu="4", memory="8Gi")
