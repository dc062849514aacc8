"""The consolidation benchmark: its models, and a small run on a generated trace."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING

from e2e.perf import plans

if TYPE_CHECKING:
    from pathlib import Path

    import pytest

ONE_GPU = (8_000, 32_768, 1)


def pool_with(*counts: int) -> plans.Pool:
    """Return a pool whose nodes have these numbers of pods with one GPU."""
    pool = plans.Pool(len(counts), 0)
    for node, count in enumerate(counts):
        pool.pods[node] = [ONE_GPU] * count
        pool.requested[node] = [count * amount for amount in ONE_GPU]
    return pool


def test_the_model_of_karpenter_empties_the_node_with_the_fewest_pods() -> None:
    assert plans.karpenter(pool_with(5, 2, 6, 0)) == (1, 2)


def test_a_plan_that_lacks_room_does_not_hold() -> None:
    pool = pool_with(5, 2, 6, 0)
    assert plans.holds(pool, [1], 0)
    assert not plans.holds(pool, [1, 0], 0)


def test_a_small_run_frees_nodes_with_a_plan_that_holds(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (tmp_path / "openb_pod_list_one.csv").write_text("cpu_milli,memory_mib,num_gpu\n8000,32768,1\n", encoding="utf-8")
    assert plans.main([str(tmp_path), "--nodes", "12", "--workloads", "one", "--seeds", "0"]) == 0
    _, _, used, rival, _, _, freed, _, _, held, _ = capsys.readouterr().out.splitlines()[1].split()
    needed = math.ceil(sum(map(len, plans.fragmented([ONE_GPU], 12, 0).pods)) / 8)
    assert float(freed) == float(used) - needed > 0
    assert (freed, held) == (rival, "100")
