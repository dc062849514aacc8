"""Guarantees of docs/volcano.md that span several modules."""

from unittest.mock import AsyncMock

import pytest

from tests.builders import node, pod, pod_term
from tests.cycle.group import rig as rigs
from tests.volcano.engine_harness import Bench, member, names

GPU = "nvidia.com/gpu"
HOST = "kubernetes.io/hostname"


def scores(bench):
    engine = bench.engine("allocate", "nodeorder")
    engine.keep_scores = True
    return engine.run_session().scores["default/a0"]


@pytest.mark.parametrize(
    ("plugin", "guaranteed", "own", "bound"),
    [
        ("proportion", "4", {}, 3),
        ("proportion", "3", {}, 1),
        ("proportion", "3", {GPU: "1"}, 1),
        ("capacity", "4", {}, 0),
    ],
)
def test_proportion_does_not_limit_a_resource_wholly_guaranteed_to_others(plugin, guaranteed, own, bound):
    bench = Bench()
    bench.state.set_node(node("n").capacity({GPU: "4"}, cpu="8").build())
    bench.queue("other", weight=1, guarantee={"resource": {GPU: guaranteed}})
    bench.queue("default", weight=1, capability={GPU: "1"}, guarantee={"resource": own})
    bench.group("a", 1, *(member(f"a{index}").requests({GPU: "1"}) for index in range(3)))
    assert len(bench.run("enqueue, allocate", f"gang {plugin}").binds) == bound


def test_every_node_is_scored():
    bench = Bench(*[1] * 150)
    bench.group("a", 1, member("a0"))
    assert len(scores(bench)) == 150


def test_oversubscription_annotations_are_ignored():
    bench = Bench()
    oversubscribed = node("n").capacity(cpu="1").label({"volcano.sh/oversubscription": "true"})
    bench.state.set_node(
        oversubscribed.merge("metadata.annotations", {"volcano.sh/oversubscription-cpu": "8000"}).build()
    )
    bench.group("a", 1, member("a0"), member("a1"))
    assert len(bench.run().binds) == 1


@pytest.mark.parametrize("user", [member("a0").image("big:1"), member("a0").volume("v", image={"reference": "big:1"})])
def test_an_image_scores_equally_on_all_nodes_that_have_it(user):
    bench = Bench()
    for built in (node("first").image("big:1", size=2**29), node("last").image("big:1", size=2**29), node("bare")):
        bench.state.set_node(built.build())
    bench.group("a", 1, user)
    found = scores(bench)
    assert found["first"] == found["last"] > found["bare"]


def test_nodeorder_sees_placements_without_predicates():
    bench = Bench(4, 5)
    bench.group("a", 2, member("a0"), member("a1"))
    assert [bind.node for bind in bench.run("allocate", "nodeorder").binds.values()] == ["n1", "n0"]


@pytest.mark.parametrize(("limit", "bound"), [("3", []), ("5", ["c0"])])
def test_backfill_counts_evicted_pods_against_the_pod_limit(limit, bound):
    bench = Bench()
    bench.state.set_node(node("n").capacity(cpu="3", pods=limit).build())
    bench.group("a", 0, *(member(f"a{index}", on="n") for index in range(3)))
    bench.group("b", 1, member("b0", "3"))
    bench.group("c", 0, member("c0", ""))
    result = bench.run("enqueue, preempt, backfill")
    assert (len(result.evictions), names(result.binds)) == (3, bound)


@pytest.mark.parametrize(("app", "pipelined"), [("b", []), ("other", ["b0"])])
def test_a_filter_that_allocate_skipped_runs_in_preempt(app, pipelined):
    bench = Bench(3)
    bench.group("a", 0, member("a0", "2", on="n0"))
    bench.group("b", 1, member("b0", "2").label(app="b"))
    bench.group("c", 1, member("c0").requires_pods(pod_term(HOST, {"app": app}), anti=True))
    result = bench.run("allocate, preempt")
    assert (names(result.binds), names(result.pipelined)) == (["c0"], pipelined)


