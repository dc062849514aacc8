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
