"""Sub-groups, and topologies without the plugin."""

import pytest

from tests.volcano.engine_harness import Bench, member, names
from tests.volcano.topology.harness import SOFT, hard, members, parts


@pytest.mark.parametrize(("cpus", "least", "bound"), [(5, 1, 4), (5, 2, 4), (5, 3, 0), (6, 3, 6), (1, 0, 0)])
def test_sub_groups_are_bound_whole_and_only_with_min_sub_groups(cpus, least, bound):
    bench = Bench(cpus)
    bench.group("g", 1, *members("g", 6, per_part=2), subGroupPolicy=parts(2, least))
    assert names(bench.run().binds) == [f"g-w-{index}" for index in range(bound)]


@pytest.mark.parametrize(
    ("policy", "cause"),
    [
        ({"matchLabelKeys": []}, "has no matchLabelKeys"),
        ({"labelSelector": {"matchLabels": {"?": ""}}}, "labelSelector"),
    ],
)
def test_a_policy_that_can_match_no_pod_is_named(policy, cause):
    bench = Bench(4)
    bench.group("g", 1, *members("g", 2, per_part=2), subGroupPolicy=[parts(2, 1)[0] | policy])
    assert cause in bench.run().jobs["default/g"].holds[0].message


@pytest.mark.parametrize(("topology", "events"), [(hard(1), ["TopologyIgnored"]), (SOFT, [])])
def test_without_the_plugin_a_topology_restricts_nothing_and_a_hard_one_gets_an_event(topology, events):
    bench = Bench(1, 1)
    bench.group("g", 2, member("g0", on="n0"), member("g1"), networkTopology=topology)
    result = bench.run()
    assert (names(result.binds), [event.reason for event in result.events]) == (["g1"], events)


@pytest.mark.parametrize(("theirs", "ours", "evicted"), [(SOFT, None, ["v0"]), (None, SOFT, [])])
def test_a_group_with_a_topology_can_be_preempted_but_does_not_preempt(theirs, ours, evicted):
    bench = Bench(2)
    bench.group("v", 1, member("v0", on="n0"), member("v1", on="n0").priority(5), networkTopology=theirs)
    bench.group("g", 1, member("g0"), networkTopology=ours)
    assert names(bench.run("enqueue, allocate, preempt").evictions) == evicted


def test_a_gang_below_min_sub_groups_is_partly_bound():
    bench = Bench(2)
    bench.group("g", 1, member("g0", on="n0").label(part="0"), member("g1").label(part="0"), subGroupPolicy=parts(2, 1))
    assert bench.cache.jobs["default/g"].is_partly_bound()
