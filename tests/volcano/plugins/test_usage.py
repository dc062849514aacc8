"""usage in whole sessions, on nodes with 10 CPUs. No fetch is ever started."""

import subprocess
import sys
from dataclasses import replace

import pytest

from scheduler.api.times import format_time
from scheduler.contrib.trimaran.report import Load, Report
from tests.builders import node
from tests.volcano.engine_harness import Bench, member, names
from tests.volcano.plugins.configured import engine_with, nodes_of, run, scores

NOW = 1_800_000_000.0
CPU_ONLY = {"usage.weight": 1, "memory.weight": 0}


def measured(bench, loads, arguments=None, **options):
    """Return an engine that has just fetched the (CPU, memory) percentages of n0, n1, ..."""
    engine = engine_with(bench, "usage", arguments, metrics={"type": "prometheus_adaptor"}, **options)
    engine.clock = lambda: NOW
    (poll,) = engine.profile.plugins["usage"].polls
    poll._owner.live = True
    poll.publish(Report({f"n{n}": Load(0, *load) for n, load in enumerate(loads)}, NOW))
    return engine


def one_pod(*cpus):
    bench = Bench()
    for number, cpu in enumerate(cpus):
        bench.state.set_node(node(f"n{number}").capacity(cpu=str(cpu), memory="1Gi").build())
    bench.group("a", 1, member("a0"))
    return bench


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [({}, [350, 225, 0]), ({"usage.weight": 1, "cpu.weight": 3}, [75, 32.5, 0]), ({"usage.weight": 0}, [0, 0, 0])],
)
def test_scores_are_the_unused_share_and_zero_without_a_measurement(arguments, expected):
    engine = measured(one_pod(10, 10, 10), [(20, 40), (80, 30)], arguments)
    assert scores(run(engine), "a0") == pytest.approx(expected)


def test_thresholds_hold_until_the_load_is_stale():
    engine = measured(one_pod(10, 10), [(81, 99), (10, 51)], {"thresholds": {"mem": 50}})
    for _ in range(2):
        result = run(engine, diagnoses=0)
        assert result.wake_at == NOW + 300
        message = result.jobs["default/a"].waiting[0].message
        assert "1 the CPU load of the node exceeds the upper limit., 1 the memory load" in message
    engine.clock = lambda: NOW + 300
    assert names(run(engine, diagnoses=0).binds) == ["a0"]


def test_new_load_changes_the_inputs_and_frees_a_blocked_group():
    engine = measured(one_pod(10), [(90, 0)])
    assert not run(engine).binds
    before = engine.inputs()
    engine.profile.plugins["usage"].polls[0].publish(Report({"n0": Load(0, 80, 0)}, NOW))
    assert engine.inputs() != before
    assert names(run(engine, diagnoses=0).binds) == ["a0"]


def test_each_replica_adds_its_estimate_to_the_score_but_not_to_the_threshold():
    bench = Bench(10, 10)
    bench.group("a", 4, *(member(f"a-w-{n}", "2") for n in range(4)))
    result = run(measured(bench, [(50, 0), (75, 0)], CPU_ONLY))
    expected = [50, 25, 36, 25, 19.2, 25, 19.2, 8.2]  # 14 points each, and 16.8 from a load of 60%
    assert [score for n in range(4) for score in scores(result, f"a-w-{n}")] == pytest.approx(expected)
    assert list(nodes_of(result).values()) == ["n0", "n0", "n1", "n0"]


def test_pods_count_until_they_have_run_for_an_interval():
    def started(name, on, age):
        return member(name, on=on).set("status.startTime", format_time(NOW - age))

    bench = one_pod(10, 10, 10, 10)
    starting = member("b2", on="n2").set("status.phase", "Pending")
    bench.add(started("b0", "n0", 29), started("b1", "n1", 30), starting, started("b3", "n3", 1).terminating())
    engine = measured(bench, [(0, 0)] * 4, CPU_ONLY)
    assert scores(run(engine), "a0") == pytest.approx([93, 100, 93, 100])
    engine.clock = lambda: NOW + 1
    bench.add(started("b4", "n1", 0))
    assert scores(run(engine), "a0") == pytest.approx([100, 93, 93, 100])


def test_discarded_placements_and_evictions_leave_the_estimates_as_they_were():
    bench = Bench(2, 2, 1)
    old = member("c0", on="n0").set("status.startTime", format_time(NOW - 999))
    bench.group("a", 9, *(member(f"a{n}", "2") for n in range(9)))
    bench.group("b", 0, member("b0"))
    bench.group("c", 0, old, member("c1", on="n1"))
    result = run(measured(bench, [(0, 0)] * 3, CPU_ONLY, actions="enqueue, preempt, allocate"))
    assert (names(result.evictions), names(result.binds)) == ([], ["b0"])
    assert scores(result, "b0") == pytest.approx([100, 65, 100])


@pytest.mark.parametrize(("load", "victims"), [(80, ["b0"]), (81, [])])
def test_no_pod_preempts_on_an_overloaded_node(load, victims):
    bench = one_pod(1)
    bench.group("b", 0, member("b0", on="n0"))
    assert names(run(measured(bench, [(load, 0)], actions="allocate, preempt")).evictions) == victims


def test_without_a_source_the_plugin_has_no_effect():
    engine = engine_with(one_pod(1, 2), "usage")
    assert "usage" not in engine.profile.plugins
    assert scores(run(engine), "a0") == [0, 0]


def test_a_conf_without_these_plugins_imports_none_of_them():
    code = "from tests.volcano.engine_harness import *; import sys; Bench(1).run(); print(*sys.modules)"
    modules = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True).stdout
    assert "plugins.gang" in modules
    assert not [
        part for part in ("trimaran", "plugins.usage", "cdp", "task_topology", "strategy_fit") if part in modules
    ]


def test_the_filter_can_be_switched_off():
    bench = one_pod(10)
    engine = measured(bench, [(99, 99)])
    off = replace(engine.conf.plugins[1], switches={"enablePredicate": False})
    assert not run(engine).binds
    engine.conf = replace(engine.conf, tiers=((off,),))
    assert names(run(engine).binds) == ["a0"]
