"""Each decision that takes the full path is counted once, with its reason."""

import pytest

from scheduler.cycle.algorithm import Algorithm
from scheduler.framework.status import SKIP, unschedulable
from tests.builders import info, node, pod
from tests.cycle.fastpath.test_pinned_plan import World, warm
from tests.cycle.fastpath.test_plan import Bench, Told
from tests.cycle.rig import Rig
from tests.framework.stubs import Filter, PreFilter, PreScore, Score, StubExtender


def record_fallbacks(bench):
    reasons = []
    bench.algorithm = Algorithm(bench.cluster, strict=True, on_fallback=reasons.append)
    return reasons


def counted(rig):
    (family,) = rig.metrics.fast_path_fallbacks.collect()
    return {sample.labels["reason"]: sample.value for sample in family.samples}


async def test_only_the_first_pods_of_a_shape_fall_back():
    rig = Rig()
    rig.put(node("a"), node("b"), *map(pod, "pqr"))
    await rig.run()
    first = counted(rig)
    assert set(first) == {"no_plan"}
    rig.put(*map(pod, "stu"))
    await rig.run()
    assert rig.node_of("u")
    assert counted(rig) == first


@pytest.mark.parametrize(
    ("plugin", "options", "reason"),
    [
        (Score, {"details": True}, "details"),
        (Score, {"extenders": [StubExtender()]}, "extenders"),
        (Filter, {}, "no_score_plugins"),
    ],
)
async def test_a_configuration_without_a_fast_path_counts_every_attempt(plugin, options, reason):
    rig = Rig(plugin("P"), **options)
    rig.put(node("a"), node("b"), *map(pod, "pqrs"))
    await rig.run()
    assert counted(rig) == {reason: 4}


@pytest.mark.parametrize(
    ("kind", "change", "reason"),
    [
        (PreFilter, {"answer": SKIP}, "pre_filter_changed"),
        (Told, {"may_fail": True, "answer": {"a": unschedulable("no")}}, "filter_may_fail"),
        (PreScore, {"answer": SKIP}, "pre_score_changed"),
    ],
)
def test_a_plan_that_no_longer_applies_restarts_on_the_full_path(kind, change, reason):
    bench = Bench(plugin := kind("P"))
    bench.warm()
    reasons = record_fallbacks(bench)
    bench.decide()
    assert reasons == []
    vars(plugin).update(change)
    decision = bench.decide()
    assert reasons == [reason]
    assert [point for point, _, _ in decision.timings] == ["PreFilter", "Filter", "PreScore", "Score"]


def test_only_the_nominated_pod_itself_leaves_the_fast_path():
    bench = Bench()
    bench.warm()
    reasons = record_fallbacks(bench)
    bench.cluster.nominations.add(info(pod("other"), bench.cluster), "a")
    bench.decide()
    assert reasons == []
    bench.decide(wanted=pod("other").nominated("a"))
    assert reasons == ["nominated_pods"]


def test_a_pinned_pod_falls_back_only_for_a_nomination_on_its_node():
    world = warm(World())
    reasons = record_fallbacks(world)
    world.cluster.nominations.add(info(pod("rival").cpu("4"), world.cluster), "n2")
    assert (world.place("n3"), reasons) == (["n3"], [])
    assert (world.place("n2"), reasons) == ([], ["nominated_pods"])


def test_a_pinned_pod_falls_back_if_its_node_is_full_or_missing():
    world = warm(World())
    reasons = record_fallbacks(world)
    assert [world.place("n2") for _ in range(3)] == [["n2"]] * 3
    assert reasons == []
    assert world.place("n2") == world.place("missing") == []
    assert reasons == ["pinned_node_rejected"] * 2
