"""Objects with extreme values that the API server accepts, through the default profile with the self-check on."""

from __future__ import annotations

import pytest

from scheduler.app.pod_resources import PodResources
from scheduler.cycle import self_check
from scheduler.explain.evaluate import Evaluator
from tests.builders import expression, node, pod, term
from tests.cycle.rig import Rig

MANY = {f"example.com/r{number}": "1" for number in range(5000)}


def with_memory(name, *amounts):
    builder = pod(name).no_containers()
    for amount in amounts:
        builder = builder.container(resources={"requests": {"memory": amount}})
    return builder


EXTREME = {
    "distant exponents": with_memory("odd", "1e30000", "1Gi"),
    "1,100 digits": with_memory("odd", "7" * 1100),
    "100,000 digits": with_memory("odd", "7" * 100_000),
    "sum of 2**63": with_memory("odd", "4Ei", "4Ei"),
    "2**63": with_memory("odd", str(2**63)),
    "wraps to -1Gi": with_memory("odd", str(2**64 - 2**30)),
    "cpu": pod("odd").cpu("10P"),
    "year 0": pod("odd").set("status.startTime", "0000-06-01T00:00:00Z"),
    "year -1": pod("odd").set("status.startTime", "-0001-12-31T14:00:00Z"),
    "year 10000": pod("odd").set("status.startTime", "10000-01-01T09:00:00Z"),
    "5,000 resources": pod("odd").requests(MANY),
}
extreme = pytest.mark.parametrize("odd", EXTREME.values(), ids=EXTREME)


@pytest.fixture
def rig():
    rig = Rig(checked=self_check.check)
    rig.put(node("n").capacity(cpu="4", memory="4Gi"))
    return rig


@extreme
@pytest.mark.parametrize("node_name", ["", "n"])
async def test_an_extreme_pod_comes_and_goes_without_errors(rig, odd, node_name, caplog):
    rig.put(node("m"), odd.on(node_name), pod("plain"))
    await rig.run()
    assert rig.node_of("plain")
    assert Evaluator(rig.scheduler).explain(rig.state.info(rig.pod("odd"))).decision.summary.result != "Error"
    assert (b'pod="odd"' in b"".join(PodResources(rig.scheduler).text())) == ("status" not in odd.document)
    rig.delete(odd)
    rig.delete(pod("plain"))
    table = rig.state.nodes
    assert not table.requested.any()
    assert not table.nonzero.any()
    assert len(table.resources) == 3
    assert not caplog.records


@extreme
@pytest.mark.parametrize("copies", [1, 2, 3, 4])
async def test_extreme_pods_never_free_room_on_a_full_node(rig, odd, copies):
    rig.put(pod("filler").memory("4Gi").on("n"))
    rig.put(*(odd.set("metadata.name", f"odd-{n}").uid(f"odd-{n}").on("n") for n in range(copies)))
    rig.put(pod("late").memory("1"))
    await rig.run()
    assert "Insufficient memory" in rig.condition("late").message


async def test_a_request_that_wraps_to_a_negative_number_fits_nowhere(rig):
    rig.put(EXTREME["sum of 2**63"])
    await rig.run()
    assert "Insufficient memory" in rig.condition("odd").message


async def test_nominated_pods_whose_sum_overflows_hold_their_node(rig):
    rig.put(*(pod(f"big-{n}").memory("4Ei").nominated("n").gate("wait") for n in range(4)), pod("late").memory("1"))
    await rig.run()
    assert "Insufficient memory" in rig.condition("late").message


@pytest.mark.parametrize(("priority", "left"), [(0, {"urgent"}), (9, {"a", "b"})])
async def test_preemption_on_an_overflowing_node_evicts_only_if_that_helps(rig, priority, left):
    rig.put(pod("a").memory("8Ei").on("n"), pod("b").memory("8Ei").priority(priority).on("n"))
    rig.put(pod("urgent").memory("1Gi").priority(5))
    await rig.run()
    assert {placed.name for placed in rig.state.pods} == left


async def test_a_pod_with_5000_resources_waits_for_a_node_that_has_them(rig):
    rig.put(pod("wide").requests(MANY), pod("second").requests(MANY))
    await rig.run()
    assert rig.condition("wide").message.count("1 Insufficient example.com/") == 5000
    rig.put(node("rich").capacity(MANY))
    await rig.run()
    assert (rig.node_of("wide"), rig.node_of("second")) == ("rich", "")
    assert rig.condition("second").message.count("2 Insufficient example.com/") == 5000
    rig.delete(node("rich"))
    assert len(rig.state.nodes.allocatable) < 10


async def test_a_cached_shape_follows_a_resource_to_another_index(rig):
    def wanting(name):
        return pod(name).requests({"example.com/a": "1"})

    rig.put(node("old").capacity({"example.com/a": "1"}), wanting("first"))
    await rig.run()
    rig.delete(node("old"))
    rig.put(node("other").capacity({"example.com/b": "1"}), wanting("second"))
    await rig.run()
    assert not rig.node_of("second")
    rig.put(node("new").capacity({"example.com/a": "1"}))
    await rig.run()
    assert rig.node_of("second") == "new"


@pytest.mark.parametrize(
    "wide",
    [
        pod("p").requests(MANY),
        pod("p").node_selector(MANY),
        pod("p").requires_node(*(term(expression(key, "Exists")) for key in MANY)),
    ],
)
def test_a_pod_with_thousands_of_constraints_is_explained_without_suggestions(rig, wide):
    evaluation = Evaluator(rig.scheduler).explain(rig.state.info(wide.build()))
    assert evaluation.decision.summary.message.startswith("0/1 nodes are available")
    assert evaluation.why_not is None
    assert "more than 200 constraints" in evaluation.decision.incomplete
