"""Observing another scheduler's decisions through informers."""

from __future__ import annotations

import random
from typing import TYPE_CHECKING, Any

import pytest
from msgspec.structs import replace

from scheduler.api.objects import PodCondition
from scheduler.assembly.build import assemble, connect
from scheduler.client.kinds import PODS
from scheduler.client.memory import MemoryCluster, MemoryWriter
from scheduler.config.features import FeatureGates
from scheduler.config.load import default_config
from scheduler.plugins.registry import IN_TREE
from scheduler.shadow.observer import Observer
from scheduler.shadow.report import Outcome, Tally
from scheduler.shadow.service import default_profiles
from tests.builders import node, pod
from tests.fakes.devices import allocated, claim, user
from tests.fakes.reserved import reserved

if TYPE_CHECKING:
    from scheduler.shadow.report import Observation


class World:
    """A cluster with an observer, in which the test acts as the other scheduler."""

    def __init__(self, *gate_values: str, config: Any = None) -> None:
        gates = FeatureGates.parse(*gate_values)
        config = config or default_profiles(default_config(feature_gates=gates), ["other"])
        self.seen: list[Observation] = []
        self.tally = Tally([profile.scheduler_name for profile in config.profiles], on_add=self.seen.append)
        self.time = 0.0
        scheduler = assemble(config, registry=IN_TREE, gates=gates, writer=MemoryWriter(MemoryCluster()))
        self.observer = Observer(scheduler, self.tally, clock=lambda: self.time, now=lambda: 0.0)
        self.state = scheduler.state
        self.cluster = MemoryCluster()
        connect(scheduler, self.cluster, self.observer)

    def begin(self, *objects: Any) -> None:
        """Add the initial objects, then start observing."""
        for item in objects:
            self.cluster.put(item.build())
        self.cluster.sync()
        self.observer.begun = True

    def create(self, name: str, *, cpu: str = "1", scheduler: str = "other") -> None:
        self.cluster.put(pod(name).scheduler(scheduler).cpu(cpu).build())

    def bind(self, name: str, node_name: str) -> None:
        """Bind a pod as the other scheduler."""
        found = self.cluster.get(PODS, "default", name)
        assert found is not None
        self.cluster.put(replace(found, spec=replace(found.spec, node_name=node_name)))

    def refuse(self, name: str) -> None:
        """Mark a pod unschedulable as the other scheduler."""
        found = self.cluster.get(PODS, "default", name)
        assert found is not None
        condition = PodCondition(type="PodScheduled", status="False", reason="Unschedulable", message="0/2 nodes")
        self.cluster.put(replace(found, status=replace(found.status, conditions=(condition,))))

    def nominate(self, name: str, node_name: str) -> None:
        found = self.cluster.get(PODS, "default", name)
        assert found is not None
        self.cluster.put(replace(found, status=replace(found.status, nominated_node_name=node_name)))

    def final(self, name: str) -> Outcome:
        """End the observation and return the last outcome of a pod."""
        self.observer.settle(all_open=True)
        return dict(self.outcomes)[name]

    @property
    def outcomes(self) -> list[tuple[str, Outcome]]:
        return [(item.pod.removeprefix("default/"), item.outcome) for item in self.seen]


@pytest.fixture
async def world() -> World:
    made = World()
    made.begin(node("n1").capacity(cpu="4"), node("n2").capacity(cpu="4"))
    return made


def test_a_choice_among_the_best_agrees(world: World) -> None:
    world.create("a")
    world.bind("a", "n2")
    assert world.outcomes == [("a", Outcome.AGREED)]
    assert world.seen[0].node == "n2"


def test_a_pod_with_devices_is_not_counted_as_agreement(world: World) -> None:
    world.cluster.put(claim("a", status=allocated("n2", "gpu-0", users=["a"])))
    world.cluster.put(user("a").scheduler("other").build())
    world.bind("a", "n2")
    assert (world.outcomes, world.tally.failed, len(world.state.pods)) == ([], 1, 1)


def test_a_member_of_a_pod_group_is_not_compared() -> None:
    world = World("GenericWorkload=true")
    world.begin(node("n1").capacity(cpu="4"))
    world.cluster.put(pod("a").scheduler("other").set("spec.schedulingGroup", {"podGroupName": "g"}).build())
    world.bind("a", "n1")
    assert (world.outcomes, world.tally.failed, len(world.state.pods)) == ([], 1, 1)


def test_compares_before_counting_the_pod_on_its_node(world: World) -> None:
    """The pod fills its node, so that it would not fit if it were counted."""
    world.create("a", cpu="4")
    world.bind("a", "n1")
    assert world.outcomes == [("a", Outcome.AGREED)]
    assert len(world.state.pods) == 1


