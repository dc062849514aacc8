"""How a job's roles are divided into buckets."""

import pytest

from scheduler.api.volcano import TASK_SPEC
from scheduler.volcano.plugins.task_topology_buckets import AFFINITY, ANTI_AFFINITY, TASK_ORDER, Buckets
from tests.volcano.engine_harness import Bench, member

PODS = [member(f"a{role[0]}{n}", role=role) for role, count in (("ps", 2), ("worker", 3)) for n in range(count)]


def buckets(annotations, pods=PODS):
    bench = Bench(8, 8)
    bench.group("a", 1, *pods)
    found = {}
    for task, bucket in Buckets(annotations, bench.cache.jobs["default/a"].tasks.values()).of.items():
        found.setdefault(bucket.index, []).append(task.pod.name[1:])
    return [" ".join(names) for names in found.values()]


@pytest.mark.parametrize(
    ("annotations", "expected"),
    [
        ({AFFINITY: "ps,worker"}, ["p0 p1 w0 w1 w2"]),
        ({AFFINITY: "ps,worker", ANTI_AFFINITY: "ps"}, ["p0 w0 w2", "p1 w1"]),
        ({AFFINITY: "ps;worker", ANTI_AFFINITY: "ps,worker"}, ["p0 p1", "w0 w1 w2"]),
        ({AFFINITY: "ps,worker", ANTI_AFFINITY: "ps", TASK_ORDER: "worker"}, ["w0 w1 w2 p0 p1"]),
        ({ANTI_AFFINITY: "worker"}, ["w0", "w1", "w2"]),
        ({ANTI_AFFINITY: "worker,"}, ["w0 w1 w2"]),
        ({TASK_ORDER: "worker,ps"}, []),
    ],
)
def test_buckets(annotations, expected):
    assert buckets(annotations) == expected


def test_running_pods_make_a_bucket_per_node_and_a_role_label_does_not_count():
    running = [member(f"ap{n}", role="ps", on=node) for n, node in enumerate(("n1", "n0", "n1"))]
    pods = [*running, member("aw0", role="worker"), member("aw1").label({TASK_SPEC: "worker"})]
    assert buckets({AFFINITY: "ps,worker"}, pods) == ["p1", "p0 p2 w0"]


@pytest.mark.parametrize(
    ("annotations", "message"),
    [({AFFINITY: "ps, worker"}, "' worker' although no pod has it"), ({TASK_ORDER: "ps,ps"}, "order .* twice")],
)
def test_invalid_annotations(annotations, message):
    with pytest.raises(ValueError, match=message):
        buckets(annotations)
