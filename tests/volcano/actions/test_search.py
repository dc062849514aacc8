"""The choice of a node is recorded with its scores."""

from tests.volcano.engine_harness import Bench, member


def test_a_placement_has_the_best_three_nodes() -> None:
    bench = Bench(1, 2, 4, 8)
    bench.group("a", 1, member("a0"))
    placement = bench.run("allocate", "binpack").binds["default/a0"]
    assert (placement.node, placement.feasible) == ("n0", 4)
    assert placement.top == {"n0": {"binpack": 100}, "n1": {"binpack": 50}, "n2": {"binpack": 25}}


def test_scores_are_broken_into_parts_on_request() -> None:
    bench = Bench(2, 4)
    bench.group("a", 1, member("a0"))
    engine = bench.engine("allocate", "nodeorder")
    total = engine.run_session().binds["default/a0"].top["n1"]
    engine.keep_scores = True
    parts = engine.run_session().binds["default/a0"].top["n1"]
    assert (parts["nodeorder/leastrequested"], parts["nodeorder/tainttoleration"]) == (75, 300)
    assert total == {"nodeorder": sum(parts.values())}