async def test_a_worse_choice_differs_once_no_bind_can_explain_it() -> None:
    world = World()
    world.begin(node("n1").capacity(cpu="4"), node("n2").capacity(cpu="4"), pod("there").cpu("2").on("n1"))
    world.create("a")
    world.bind("a", "n1")
    assert world.observer.open == 1
    world.time += 4
    world.observer.settle()
    assert world.outcomes == []
    world.time += 2
    world.observer.settle()
    assert world.outcomes == [("a", Outcome.DIFFERENT)]
    assert "NodeResourcesFit" in world.seen[0].agreement.behind


def test_overtaking_binds_explain_a_choice(world: World) -> None:
    """a is decided first and gets n2, but the binds of b and c are seen before its own."""
    world.create("a", cpu="1")
    world.create("b", cpu="2")
    world.create("c", cpu="1")
    world.bind("b", "n2")
    world.bind("c", "n1")
    world.bind("a", "n2")
    assert world.outcomes == [("b", Outcome.AGREED), ("c", Outcome.AGREED), ("a", Outcome.OTHER_ORDER)]
    assert world.seen[2].detail == "decided without counting 2 binds in flight"


async def test_a_bind_that_is_seen_later_explains_a_choice() -> None:
    """a went to n2 because b was already assumed on n1, although a was bound first."""
    world = World()
    world.begin(node("n1").capacity(cpu="4"), node("n2").capacity(cpu="4"), pod("there").cpu("2").on("n2"))
    world.create("b", cpu="3")
    world.create("a", cpu="1")
    world.bind("a", "n2")
    assert world.observer.open == 1
    world.bind("b", "n1")
    assert world.observer.open == 0
    assert world.outcomes == [("b", Outcome.AGREED), ("a", Outcome.OTHER_ORDER)]
    assert world.seen[1].detail == "decided after 1 bind that became known later"


def test_agrees_if_both_find_the_pod_unschedulable(world: World) -> None:
    world.create("big", cpu="8")
    world.refuse("big")
    assert world.outcomes == [("big", Outcome.AGREED)]
    assert world.seen[0].node == ""
    world.refuse("big")
    assert len(world.seen) == 1


def test_an_unschedulable_verdict_differs_even_if_the_pod_is_bound_soon_after(world: World) -> None:
    world.create("a")
    world.refuse("a")
    assert world.observer.open == 1
    world.bind("a", "n1")
    world.observer.settle(all_open=True)
    assert world.outcomes == [("a", Outcome.AGREED), ("a", Outcome.DIFFERENT)]


def test_pods_of_other_schedulers_count_but_are_not_compared(world: World) -> None:
    world.create("theirs", cpu="4", scheduler="somebody")
    world.bind("theirs", "n1")
    assert world.seen == []
    world.create("a")
    world.bind("a", "n2")
    assert world.outcomes == [("a", Outcome.AGREED)]


def test_skips_a_pod_first_seen_already_bound(world: World) -> None:
    world.cluster.put(pod("daemon").scheduler("other").on("n1").build())
    assert (world.seen, world.tally.skipped) == ([], 1)


async def test_does_not_compare_pods_bound_before_the_initial_sync() -> None:
    world = World()
    world.begin(node("n1"), pod("old").scheduler("other").on("n1"), pod("new").scheduler("other"))
    assert (world.seen, world.tally.skipped, world.observer.waiting) == ([], 0, 1)
    world.bind("new", "n1")
    assert world.outcomes == [("new", Outcome.AGREED)]


def test_nominated_pods_hold_their_node_against_lower_priorities(world: World) -> None:
    high = pod("high").scheduler("other").cpu("4").set("spec.priority", 10).set("status.nominatedNodeName", "n1")
    world.cluster.put(high.build())
    world.create("a")
    world.bind("a", "n2")
    assert world.outcomes == [("a", Outcome.AGREED)]
    world.cluster.delete(PODS, "default", "high")
    assert len(world.state.nominations) == 0


NODES = [f"n{number}" for number in range(12)]
NAMES = [f"p{number}" for number in range(100)]


def twelve_nodes() -> World:
    world = World()
    world.begin(*(node(name).capacity(cpu="32") for name in NODES))
    return world


@pytest.mark.parametrize("burst", [1, 10, 100])
async def test_a_random_binder_is_not_excused(burst: int) -> None:
    world, choices = twelve_nodes(), random.Random(1)
    for start in range(0, len(NAMES), burst):
        for name in NAMES[start : start + burst]:
            world.create(name)
        for name in NAMES[start : start + burst]:
            world.bind(name, choices.choice(NODES))
    world.observer.settle(all_open=True)
    outcomes = world.tally.report().outcomes
    assert outcomes["OtherOrder"] == 0
    assert outcomes["Different"] > 65


