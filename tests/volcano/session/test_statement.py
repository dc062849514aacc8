"""Statements are committed, kept or discarded as a whole."""

from tests.builders import pod
from tests.volcano.engine_harness import Bench, member, names


def test_a_discarded_gang_frees_its_node_and_its_queue() -> None:
    bench = Bench(2)
    bench.group("a", 2, member("a0", "2"), member("a1", "2"))
    bench.group("b", 1, member("b0", "2"))
    assert names(bench.run("allocate", "gang proportion").binds) == ["b0"]


def test_a_pipelined_gang_keeps_its_room_and_binds_nothing() -> None:
    bench = Bench(2)
    bench.add(pod("old").cpu("1").on("n0").terminating())
    bench.group("a", 2, member("a-w-0"), member("a-w-1"))
    bench.group("b", 1, member("b0"))
    result = bench.run()
    assert (result.binds, names(result.pipelined)) == ({}, ["a-w-1"])
    assert result.queues["default"].allocated.is_empty()


def test_kept_members_are_bound_with_the_rest_of_the_gang() -> None:
    bench = Bench(1)
    bench.group("a", 2, member("a0", ""), member("a1"))
    plan = bench.run("enqueue, backfill, allocate").plan
    assert plan is not None
    assert [len(commit.operations) for commit in plan.commits] == [2]