@pytest.mark.parametrize(
    ("late", "bound"),
    [
        pytest.param(member("x0", ""), True, id="independent"),
        pytest.param(member("x0", "").host_port(80), False, id="port"),
        pytest.param(member("x0", "").requires_pods(pod_term(HOST, {"app": "low"}), anti=True), False, id="anti"),
        pytest.param(member("x0", "").requires_pods(pod_term(HOST, {"app": "g"})), False, id="affinity"),
    ],
)
async def test_a_placement_that_depends_on_a_victim_or_a_pipelined_pod_waits(late, bound):
    rig = rigs.GroupRig(2, conf=rigs.CONF.replace("backfill", "preempt, backfill"))
    rig.add_gang("v", 0)
    rig.add_gang("g", 0, minMember=1, priorityClassName="high")
    rig.add_gang("x", 0)
    rig.put(member("v0", on="n0").host_port(80).label(app="low"), member("g0", "2").label(app="g"), late)
    await rig.turn()
    assert (rig.writer.deleted, "x0" in rig.bound()) == (["v0"], bound)


@pytest.mark.parametrize("cached", ["true", "false"])
async def test_the_predicate_cache_argument_has_no_effect(cached):
    conf = rigs.CONF.replace("predicates", f"predicates, arguments: {{predicate.CacheEnable: {cached}}}")
    rig = rigs.GroupRig(conf=conf)
    rig.put(node("n").taint("gpu"))
    rig.add_gang("g", 1)
    await rig.turn()
    assert rig.bound() == set()
    rig.put(node("n"))
    await rig.turn()
    assert rig.bound() == {"g0"}


async def test_a_failed_bind_holds_its_node_for_six_retries_and_is_then_retried_every_ten_seconds():
    rig = rigs.GroupRig(2)
    rig.writer.failing.add("g1")
    rig.add_gang("g", 2)
    await rig.turn()
    rig.writer.bind = bind = AsyncMock(side_effect=OSError("denied"))
    times = {}
    for tick in range(1, 160):
        await rig.turn(0.25)
        times.setdefault(bind.call_count, tick / 4)
        assert bool(rig.state.assumed) == (bind.call_count < 6)
    assert times[6] == pytest.approx(16, abs=0.5)
    assert (times[7] - times[6], times[8] - times[7]) == (10, 10)
    assert (rig.bound(), rig.writer.deleted) == ({"g0"}, [])


@pytest.mark.parametrize(("seconds", "winner"), [(299, "g1"), (301, "new0")])
async def test_a_partly_bound_gang_goes_first_for_five_minutes(seconds, winner):
    rig = rigs.GroupRig(2)
    rig.add_gang("g", 2)
    rig.add_gang("new", 1, priorityClassName="high")
    rig.put(member("g0", on="n0"), pod("other").cpu("1").on("n0"))
    await rig.turn()
    rig.delete(pod("other"))
    await rig.turn(seconds)
    assert rig.bound() == {"g0", winner}


@pytest.mark.parametrize(("priority", "bound"), [(99, set()), (100, set()), (101, {"plain"})])
async def test_the_room_of_a_waiting_gang_goes_only_to_a_higher_priority(priority, bound):
    rig = rigs.preempting_rig()
    await rig.turn()
    rig.delete(rigs.member("low", 0))
    rig.put(pod("plain").cpu("1").priority(priority))
    await rig.run()
    assert rig.bound() == bound


async def test_room_is_also_held_if_the_gang_evicted_nothing():
    rig = rigs.GroupRig(2)
    rig.put(pod("old").cpu("1").on("n0").terminating())
    rig.add_gang("g", 2)
    rig.put(pod("plain").cpu("1"))
    await rig.turn()
    assert rig.bound() == {"old"}
    rig.delete(pod("old"))
    await rig.turn()
    assert rig.bound() == {"g0", "g1"}
