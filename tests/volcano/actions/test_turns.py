"""Queues take turns by their shares."""

from tests.volcano.engine_harness import Bench, member, names


def test_queues_alternate_until_they_are_overused() -> None:
    bench = Bench(4)
    for name in "ab":
        bench.queue(name)
        bench.group(name, 1, *(member(f"{name}-w-{index}") for index in range(4)), queue=name)
    result = bench.run("allocate", "proportion")
    assert names(result.binds) == ["a-w-0", "b-w-0", "a-w-1", "b-w-1"]
    assert result.jobs["default/a"].holds[0].plugin == "proportion"
