"""Defaults and validation of the arguments."""

import pytest

from scheduler.contrib.node_resource_topology import NodeResourceTopologyMatchArgs
from scheduler.sdk import ConfigError, FeatureGates, simulate
from tests.contrib.node_resource_topology.numa import config, cpus, node, pod


def test_defaults():
    args = NodeResourceTopologyMatchArgs().defaulted(FeatureGates())
    assert args.scoring_strategy.type == "LeastAllocated"
    assert [(each.name, each.weight) for each in args.scoring_strategy.resources] == [("cpu", 1), ("memory", 1)]
    assert (args.cache_resync_period_seconds, args.discard_reserved_nodes) == (0, False)


def test_every_argument_and_extension_point_is_accepted():
    points = ("preFilter", "filter", "score", "reserve", "postBind")
    document = config(
        {point: {"enabled": [{"name": "NodeResourceTopologyMatch"}]} for point in points},
        apiVersion="kubescheduler.config.k8s.io/v1",
        kind="NodeResourceTopologyMatchArgs",
        scoringStrategy={"type": "LeastNUMANodes", "resources": [{"name": "cpu"}, {"name": "memory", "weight": -2}]},
        cacheResyncPeriodSeconds=5,
        discardReservedNodes=True,
        cache={"foreignPodsDetect": "None", "resyncMethod": "All", "informerMode": "Shared", "resyncScope": "All"},
        preemptionMode="Disabled",
    )
    assert simulate([node(), pod(cpus(1))], config=document)["default/p"].node == "n"


@pytest.mark.parametrize(
    ("args", "message"),
    [
        ({"scoringStrategy": {"type": "Random"}}, 'scoringStrategy.type: Invalid value: "Random": invalid Scoring'),
        ({"scoringStrategy": {"resources": [{"name": "cpu"}]}}, "invalid ScoringStrategyType"),
        ({"scoringStrategy": {"type": "MostAllocated", "resources": [{"weight": 2**60}]}}, r"\[0\].weight"),
        ({"preemptionMode": "Enabled"}, 'preemptionMode: Invalid value: "Enabled": Berth does not preempt'),
        ({"preemptionMode": "On"}, "invalid PreemptionMode"),
        ({"cache": {"resyncMethod": "Never"}}, "cache.resyncMethod"),
        ({"cache": {"resync": "All"}}, "unknown field.*cache.resync"),
    ],
)
def test_a_wrong_value_is_refused_by_name(args, message):
    with pytest.raises(ConfigError, match=message):
        simulate([], config=config(**args))
