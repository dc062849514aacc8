"""allocate and its argument."""

import pytest

from tests.volcano.engine_harness import Bench, member


@pytest.mark.parametrize(("cached", "bound"), [(True, 0), (False, 2)])
def test_the_error_cache_keeps_a_node_rejected_for_a_role(cached: bool, bound: int) -> None:
    bench = Bench(2, 1)
    bench.group("a", 2, member("a-w-0", "2", role="w"), member("a-w-1", role="w"))
    result = bench.run(configurations=[{"name": "allocate", "arguments": {"predicateErrorCacheEnable": cached}}])
    assert len(result.binds) == bound


def test_the_nominated_node_beats_a_better_score() -> None:
    bench = Bench(1, 8)
    bench.group("a", 1, member("a0").nominated("n1"))
    assert bench.run("allocate", "binpack").binds["default/a0"].node == "n1"


def test_a_gated_member_holds_back_its_gang() -> None:
    bench = Bench(2)
    bench.group("a", 2, member("a0"), member("a1").gate("wait"))
    assert not bench.run().binds