def shuffled_burst(chosen: list[str], seed: int) -> World:
    """Create all pods, then bind them to the chosen nodes in a random order."""
    world = twelve_nodes()
    for name in NAMES:
        world.create(name)
    for name, node_name in random.Random(seed).sample(list(zip(NAMES, chosen, strict=True)), len(NAMES)):
        world.bind(name, node_name)
    return world


@pytest.mark.parametrize("seed", range(3))
async def test_correct_decisions_are_explained_in_whatever_order_their_binds_arrive(seed: int) -> None:
    report = shuffled_burst((NODES * 9)[:100], seed).tally.report()
    assert (report.observed, report.outcomes["Different"]) == (100, 0)
    assert report.outcomes["OtherOrder"] > 20


@pytest.mark.parametrize("seed", range(3))
async def test_random_decisions_differ_in_whatever_order_their_binds_arrive(seed: int) -> None:
    world = shuffled_burst(random.Random(seed).choices(NODES, k=100), seed)
    world.observer.settle(all_open=True)
    assert world.tally.report().outcomes["Different"] > 50


def test_a_refusal_is_explained_by_binds_in_flight(world: World) -> None:
    for name in "abc":
        world.create(name, cpu="4")
    world.refuse("c")
    world.bind("a", "n1")
    world.bind("b", "n2")
    assert world.outcomes[-1] == ("c", Outcome.OTHER_ORDER)


@pytest.mark.parametrize(("delay", "outcome"), [(1, Outcome.OTHER_ORDER), (3600, Outcome.DIFFERENT)])
def test_a_retried_pod_overlaps_only_with_recent_binds(world: World, delay: int, outcome: Outcome) -> None:
    world.create("a")
    world.refuse("a")
    world.time += 10
    world.observer.settle()
    world.create("b")
    world.bind("b", "n1")
    world.time += delay
    world.bind("a", "n1")
    assert world.final("a") is outcome


def test_a_gated_pod_overlaps_with_nothing(world: World) -> None:
    gated = pod("a").scheduler("other").cpu("1").set("spec.schedulingGates", [{"name": "quota"}]).build()
    world.cluster.put(gated)
    world.create("b")
    world.bind("b", "n1")
    world.cluster.put(replace(gated, spec=replace(gated.spec, scheduling_gates=())))
    world.bind("a", "n1")
    assert world.final("a") is Outcome.DIFFERENT


@pytest.fixture
def uneven(world: World) -> World:
    """A world in which n1 is the worse node."""
    world.cluster.put(pod("there").scheduler("third").cpu("1").on("n1").build())
    return world


def test_a_later_bind_of_a_third_scheduler_excuses_nothing(uneven: World) -> None:
    uneven.create("ahead", cpu="10m")
    uneven.create("a")
    uneven.bind("a", "n1")
    uneven.create("theirs", cpu="3", scheduler="third")
    uneven.bind("theirs", "n2")
    uneven.bind("ahead", "n1")
    assert uneven.final("a") is Outcome.DIFFERENT


def test_a_pod_ahead_that_is_never_bound_only_delays_the_outcome(world: World) -> None:
    for name in ("stuck", "a", "b"):
        world.create(name)
    world.bind("b", "n1")
    world.bind("a", "n1")
    world.time += 59
    world.observer.settle()
    assert world.observer.open == 1
    world.time += 2
    world.observer.settle()
    assert world.outcomes[-1] == ("a", Outcome.OTHER_ORDER)


def test_announcing_a_worse_node_before_the_bind_does_not_make_it_agree(uneven: World) -> None:
    uneven.create("a")
    uneven.nominate("a", "n1")
    uneven.bind("a", "n1")
    assert uneven.final("a") is Outcome.DIFFERENT


def test_the_node_nominated_by_preemption_agrees(uneven: World) -> None:
    uneven.create("a")
    uneven.refuse("a")
    uneven.nominate("a", "n1")
    uneven.bind("a", "n1")
    assert uneven.outcomes == [("a", Outcome.AGREED)]


def test_an_unreadable_pod_does_not_stop_the_comparison(world: World) -> None:
    world.create("broken", cpu="plenty")
    world.create("a")
    world.bind("a", "n1")
    assert (world.outcomes, world.observer.waiting) == ([("a", Outcome.AGREED)], 0)


def test_the_other_scheduler_is_expected_to_respect_a_reservation() -> None:
    world = World()
    world.begin(reserved("n1"))
    world.create("a")
    world.refuse("a")
    assert world.final("a") is Outcome.AGREED
