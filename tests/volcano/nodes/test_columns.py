"""Idle, future idle and used resources."""

import numpy as np
import pytest

from scheduler.cycle.group.transaction import Workspace
from scheduler.volcano.model.resource import Resource
from scheduler.volcano.nodes.pool import SessionNodes
from tests.builders import info, node, pod, state
from tests.volcano.nodes.harness import pool

NODE = node("a").capacity(cpu="8", memory="1Gi")


def cores(nodes: SessionNodes) -> tuple[int, int, int]:
    """Return the first node's idle, future idle and used cores."""
    probes = [info(pod("probe").cpu(str(count))) for count in range(1, 20)]
    future = sum(nodes.fits_future_idle(probe, 0) for probe in probes)
    assert future == sum(not nodes.insufficient(probe) for probe in probes)
    return sum(nodes.fits_idle(probe, 0) for probe in probes), future, nodes.used("cpu", 0) // 1000


def test_the_amounts_follow_a_transaction() -> None:
    running, leaving = pod("running").cpu("3").on("a"), pod("leaving").cpu("2").on("a").terminating()
    nodes = pool(state([NODE], [running, leaving])).open()
    assert cores(nodes) == (3, 5, 5)
    with Workspace(nodes.state, nodes.profile, [nodes]) as workspace:
        transaction = workspace.begin()
        assert transaction.allocate(nodes.cycle(info(pod("now").cpu("1"), nodes.state)), "a") is None
        assert cores(nodes) == (2, 4, 6)
        for victim in (running, leaving):
            transaction.evict(info(victim), "preempt")
            assert cores(nodes) == (2, 7, 6)
        assert transaction.pipeline(nodes.cycle(info(pod("later").cpu("6"), nodes.state)), "a") is None
        assert cores(nodes) == (2, 1, 6)
        transaction.discard()
        assert cores(nodes) == (3, 5, 5)


@pytest.mark.parametrize(("priority", "free"), [(-1, 8), (0, 5), (1, 5)])
def test_nominated_pods_of_at_least_equal_priority_hold_room(priority: int, free: int) -> None:
    cluster = state([NODE])
    cluster.nominations.add(info(pod("nominated").cpu("3").priority(priority), cluster), "a")
    assert cores(pool(cluster).open()) == (free, free, 0)


def test_nodes_with_idle_room_come_before_those_with_future_room() -> None:
    nodes = pool(state([NODE, node("b")], [pod("old").cpu("8").on("a").terminating()])).open()
    for feasible, expected in (([0, 1], ([1], True)), ([0], ([0], False))):
        rows, now = nodes.candidates(info(pod("new").cpu("1")), np.array(feasible))
        assert (rows.tolist(), now) == expected


def test_freed_pods_add_to_future_idle() -> None:
    old, new = pod("old").cpu("8").on("a"), info(pod("new").cpu("8"))
    nodes = pool(state([NODE], [old])).open()
    assert not nodes.fits_future_idle(new, 0)
    assert nodes.fits_future_idle(new, 0, [info(old)])


def test_a_node_is_reported_under_the_first_resource_that_it_lacks() -> None:
    nodes = pool(state([NODE, node("b").capacity(memory="2Gi", pods="0")], [pod("over").cpu("9").on("a")])).open()
    fit = nodes.fit(nodes.insufficient(info(pod("new").memory("2Gi"))))
    assert fit.message == "0/2 nodes are unavailable: 1 Insufficient cpu, 1 Insufficient pods."


def test_a_releasing_pod_does_not_free_a_resource_that_no_node_offers() -> None:
    gpu = {"example.com/gpu": "1"}
    old, new = pod("old").requests(gpu).on("a"), info(pod("new").requests(gpu))
    assert not pool(state([NODE], [old.terminating()])).open().fits_future_idle(new, 0)
    assert not pool(state([NODE], [old])).open().fits_future_idle(new, 0, [info(old)])


def test_the_total_is_in_volcano_units() -> None:
    nodes = pool(state([NODE, node("b").capacity({"example.com/gpu": "2"}, cpu="1")])).open()
    assert nodes.total() == Resource({"cpu": 9000, "memory": 2**30, "pods": 220, "example.com/gpu": 2000})
