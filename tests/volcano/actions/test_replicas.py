"""Replicas that share a search get the results of full searches."""

from random import Random
from unittest.mock import patch

import pytest

from scheduler.volcano.actions.replicas import ReplicaSearch
from scheduler.volcano.nodes.pool import SessionNodes
from scheduler.volcano.nodes.ranking import Ranking
from tests.builders import PodBuilder, expression, info, node, pod, pod_term, term
from tests.volcano.engine_harness import Bench, member

HOST, GPU, WEB = "kubernetes.io/hostname", "nvidia.com/gpu", {"app": "web"}
TIERS = ["gang predicates nodeorder binpack", "predicates nodeorder", "gang binpack | binpack", "gang predicates"]
SEEDS = range(16)


def variants(base: PodBuilder) -> list[PodBuilder]:
    return [
        base.label(WEB),
        base.priority(5),
        base.nominated("n1"),
        base.host_port(80),
        base.requests({GPU: "1"}),
        base.requires_node(term(fields=[expression("metadata.name", "In", "n2")])),
        base.prefers_node(5, term(expression(HOST, "In", "n0"))),
        base.label(WEB).prefers_pods(5, pod_term(HOST, WEB), anti=True),
        base.label(WEB).requires_pods(pod_term(HOST, WEB), anti=True),
        base.label(WEB).spreads(HOST, soft=True, labelSelector={"matchLabels": WEB}),
        *[base] * 8,
    ]


def matches_full_searches(seed: int) -> bool:
    """Schedule a random cluster with and without sharing, and compare all scores and placements."""
    rng, bench = Random(seed), Bench()
    for name in ("n0", "n1", "n2", "n3", "n4"):
        size = {"cpu": str(rng.randint(2, 9)), "memory": "16Gi", "pods": str(rng.randint(3, 9)), GPU: "3"}
        bench.state.set_node(node(name).capacity(size).build())
        if rng.random() < 0.4:
            bench.add(pod(f"old-{name}").cpu(str(rng.randint(0, 2))).on(name).terminating())
    bench.state.nominations.add(info(pod("other").cpu("2"), bench.state), "n3")
    for group in "abcd":
        members = [variants(member(f"{group}{i}", role=rng.choice(["", "w", "w"])).memory("1Gi")) for i in range(6)]
        usual = rng.randrange(len(members[0]))
        pods = [each[usual] if rng.random() < 0.8 else rng.choice(each) for each in members]
        bench.group(group, rng.randint(1, 6), *pods)
    engine = bench.engine("allocate", TIERS[seed % len(TIERS)])
    engine.keep_scores = True
    shared = engine.run_session(dry_run=True)
    with patch.object(ReplicaSearch, "advance", return_value=False):
        full = engine.run_session(dry_run=True)
    assert not full.errors
    return (shared.scores, shared.binds, shared.pipelined) == (full.scores, full.binds, full.pipelined)


def test_shared_searches_match_full_ones() -> None:
    assert [seed for seed in SEEDS if not matches_full_searches(seed)] == []


@pytest.mark.parametrize(("owner", "method"), [(Ranking, "replace"), (SessionNodes, "has_room")])
def test_the_comparison_detects_stale_results(owner: type, method: str) -> None:
    with patch.object(owner, method, return_value=True):
        assert not all(map(matches_full_searches, SEEDS))


def test_gangs_that_differ_only_in_labels_need_one_full_search() -> None:
    bench = Bench(20, 20)
    for group in "ab":
        bench.group(group, 3, *(member(f"{group}{index}", role="worker").label(index=index) for index in "012"))
    with patch.object(SessionNodes, "filter", autospec=True, side_effect=SessionNodes.filter) as searches:
        assert len(bench.run("allocate", TIERS[0]).binds) == 6
    assert searches.call_count == 1
