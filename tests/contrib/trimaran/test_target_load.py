import math

import pytest
from hypothesis import given
from hypothesis import strategies as st

from scheduler.contrib.trimaran.report import Load
from tests.builders import node, pod, state
from tests.contrib.trimaran.loads import END, PACKING, Running, bound, limited, small

NOTHING = limited("p", "0")


def score(level, builder=NOTHING, on=None, **args):
    return Running(PACKING, state([on or small()]), {"a": Load(level)}, **args).scores(builder)["a"]


@pytest.mark.parametrize(
    ("level", "expected"),
    [(0, 40), (20, 70), (40, 100), (41, 39), (50, 33), (70, 20), (100, 0), (130, 0), (-90, 0), (1e308, 0)],
)
def test_the_curve(level, expected):
    assert score(level) == expected


def test_halves_round_up():
    assert score(3) == 45


def test_a_target_of_100():
    assert [score(level, targetUtilization=100) for level in (0, 100, 101)] == [100, 100, 0]


def test_a_pod_that_overloads_the_node():
    assert score(30, limited("p", "1")) == 0


@pytest.mark.parametrize(
    ("builder", "args", "percent"),
    [
        (
            pod("p").set("spec.containers", [{"resources": {"limits": {"cpu": "200m"}, "requests": {"cpu": "1m"}}}]),
            {},
            2,
        ),
        (pod("p").cpu("400m"), {}, 6),
        (pod("p").cpu("400m"), {"defaultRequestsMultiplier": "2"}, 8),
        (pod("p"), {}, 10),
        (pod("p"), {"defaultRequests": {"cpu": 2}}, 20),
        (pod("p"), {"defaultRequests": {"memory": "1Gi"}}, 0),
        (limited("p", "1").container(name="second"), {}, 20),
        (limited("p", "1").init_container(resources={"limits": {"cpu": "5"}}), {}, 10),
        (limited("p", "1").set("spec.overhead", {"cpu": "200m"}), {}, 12),
    ],
)
def test_the_prediction_for_a_pod(builder, args, percent):
    assert score(0, builder, node("a").capacity(cpu="10"), **args) == 40 + 1.5 * percent


def test_capacity_is_used_rather_than_allocatable():
    assert score(0, limited("p", "200m"), small().set("status.allocatable", {"cpu": "500m"})) == 70


def test_a_node_without_cpu_counts_as_idle():
    assert score(50, on=node("a").capacity(memory="1Gi")) == 40


def test_nodes_without_a_cpu_measurement_score_0():
    cluster = state([small("a"), small("b"), node("c").capacity()])
    assert Running(PACKING, cluster, {"a": Load(memory_mean=5)}).scores(NOTHING) == {"a": 0, "b": 0, "c": 0}


def test_pods_just_placed_count():
    cluster = state([small()], [bound(limited("new", "100m"), "a", END), bound(limited("old", "1"), "a", END - 600)])
    assert Running(PACKING, cluster, {"a": Load(10)}).scores(NOTHING) == {"a": 70}


def test_a_placed_pod_with_an_absurd_limit_affects_only_its_node():
    cluster = state([small("a"), small("b")], [bound(limited("huge", "1e99999"), "a", END)])
    assert Running(PACKING, cluster, {"a": Load(0), "b": Load(0)}).scores(NOTHING)["b"] == 40


@given(st.floats(0, 120), st.integers(1, 99), st.integers(1, 64_000), st.integers(0, 4000))
def test_vectors_equal_the_scalar_formula(level, target, capacity, limit):
    use = 100 * (level / 100 * capacity + limit) / capacity
    exact = (100 - target) * use / target + target if use <= target else max(target * (100 - use) / (100 - target), 0)
    found = score(level, limited("p", f"{limit}m"), node("a").capacity(cpu=f"{capacity}m"), targetUtilization=target)
    assert found == math.floor(exact) + (exact % 1 >= 0.5)


def test_explanation():
    running = Running(PACKING, state([small("a"), small("b")]), {"a": Load(10), "b": Load(50)})
    assert running.explained(limited("p", "200m")) == (
        "a would go from 10% to 30% CPU, within the target of 40%; "
        "b would go from 50% to 70% CPU, above the target of 40%"
    )
