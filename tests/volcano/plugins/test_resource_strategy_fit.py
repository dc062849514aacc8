"""resource-strategy-fit's scores and reserves, on a node with GPUs and one without."""

import pytest

from scheduler.api.volcano import STRATEGY_TYPE, STRATEGY_WEIGHT
from tests.builders import node
from tests.volcano.engine_harness import Bench, member, names
from tests.volcano.plugins.configured import engine_with, nodes_of, run, scores

GPU = "nvidia.com/gpu"
MOST, LEAST = {"type": "MostAllocated"}, {"type": "LeastAllocated"}
RESERVE = {"enable": True, "resources": GPU, "resourceProportion": {f"{GPU}.cpu": 3, f"{GPU}.memory": 4}}


def cluster(*pods, least=1, gpus=("2", "")):
    bench = Bench()
    for name, cpu, count in zip(("n0", "n1"), ("8", "4"), gpus, strict=False):
        bench.state.set_node(node(name).capacity({GPU: count} if count else {}, cpu=cpu, memory="10G").build())
    bench.group("a", least, *pods)
    return bench


def session(bench, arguments, **options):
    return run(engine_with(bench, "resource-strategy-fit", arguments, **options))


def own(name, weights, kind="MostAllocated"):
    return member(name, "2").merge("metadata.annotations", {STRATEGY_TYPE: kind, STRATEGY_WEIGHT: weights})


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        ({}, [750, 500]),
        ({"resourceStrategyFitWeight": 2, "resources": {"cpu": MOST}}, [50, 100]),
        ({"resources": {"cpu": LEAST, GPU: {**MOST, "weight": 3}}}, [562.5, 312.5]),
        ({"resources": {"nvidia.*": LEAST, "nvidia.com/*": MOST}}, [500, 250]),
        ({"resources": {GPU: LEAST, f"{GPU}*": MOST}}, [500, 750]),
        ({"resources": {"*": MOST}}, [0, 0]),
    ],
)
def test_strategies(arguments, expected):
    bench = cluster(member("a0", "2").requests({GPU: "1"}), gpus=("2", "4"))
    assert scores(session(bench, arguments), "a0") == expected


@pytest.mark.parametrize(
    ("pod", "expected"),
    [
        (own("a0", '{"cpu": 2, "memory": null}'), [250, 500]),
        (own("a0", '{"cpu": 1}', "Other"), [0, 0]),
        *((own("a0", text), [0, 0]) for text in ("", "null", '{"cpu": 1.0}', '{"c*": 1}', "[" * 9999)),
        (own("a0", f'{{"cpu": {2**63}}}'), [0, 0]),
    ],
)
def test_a_pods_annotations_replace_the_strategies(pod, expected):
    assert scores(session(cluster(pod), {}), "a0") == expected


def test_replicas_share_no_search_with_a_pod_that_has_its_own_strategy():
    bench = cluster(member("a-w-0", "2"), own("a-w-1", '{"cpu": 1}'), member("a-w-2", "2"), member("a-w-3", "2"))
    result = session(bench, {"resources": {"cpu": LEAST}})
    assert [scores(result, f"a-w-{n}") for n in range(2)] == [[750, 500], [500, 500]]
    assert len(result.binds) == 4


@pytest.mark.parametrize(("more", "expected"), [({"weight": 2}, [50, 200]), ({}, [0, 0])])
def test_sra_prefers_nodes_without_scarce_resources(more, expected):
    sra = {"enable": True, "resources": f"{GPU}, a.io/fpga", "resourceWeight": {GPU: 3}, **more}
    assert scores(session(cluster(member("a0")), {"resourceStrategyFitWeight": 0, "sra": sra}), "a0") == expected


def test_each_replica_leaves_the_reserve_for_idle_gpus():
    bench = cluster(*(member(f"a-w-{n}") for n in range(7)))
    result = session(bench, {"proportional": RESERVE})
    assert sorted(nodes_of(result).values()) == ["n0"] * 2 + ["n1"] * 4
    assert f"1 proportional of resource {GPU} check failed" in result.jobs["default/a"].waiting[0].message


@pytest.mark.parametrize(
    ("pod", "fits"),
    [
        (member("a0").memory("2G"), True),
        (member("a0").memory("2Gi"), False),
        (member("a0", "8").requests({GPU: "1"}), True),
    ],
)
def test_the_reserve_is_in_decimal_gigabytes_and_open_to_pods_with_gpus(pod, fits):
    assert bool(session(cluster(pod, gpus=("2",)), {"proportional": RESERVE}).binds) == fits


@pytest.mark.parametrize(("arguments", "victims"), [({}, ["b0"]), ({"proportional": RESERVE}, [])])
def test_no_pod_preempts_on_a_node_that_the_reserve_rejects(arguments, victims):
    bench = cluster(member("a0", "2"), gpus=("2",))
    bench.group("b", 0, member("b0", "8", on="n0"))
    assert names(session(bench, arguments, actions="allocate, preempt").evictions) == victims


def test_a_node_that_lists_no_units_of_the_resource_has_no_reserve():
    bench = cluster(member("a0", "2"), gpus=("0",))
    bench.group("b", 0, member("b0", "8", on="n0"))
    assert names(session(bench, {"proportional": RESERVE}, actions="allocate, preempt").evictions) == ["b0"]
