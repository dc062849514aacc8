"""preempt evicts within a queue."""

import pytest

from tests.builders import PodBuilder, pod_term
from tests.volcano.engine_harness import Bench, member, names


@pytest.mark.parametrize(
    ("preemptor", "victims"),
    [
        pytest.param(member("b0", "2"), ["a0"], id="resources"),
        pytest.param(member("b0").host_port(80), ["a0"], id="port"),
        pytest.param(member("b0").requires_pods(pod_term("kubernetes.io/hostname"), anti=True), [], id="anti-affinity"),
        pytest.param(member("b0", "2").set("spec.preemptionPolicy", "Never"), [], id="never"),
        pytest.param(member("b0", "2").nominated("n0"), [], id="nominated"),
        pytest.param(member("b0", "").host_port(80), [], id="best-effort"),
    ],
)
def test_which_conflicts_an_eviction_resolves(preemptor: PodBuilder, victims: list[str]) -> None:
    bench = Bench(2)
    bench.group("a", 0, member("a0", on="n0").host_port(80))
    bench.group("b", 1, preemptor)
    assert names(bench.run("allocate, preempt").evictions) == victims


def test_a_task_replaces_a_less_important_one_of_its_own_job() -> None:
    bench = Bench(1)
    bench.group("a", 1, member("a0", on="n0"), member("a1").priority(9))
    assert names(bench.run("allocate, preempt", "priority").evictions) == ["a0"]


@pytest.mark.parametrize(
    ("actions", "tiers", "victims"),
    [
        ("allocate, preempt", "gang predicates proportion", ["a0"]),
        ("allocate, preempt", "gang proportion", []),
        ("enqueue, preempt", "gang predicates", ["a0"]),
        ("enqueue, reclaim, preempt", "gang predicates", []),
    ],
)
def test_a_nominated_task_preempts_if_no_action_ran_its_prefilter(actions: str, tiers: str, victims: list[str]) -> None:
    bench = Bench(2)
    bench.group("a", 0, member("a0", on="n0"))
    bench.group("b", 1, member("b0", "2").nominated("n0"))
    assert names(bench.run(actions, tiers).evictions) == victims


def test_the_nominated_node_is_checked_with_the_pod_counts_that_allocate_saw() -> None:
    bench = Bench(1, 3)
    bench.group("a", 0, member("a0", "3", on="n1"))
    term = {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "c"}}}
    bench.group("b", 1, member("b0", "3").requires_pods(term, anti=True).nominated("n0"))
    bench.group("c", 1, member("c0").merge("metadata.labels", {"app": "c"}))
    result = bench.run("allocate, preempt")
    assert (result.binds["default/c0"].node, result.evictions) == ("n0", {})


@pytest.mark.parametrize(("cpu", "nominated"), [("1", "n0"), ("", "")])
def test_only_victims_with_requests_lead_to_a_nomination(cpu: str, nominated: str) -> None:
    bench = Bench(2)
    bench.group("a", 0, member("a0", cpu, on="n0").host_port(80))
    bench.group("b", 1, member("b0").host_port(80))
    result = bench.run("allocate, preempt")
    assert (names(result.evictions), result.jobs["default/b"].waiting[0].nominated_node) == (["a0"], nominated)
