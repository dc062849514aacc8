"""The assumptions about bind order and sampling under which a choice is among the best."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import pytest

from scheduler.assembly.build import assemble
from scheduler.client.memory import MemoryCluster, MemoryWriter
from scheduler.config.features import FeatureGates
from scheduler.config.load import default_config
from scheduler.plugins.registry import IN_TREE
from scheduler.shadow.bind_order import Explanation, chosen_among_best, decide, explanation
from tests.builders import node, pod

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.cycle.scheduler import Scheduler


@pytest.fixture
async def scheduler() -> Scheduler:
    """A scheduler with the default profile and an empty state."""
    gates = FeatureGates()
    config = default_config(feature_gates=gates)
    return assemble(config, registry=IN_TREE, gates=gates, writer=MemoryWriter(MemoryCluster()))


def filled(scheduler: Scheduler, nodes: Iterable[Any], pods: Iterable[Any] = ()) -> list[str]:
    """Add nodes and pods to the state, and return the pods' UIDs, last one first."""
    for item in nodes:
        scheduler.state.set_node(item.build())
    uids = []
    for item in pods:
        placed = scheduler.state.info(item.build())
        scheduler.state.set_pod(placed)
        uids.insert(0, placed.uid)
    return uids


def explained(
    scheduler: Scheduler, asked: Any, chosen: str, *, earlier: Iterable[str] = (), later: Iterable[str] = ()
) -> Explanation | None:
    profile = next(iter(scheduler.profiles.values()))
    return explanation(
        scheduler.state,
        profile,
        scheduler.state.info(asked.build()),
        chosen,
        earlier=list(earlier),
        later=list(later),
        percentage=0,
    )


def test_a_choice_among_the_best_needs_no_explanation(scheduler: Scheduler) -> None:
    filled(scheduler, [node("n1"), node("n2")])
    assert explained(scheduler, pod("a").cpu("1"), "n1") == Explanation(0, None)


def test_an_uncounted_earlier_bind_explains_a_choice(scheduler: Scheduler) -> None:
    """n1 was empty when it was chosen. The pod now on it was decided later, but bound first."""
    earlier = filled(scheduler, [node("n1"), node("n2")], [pod("x").cpu("1").on("n2"), pod("y").cpu("2").on("n1")])
    assert explained(scheduler, pod("a").cpu("1"), "n1", earlier=earlier) == Explanation(1, None)


def test_omits_only_the_in_flight_binds_that_count_against_the_node(scheduler: Scheduler) -> None:
    """The pod on n1 was decided after this pod. The pod on n2 was decided before it, but its bind was seen later."""
    pods = [pod("y").cpu("1").on("n1"), pod("a").cpu("1").on("n1"), pod("x").cpu("3").on("n2")]
    x, own, y = filled(scheduler, [node("n1"), node("n2")], pods)
    asked = pod("a").set("metadata.uid", own).cpu("1")
    assert explained(scheduler, asked, "n1", earlier=[y], later=[x]) == Explanation(0, None)
    (z,) = filled(scheduler, [], [pod("z").cpu("3").on("n1")])
    assert explained(scheduler, asked, "n1", earlier=[y], later=[x]) == Explanation(1, None)
    scheduler.state.remove_pod(z)
    filled(scheduler, [], [pod("more").cpu("3500m").on("n1")])
    assert explained(scheduler, asked, "n1", earlier=[y], later=[x]) is None


def test_returns_none_for_an_unexplained_choice(scheduler: Scheduler) -> None:
    filled(scheduler, [node("n1"), node("n2")], [pod("x").cpu("2").on("n1")])
    assert explained(scheduler, pod("a").cpu("1"), "n1") is None


def test_returns_none_for_an_unknown_node(scheduler: Scheduler) -> None:
    filled(scheduler, [node("n1")])
    assert explained(scheduler, pod("a").cpu("1"), "gone") is None


def test_explains_no_choice_only_if_no_node_fits(scheduler: Scheduler) -> None:
    filled(scheduler, [node("n1").capacity(cpu="1")])
    assert explained(scheduler, pod("a").cpu("2"), "") == Explanation(0, None)
    assert explained(scheduler, pod("a").cpu("1"), "") is None


def test_sampling_explains_the_best_node_of_a_sample(scheduler: Scheduler) -> None:
    """A sample of 100 in 150 nodes can miss one emptier node, but not 51."""
    names = [f"n{number:03}" for number in range(150)]
    filled(scheduler, map(node, names), (pod(f"on-{name}").cpu("1").on(name) for name in names[:100]))
    found = explained(scheduler, pod("a").cpu("1"), "n050")
    assert found == Explanation(0, 100)
    scheduler.state.remove_pod(_uid(scheduler, "on-n099"))
    assert explained(scheduler, pod("a").cpu("1"), "n050") is None


@pytest.mark.parametrize(("step", "expected"), [(30, Explanation(0, 100)), (10, None)])
def test_sampling_in_an_unknown_node_order_must_be_plausible(
    scheduler: Scheduler, step: int, expected: Explanation | None
) -> None:
    """A sample of 100 in 150 nodes can miss 5 scattered better nodes, but hardly 15."""
    names = [f"n{number:03}" for number in range(150)]
    busy = [name for name in names if name not in names[::step]]
    filled(scheduler, map(node, names), (pod(f"on-{name}").cpu("1").on(name) for name in busy))
    assert explained(scheduler, pod("a").cpu("1"), "n051") == expected


def test_leaves_the_state_unchanged(scheduler: Scheduler) -> None:
    earlier = filled(scheduler, [node("n1"), node("n2")], [pod("y").cpu("2").on("n1")])
    profile = next(iter(scheduler.profiles.values()))
    before = scheduler.state.nodes.requested.copy()
    explained(scheduler, pod("a").cpu("1"), "n1", earlier=earlier)
    assert (scheduler.state.nodes.requested == before).all()
    decision = decide(scheduler.state, profile, scheduler.state.info(pod("a").cpu("1").build()))
    assert chosen_among_best(decision, "n2")
    assert not chosen_among_best(decision, "n1")


def _uid(scheduler: Scheduler, name: str) -> str:
    return next(item.uid for item in scheduler.state.pods if item.name == name)
