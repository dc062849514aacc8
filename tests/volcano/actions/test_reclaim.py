"""reclaim evicts across queues."""

import pytest

from tests.volcano.engine_harness import Bench, member, names


@pytest.mark.parametrize(
    ("reclaimable", "phase", "victims"), [(True, "Running", 1), (False, "Running", 0), (True, "Pending", 0)]
)
def test_only_running_pods_of_reclaimable_queues_are_evicted(reclaimable: bool, phase: str, victims: int) -> None:
    bench = Bench(2)
    bench.queue("other", reclaimable=reclaimable)
    bench.group("a", 1, *(member(name, on="n0").set("status.phase", phase) for name in ("a0", "a1")), queue="other")
    bench.group("b", 1, member("b0"))
    assert len(bench.run("allocate, reclaim", "gang proportion").evictions) == victims


def test_queues_are_compared_again_after_one_with_several_jobs() -> None:
    bench = Bench(8)
    for name in ("p", "q", "r"):
        bench.queue(name, deserved={"cpu": "8"}, priority=int(name == "p"))
    bench.group("x", 0, *(member(f"x{index}", on="n0") for index in range(3)), queue="q")
    bench.group("y", 0, member("y0", "5", on="n0"), queue="r")
    for name, queue in zip("abcd", "ppqr", strict=True):
        bench.group(name, 1, member(f"{name}0", "2" if queue == "p" else "1"), queue=queue)
    bench.group("z", 0, member("z0", "", on="n0"), queue="p")
    # Evicting y0 for a0 puts r ahead of q, so d0 gets the last CPU.
    assert names(bench.run("enqueue, reclaim", "gang | capacity").pipelined) == ["a0", "b0", "d0"]
