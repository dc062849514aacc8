"""backfill places BestEffort pods."""

from tests.builders import node
from tests.volcano.engine_harness import Bench, member, names


def test_the_pod_limit_holds_without_the_predicates_plugin() -> None:
    bench = Bench()
    bench.state.set_node(node("n").capacity(pods="1").build())
    bench.group("a", 1, member("a0", ""), member("a1", ""))
    assert len(bench.run("enqueue, backfill", "gang").binds) == 1


def test_a_task_that_preempt_pipelined_is_bound() -> None:
    bench = Bench(1)
    bench.group("a", 1, member("a0", ""))
    assert names(bench.run("enqueue, preempt").pipelined) == ["a0"]
    result = bench.run("preempt, backfill")
    assert (names(result.binds), result.pipelined) == (["a0"], {})
