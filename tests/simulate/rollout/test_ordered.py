"""Pods of an OrderedReady StatefulSet wait for their predecessors."""

import asyncio

import pytest

from scheduler.simulate.world import World
from tests.builders import node, pod
from tests.simulate.simulating import simulation


@pytest.mark.parametrize(
    ("cpu", "nodes", "findings"),
    [
        ("50", ["n"] * 50, []),
        ("1", ["n", None], ["StatefulSet default/db: 48 pods are not created until db-1 runs (OrderedReady)"]),
    ],
)
def test_pods_start_in_order(cpu: str, nodes: list[str | None], findings: list[str]) -> None:
    world = World([node("n").capacity(cpu=cpu).build(), *(pod(f"db-{i}").cpu("1").build() for i in range(50))])
    world.waits_for = {("default", f"db-{i + 1}"): ("default", f"db-{i}") for i in range(49)}
    made = simulation(*world.objects(), world=world)
    assert [decision.node for decision in asyncio.run(made.run())] == nodes
    assert [*map(str, made.findings)] == findings
