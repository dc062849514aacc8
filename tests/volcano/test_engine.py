"""A session decides without changing the cluster."""

from msgspec.structs import replace

from scheduler.api.volcano import PodGroupSpec
from scheduler.config.volcano import catalog
from scheduler.volcano.engine import ACTIONS
from scheduler.volcano.model.task import TaskStatus
from tests.builders import info, pod
from tests.volcano.engine_harness import Bench, member, names


def test_every_action_that_a_conf_may_name_exists() -> None:
    assert ACTIONS.keys() == catalog.ACTIONS.keys()


def test_a_dry_run_with_replaced_objects_leaves_no_trace() -> None:
    bench = Bench(2, 1)
    bench.group("a", 1, member("a0", on="n0"), member("a1", on="n0"))
    bench.group("b", 3, member("b0"), member("b1", "9"))
    engine, before = bench.engine("enqueue, allocate, preempt"), bench.accounts()
    assert not engine.run_session(dry_run=True).evictions
    group = replace(bench.cache.jobs["default/b"].group, spec=PodGroupSpec(min_member=2))
    result = engine.run_session(dry_run=True, groups=[group], pods=[info(member("b1"), bench.state)])
    assert (len(result.evictions), sorted(names(result.pipelined))) == (1, ["b0", "b1"])
    assert bench.accounts() == before


def test_binds_and_evictions_in_flight_are_not_repeated() -> None:
    bench = Bench(2)
    bench.group("a", 1, member("a0"), member("a1", on="n0"), member("a2"))
    binding, victim, _ = bench.cache.tasks.values()
    bench.state.assume(binding.pod, "n0")
    result = bench.engine().run_session(evicting={victim.uid})
    assert result.jobs["default/a"].counts == {TaskStatus.BINDING: 1, TaskStatus.RELEASING: 1, TaskStatus.PIPELINED: 1}


def test_a_partly_bound_gang_can_go_first_even_if_it_is_not_enqueued() -> None:
    bench = Bench(2)
    bench.group("a", 1, member("a0"))
    bench.group("b", 2, member("b0", on="n0"), member("b1"), minResources={"cpu": "2"})
    engine = bench.engine(tiers="gang proportion")
    assert names(engine.run_session().binds) == ["a0"]
    result = engine.run_session(eligible=lambda job: job.is_partly_bound(), admitted={"default/b"})
    assert names(result.binds) == ["b1"]
    assert result.jobs["default/a"].deferred


def test_a_settled_job_is_described_again_only_after_a_change() -> None:
    bench = Bench(2)
    bench.group("a", 1, member("a0", on="n0"))
    engine = bench.engine()
    assert engine.run_session().jobs["default/a"] is engine.run_session().jobs["default/a"]
    bench.add(member("a0", on="n0").set("status.phase", "Succeeded"))
    assert engine.run_session().jobs["default/a"].phase == "Completed"


def test_a_pod_without_a_group_is_reported_after_a_delay() -> None:
    bench = Bench(1)
    bench.add(pod("bare").scheduler("volcano"))
    engine = bench.engine()
    engine.clock = lambda: 1.0
    early = engine.run_session()
    assert (early.skipped, early.wake_at) == ({}, 5.0)
    (skipped,) = bench.run().skipped.values()
    assert "group-name annotation" in skipped.message
