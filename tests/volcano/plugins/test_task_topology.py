"""task-topology's order and scores in whole sessions."""

from scheduler.volcano.kinds import POD_GROUPS
from scheduler.volcano.plugins.task_topology_buckets import AFFINITY, ANTI_AFFINITY, TASK_ORDER
from tests.volcano.engine_harness import Bench, member, names
from tests.volcano.plugins.configured import engine_with, nodes_of, run, scores


def gang(bench, name, annotations, *pods, least=None):
    meta = {"name": name, "namespace": "default", "annotations": annotations}
    bench.put(POD_GROUPS, meta, spec={"minMember": len(pods) if least is None else least})
    bench.add(*pods)


def replicas(role, count, group="a"):
    return [member(f"{group}-{role[0]}-{n}", role=role) for n in range(count)]


def session(bench, arguments=None, **options):
    return run(engine_with(bench, "task-topology", arguments, **options))


def test_a_node_scores_the_share_of_the_bucket_that_it_has_or_can_take():
    bench = Bench(2, 4, 3)
    gang(bench, "a", {AFFINITY: "ps,worker", TASK_ORDER: "worker"}, *replicas("ps", 1), *replicas("worker", 3))
    result = session(bench, {"task-topology.weight": 2})
    assert (scores(result, "a-w-0"), scores(result, "a-w-1")) == ([100, 200, 150], [100, 200, 150])
    assert set(nodes_of(result).values()) == {"n1"}
    assert names(result.binds)[-1] == "a-p-0"


def test_anti_affinity_is_a_preference():
    bench = Bench(9, 9)
    gang(bench, "a", {ANTI_AFFINITY: "worker"}, *replicas("worker", 4))
    assert sorted(nodes_of(session(bench)).values()) == ["n0", "n0", "n1", "n1"]


def test_larger_buckets_go_first_and_pods_without_one_last():
    bench = Bench(9)
    rules = {AFFINITY: "ps;worker", ANTI_AFFINITY: "ps,worker"}
    gang(bench, "a", rules, *replicas("chief", 1), *replicas("ps", 1), *replicas("worker", 2))
    assert names(session(bench).binds) == ["a-w-0", "a-w-1", "a-p-0", "a-c-0"]


def test_the_order_follows_the_buckets_as_they_empty():
    bench = Bench(9)
    rules = {AFFINITY: "ps;worker", ANTI_AFFINITY: "ps,worker"}
    gang(bench, "a", rules, *replicas("ps", 3), *replicas("worker", 3))
    assert names(session(bench).binds) == ["a-p-0", "a-p-1", "a-w-0", "a-w-1", "a-w-2", "a-p-2"]


def test_invalid_annotations_give_an_event_and_affect_no_other_group():
    bench = Bench(2, 4)
    gang(bench, "a", {AFFINITY: "worker"}, *replicas("worker", 3))
    gang(bench, "b", {AFFINITY: "absent"}, *replicas("worker", 1, "b"))
    result = session(bench)
    assert [nodes_of(result)[f"a-w-{n}"] for n in range(3)] == ["n1"] * 3
    assert "b-w-0" in nodes_of(result)
    assert [(event.job, event.reason) for event in result.events] == [("default/b", "InvalidTaskTopology")]


def test_a_discarded_placement_does_not_count_when_the_group_preempts():
    bench = Bench(2, 3)
    bench.group("b", 0, *(member(f"b{n}", on="n1") for n in range(3)))
    gang(bench, "a", {AFFINITY: "worker"}, *replicas("worker", 3))
    result = session(bench, actions="allocate, preempt")
    assert sorted(each.node for each in result.pipelined.values()) == ["n0", "n0", "n1"]
    assert len(result.evictions) == 1
