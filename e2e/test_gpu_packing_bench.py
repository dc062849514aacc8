"""The packing benchmark on a small cluster, where the right figures are known."""

import pytest

from e2e.perf import packing
from e2e.perf.packing import Pod

NODES = [{"sn": name, "cpu_milli": "64000", "memory_mib": "65536", "gpu": "8", "model": "a"} for name in "ab"]
SMALL, LARGE, PLAIN = Pod(1000, 1024, 1, 1000, ""), Pod(1000, 1024, 8, 1000, ""), Pod(1000, 1024, 0, 0, "")


@pytest.mark.parametrize("run", [packing.measure, packing.replay])
@pytest.mark.parametrize("shared", [False, True])
def test_figures_count_only_the_placed_pods(run, shared):
    figures = run(NODES, [SMALL, SMALL, LARGE, LARGE, PLAIN], "stranded", 0, shared=shared)
    assert figures[:3] == pytest.approx((100 * 10 / 16, 50, 100))


@pytest.mark.parametrize("run", [packing.measure, packing.replay])
def test_only_the_shares_baseline_sees_shared_gpus(run):
    """By CPU and memory, the small pod fills node a more. By GPUs it fills b, which leaves a whole."""
    nodes = [NODES[0], NODES[1] | {"cpu_milli": "128000", "memory_mib": "131072", "gpu": "1"}]
    pods = [SMALL._replace(cpu=8000, memory=8192, share=500), LARGE]
    assert run(nodes, pods, "most", 0, shared=True)[:2] == pytest.approx((100 * 0.5 / 9, 0), abs=0.01)
    assert run(nodes, pods, "shares", 0, shared=True)[:2] == pytest.approx((100 * 8.5 / 9, 100), abs=0.01)
