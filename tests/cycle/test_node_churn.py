"""Departed nodes leave nothing behind, and reused ids do not change decisions."""

from __future__ import annotations

import gc
from types import FunctionType, ModuleType

from scheduler.cycle import self_check
from tests.builders import expression, node, pod, term
from tests.cycle.rig import Rig

HOSTNAME = "kubernetes.io/hostname"


def reachable_strings(root, prefix):
    """Return the strings with a prefix that are reachable from `root`, without following code or classes."""
    seen, pending = {}, [root]
    while pending:
        item = pending.pop()
        if id(item) not in seen and not isinstance(item, type | ModuleType | FunctionType):
            seen[id(item)] = item
            pending += gc.get_referents(item)
            pending += list(item) if isinstance(item, dict) else []
            pending += [getattr(item, name) for name in getattr(item, "__struct_fields__", ())]
    return {item for item in seen.values() if isinstance(item, str) and item.startswith(prefix)}


def unique_node(number):
    name = f"gone-{number}"
    builder = node(name).zone(name).label({name: ""}).features(name).image(name, size=1)
    return builder.taint("leaving", name).capacity({f"{name}.example/x": "1"}, cpu="1")


def test_the_search_finds_the_strings_of_live_nodes():
    rig = Rig()
    rig.put(*map(unique_node, range(300)))
    assert len(reachable_strings(rig.state, "gone-")) == 600


async def test_the_scheduler_forgets_departed_nodes():
    rig = Rig()
    touched = rig.state.pods.follow()  # as preemption does
    worker = pod("p").tolerates().label(app="a").spreads(HOSTNAME, labelSelector={"matchLabels": {"app": "a"}})
    for number in range(600):
        rig.put(unique_node(number), worker)
        await rig.run()
        assert rig.node_of("p") == f"gone-{number}"
        for item in (worker, unique_node(number))[:: 1 if number % 2 else -1]:
            rig.delete(item)
    rig.outcomes.clear()
    rig.decisions.clear()
    assert len(reachable_strings((rig.scheduler, touched), "gone-")) < 200


async def test_decisions_stay_correct_while_ids_are_reused():
    rig = Rig(checked=self_check.check)
    picky = pod("p").tolerates("fine").requires_node(term(expression("rank", "Gt", "1000")))
    for number in range(300):
        tolerated, selected = number % 5 > 0, number % 11 > 2
        rank = str(number + 2000 * selected)
        rig.put(node("n").taint("fine" if tolerated else "bad", rank).label(rank=rank), picky)
        await rig.run()
        assert bool(rig.node_of("p")) == (tolerated and selected)
        rig.delete(picky)
    assert len(rig.state.nodes.taints.values) < 100
