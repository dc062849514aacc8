"""The sum behind nodeorder."""

import numpy as np

from scheduler.volcano.nodes.scorer import NodeOrderArgs, NodeOrderScorer
from tests.builders import expression, info, node, pod, pod_term, state, term
from tests.plugins.harness import cycle_of, handle


def test_scores_are_normalized_over_the_candidates() -> None:
    cluster = state([node("a").label(best="1"), node("b").label(good="1"), node("c")])
    scorer = NodeOrderScorer(NodeOrderArgs(leastrequested=0, tainttoleration=0), handle(cluster))
    best, good = term(expression("best", "Exists")), term(expression("good", "Exists"))
    cycle = cycle_of(cluster, pod("p").prefers_node(100, best).prefers_node(10, good))
    assert scorer.totals(cycle).tolist() == [200, 20, 0]
    cycle.feasible = np.array([1, 2])
    assert scorer.totals(cycle).tolist() == [200, 0]


def test_required_affinity_of_existing_pods_does_not_score() -> None:
    existing = pod("old").on("a").requires_pods(pod_term("kubernetes.io/hostname", {"app": "web"}))
    cluster = state([node("a"), node("b")], [existing])
    scorer = NodeOrderScorer(NodeOrderArgs(leastrequested=0), handle(cluster))
    assert scorer.totals(cycle_of(cluster, pod("p").label(app="web"))).tolist() == [300, 300]


def test_cached_totals_match_fresh_ones_as_pods_arrive() -> None:
    cluster = state([node(name) for name in "abcde"])
    args = NodeOrderArgs(leastrequested=-1, mostrequested=3)
    scorer = NodeOrderScorer(args, handle(cluster))
    for number, name in enumerate("abaca"):
        incoming = pod(f"p{number}").cpu("4")
        cycle = cycle_of(cluster, incoming)
        fresh = NodeOrderScorer(args, handle(cluster)).details(cycle)
        assert np.array_equal(scorer.totals(cycle), sum(fresh.values()))
        cluster.set_pod(info(incoming.on(name), cluster))
