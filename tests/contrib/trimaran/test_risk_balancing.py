import pytest

from scheduler.contrib.trimaran.report import Load
from tests.builders import node, pod, state
from tests.contrib.trimaran.loads import BALANCING, END, Running, bound, small


def score(load, builder=None, on=None, **args):
    return Running(BALANCING, state([on or small()]), {"a": load}, **args).scores(builder or pod("p"))["a"]


@pytest.mark.parametrize(
    ("load", "cpu", "memory", "expected"),
    [
        (Load(cpu_mean=50), "0", "0", 75),
        (Load(cpu_mean=100), "0", "0", 50),
        (Load(cpu_mean=30, cpu_deviation=16), "200m", "256Mi", 67),
        (Load(cpu_mean=40, cpu_deviation=16, memory_mean=50, memory_deviation=10), "100m", "512Mi", 45),
        (Load(cpu_mean=80, cpu_deviation=20, memory_mean=25, memory_deviation=15), "100m", "512Mi", 45),
        (Load(memory_mean=20), "1", "0", 90),
        (Load(), "0", "0", 0),
    ],
)
def test_the_worse_measured_resource_decides(load, cpu, memory, expected):
    assert score(load, pod("p").requests(cpu=cpu, memory=memory)) == expected


@pytest.mark.parametrize(
    ("mean", "deviation", "margin", "sensitivity", "expected"),
    [
        (40, 36, 1, 1, 57),
        (40, 36, 1, 2, 45),
        (40, 36, 2, 1, 39),
        (40, 36, 9, 1, 25),
        (40, 36, 0, 1, 75),
        (40, 36, 1, 0, 75),
        (40, 100, 1, 0, 25),
        (-40, 36, 1, 2, 65),
        (200, 36, 1, 2, 20),
        (40, -36, 1, 2, 75),
        (40, 120, 1, 2, 25),
    ],
)
def test_margin_sensitivity_and_bounds(mean, deviation, margin, sensitivity, expected):
    args = {"safeVarianceMargin": margin, "safeVarianceSensitivity": sensitivity}
    assert score(Load(cpu_mean=mean, cpu_deviation=deviation), pod("p").cpu("100m"), **args) == expected


def test_a_measured_resource_that_the_node_lacks_scores_0():
    assert score(Load(cpu_mean=10, memory_mean=10), on=node("a").capacity(cpu="1")) == 0


def test_allocatable_is_used_rather_than_capacity():
    assert score(Load(cpu_mean=0), pod("p").cpu("200m"), small().set("status.allocatable", {"cpu": "500m"})) == 80


@pytest.mark.parametrize(("init", "expected"), [("100m", 80), ("500m", 70)])
def test_requests_are_the_larger_of_containers_and_an_init_container_plus_overhead(init, expected):
    builder = pod("p").cpu("100m").container(name="second", resources={"requests": {"cpu": "200m"}})
    builder = builder.init_container(resources={"requests": {"cpu": init}}, restartPolicy="Always")
    assert score(Load(cpu_mean=0), builder.set("spec.overhead", {"cpu": "100m"})) == expected


def test_pods_just_placed_count():
    cluster = state([small()], [bound(pod("new").memory("512Mi"), "a", END), bound(pod("old").cpu("1"), "a", 0)])
    assert Running(BALANCING, cluster, {"a": Load(cpu_mean=10, memory_mean=10)}).scores(pod("p")) == {"a": 70}


def test_explanation():
    loads = {"a": Load(cpu_mean=30, cpu_deviation=10), "b": Load(cpu_mean=5, memory_mean=60, memory_deviation=4)}
    assert Running(BALANCING, state([small("a"), small("b")]), loads).explained(pod("p").cpu("200m")) == (
        "a has a CPU risk of 30%, from a load of 30% ± 10%; b has a memory risk of 32%, from a load of 60% ± 4%"
    )
