"""Pods that are pinned to a node each, decided on as the ones of their template before."""

from __future__ import annotations

import pytest

from scheduler.api.pinning import pinned_to
from scheduler.cycle.algorithm import Algorithm, FitError
from scheduler.cycle.fastpath.pinned_plan import PinnedPlan
from scheduler.cycle.self_check import check
from scheduler.framework.cycle import Cycle
from scheduler.framework.plugin_metrics import PluginRecorder
from scheduler.framework.status import PluginError, error
from scheduler.metrics.scheduler_metrics import SchedulerMetrics
from tests.builders import expression, info, node, pod, term
from tests.cycle.rig import PROFILE, Rig, profile_of
from tests.framework.stubs import Filter, PreFilter

AGENT = pod("agent").cpu("1").tolerates("gpu")
ROOMY = [node(f"n{number}").capacity(cpu="3").label(disk="ssd") for number in range(5)]
PIN = "node(s) didn't satisfy plugin(s) [NodeAffinity]"


class World:
    """Nodes n0 to n4 with room for three agents each. Each decision is compared with one from scratch."""

    def __init__(self, *plugins, wanted=AGENT, nodes=ROOMY):
        self.scheduler = Rig().scheduler
        self.profile = profile_of(*plugins) if plugins else self.scheduler.profiles[PROFILE]
        self.cluster = self.scheduler.state
        for item in nodes:
            self.cluster.set_node(item.build())
        self.algorithm = Algorithm(self.cluster)
        self.metrics = SchedulerMetrics()
        self.wanted = wanted
        self.number = 0

    @property
    def course(self):
        return PinnedPlan.of(self.profile, self.pending("n0").shape)

    def pending(self, name):
        return info(pinned_to(self.wanted.build(), name), self.cluster)

    def decide(self, name, *, sampled=False):
        """The decision on a pod that is pinned to this node, whether it fits or not."""
        pending = self.pending(name)
        recorder = PluginRecorder(self.metrics, PROFILE)
        cycle = Cycle(pending, self.cluster, PROFILE, recorder=recorder, sampled=sampled)
        begun = []
        try:
            self.algorithm.decide(self.profile, pending, cycle=cycle, observe=begun.append)
        except FitError:
            assert not len(begun[0].feasible)
        check(self.profile, pending, begun[0])
        return begun[0]

    def place(self, name, **how):
        """Decide, and count the pod on its node if it fits."""
        decision = self.decide(name, **how)
        if len(decision.feasible):
            self.number += 1
            copy = self.wanted.set("metadata.name", f"agent-{self.number}").uid(str(self.number)).build()
            self.cluster.assume(info(pinned_to(copy, name), self.cluster), name)
        return [self.cluster.nodes.name(row) for row in decision.leaders]

    def misfit(self, name):
        with pytest.raises(FitError) as failure:
            self.algorithm.decide(self.profile, self.pending(name))
        return str(failure.value)

    def evaluations(self):
        return {labels[:2]: counter.value for labels, counter in self.metrics.plugin_evaluation._series.items()}

    def timed(self):
        return {labels: series.count for labels, series in self.metrics.plugin_execution_duration._series.items()}


class Reminded(World):
    """Forgets the course before each decision."""

    def decide(self, name, **how):
        self.profile.caches.of(self.pending(name).shape.template).memo.pop(PinnedPlan, None)
        return super().decide(name, **how)


def warm(world):
    """As many decisions as it takes until there is a course."""
    for name in ("n0", "n1"):
        world.place(name)
    assert world.course is not None
    return world


class TestWhatItComesTo:
    def test_each_pod_goes_to_its_node(self):
        world = warm(World())
        assert [world.place(name) for name in ("n2", "n4", "n3")] == [["n2"], ["n4"], ["n3"]]

    @pytest.mark.parametrize(
        "wanted",
        [
            AGENT,
            AGENT.label(app="agent"),
            AGENT.host_port(9100),
            AGENT.node_selector(disk="ssd"),
            AGENT.requires_node(term(expression("disk", "In", "ssd"))),
        ],
        ids=["plain", "labels", "port", "selector", "affinity"],
    )
    def test_metrics_and_the_next_start_are_those_of_deciding_in_general(self, wanted):
        worlds = World(wanted=wanted), Reminded(wanted=wanted)
        for number in range(16):  # the last one finds its node full
            came_to = [
                (world.place(f"n{number % 5}", sampled=number > 2), world.algorithm.next_start) for world in worlds
            ]
            assert came_to[0] == came_to[1]
        assert worlds[0].course is not None
        assert worlds[0].evaluations() == worlds[1].evaluations()
        assert worlds[0].timed() == worlds[1].timed()

    def test_both_points_that_are_reached_have_their_time(self):
        timings = warm(World()).decide("n2").timings
        assert [(point, seconds > 0) for point, _, seconds in timings] == [("PreFilter", True), ("Filter", True)]


class TestWhatIsLeftToDecidingInGeneral:
    def test_a_pod_without_room(self):
        world = warm(World())
        for _ in range(3):
            world.place("n2")
        assert world.misfit("n2") == f"0/5 nodes are available: 1 Insufficient cpu, 4 {PIN}."
        assert world.place("n3") == ["n3"]

    def test_a_node_that_has_left(self):
        world = warm(World())
        world.cluster.remove_node("n3")
        assert world.misfit("n3") == f"0/4 nodes are available: 4 {PIN}."

    def test_a_taint_that_has_come(self):
        world = warm(World())
        world.cluster.set_node(ROOMY[2].taint("tired").build())
        assert not len(world.decide("n2").feasible)

    def test_a_selector_that_its_node_no_longer_matches(self):
        world = warm(World(wanted=AGENT.node_selector(disk="ssd")))
        world.cluster.set_node(ROOMY[2].label(disk="hdd").build())
        assert not len(world.decide("n2").feasible)
        assert world.place("n3") == ["n3"]

    def test_pods_with_another_answer_at_pre_filter(self):
        told = PreFilter("Told")
        world = World(told)
        world.place("n0")
        assert world.course is None  # nobody names the node

    def test_details_that_are_asked_for(self):
        world = warm(World())
        decision = world.algorithm.decide(world.profile, world.pending("n2"), details=True)
        assert decision.scores

    def test_pods_that_are_nominated(self):
        world = warm(World())
        rival = info(pod("rival").cpu("3").priority(10).nominated("n2"), world.cluster)
        world.cluster.nominations.add(rival, "n2")
        assert not len(world.decide("n2").feasible)


def test_a_filter_that_fails_is_told_of_by_its_name():
    class Failing(Filter):
        may_fail = False

        def can_fail(self, cycle):
            return bool(self.answer)

    world = World()
    told = Failing("Told")
    affinity = world.profile.plugins["NodeAffinity"]
    world.profile = profile_of(affinity, told)
    warm(world)
    told.answer = {"n2": error("boom")}
    with pytest.raises(PluginError, match=r'^running "Told" filter plugin: boom$'):
        world.algorithm.decide(world.profile, world.pending("n2"))


def test_terms_beside_the_pin_hold():
    wanted = AGENT.requires_node(term(expression("disk", "In", "ssd")))
    world = World(wanted=wanted, nodes=[*ROOMY[:4], node("n4").capacity(cpu="3")])
    warm(world)
    assert world.place("n2") == ["n2"]
    assert world.place("n4") == []
