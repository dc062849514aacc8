"""Rules that preempt and reclaim share."""

from unittest.mock import Mock

import pytest

from scheduler.api.volcano import PREEMPTABLE
from scheduler.volcano.plugins.registry import PLUGINS
from tests.volcano.engine_harness import Bench, member, names


@pytest.mark.parametrize(("action", "queue"), [("preempt", "default"), ("reclaim", "other")])
@pytest.mark.parametrize(("least", "victims"), [(1, ["a0"]), (2, [])])
def test_only_our_preemptable_pods_are_evicted_and_only_for_a_whole_gang(
    action: str, queue: str, least: int, victims: list[str]
) -> None:
    bench = Bench(3)
    bench.queue(queue)
    bench.group("a", 0, member("a0", on="n0"), queue=queue)
    bench.add(member("a1", on="n0").scheduler("other"), member("a2", on="n0").label({PREEMPTABLE: "false"}))
    bench.group("b", least, member("b0"), member("b1"))
    result = bench.run(f"enqueue, {action}")
    assert names(result.evictions) == victims
    assert sum(task.nominated_node == "n0" for task in result.jobs["default/b"].waiting) == len(victims)


def test_a_node_without_victims_is_examined_once_for_similar_jobs(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(PLUGINS["gang"], "preemptable", asked := Mock(return_value=[]))
    bench = Bench(1)
    bench.group("a", 1, member("a0", on="n0"))
    for name in "bcd":
        bench.group(name, 1, member(name))
    bench.run("enqueue, preempt")
    assert asked.call_count == 1


def test_a_failed_search_does_not_stop_a_smaller_task() -> None:
    bench = Bench(1)
    bench.group("a", 0, member("a0", on="n0"))
    bench.group("b", 1, member("b-w-0", "2"), member("b-w-1"))
    assert names(bench.run("enqueue, preempt").pipelined) == ["b-w-1"]
