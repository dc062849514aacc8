"""Cordons and condition taints."""

from __future__ import annotations

from scheduler.explain.whynot.verifier import Verifier
from scheduler.framework.explain.node_health import is_healthy, made_healthy
from tests.builders import node
from tests.explain.whynot.cluster import Cluster
from tests.explain.whynot.descriptions import (
    NEW,
)

NOT_READY = "node.kubernetes.io/not-ready"


def test_what_is_healthy_is_told_apart() -> None:
    cluster = Cluster([node("a"), node("b").unschedulable(), node("c").taint(NOT_READY), node("d").taint("gpu")])
    survey = Verifier(cluster.state, cluster.profile, cluster.info(NEW.cpu("99"))).survey()
    assert is_healthy(survey).tolist() == [True, False, False, True]


def test_a_node_made_well_keeps_the_taints_that_somebody_set() -> None:
    made = made_healthy(node("a").unschedulable().taint(NOT_READY).taint("gpu").build())
    assert not made.spec.unschedulable
    assert [taint.key for taint in made.spec.taints] == ["gpu"]
