"""Scores for an extended resource that devices back."""

from scheduler.config.args.scoring import ResourceSpec
from scheduler.plugins.noderesources import device_amounts
from scheduler.plugins.noderesources.balanced_allocation import BalancedAllocation
from tests.builders import node, pod
from tests.fakes.devices import allocated, claim, cluster_with, device_class, gpus, resource_slice
from tests.plugins.harness import cycle_of, raw_scores

GPU = "example.com/gpu"
RESOURCES = (ResourceSpec(name="cpu", weight=1), ResourceSpec(name=GPU, weight=1))


def test_devices_score_like_a_device_plugin_and_an_allocation_invalidates_the_scores():
    cluster = cluster_with(device_class(extendedResourceName=GPU), resource_slice("dra", gpus(4)), nodes="")
    for name in ("dra", "none", "plugin"):
        cluster.set_node(node(name).capacity(cpu="8", **{GPU: "4" if name == "plugin" else "0"}).build())
    plugin, cycle = BalancedAllocation(RESOURCES), cycle_of(cluster, pod("p").requests({"cpu": "1", GPU: "2"}))
    scores, epoch = raw_scores(plugin, cycle), plugin.epoch(cycle)
    assert scores["dra"] == scores["plugin"] != scores["none"]
    assert plugin.epoch(cycle) == epoch
    cluster.set_object("ResourceClaim", claim("old", status=allocated("dra", "gpu-0")))
    assert plugin.epoch(cycle) != epoch


def test_devices_are_watched_only_if_an_extended_resource_is_scored():
    assert (len(device_amounts.watches(RESOURCES)), device_amounts.watches(RESOURCES[:1])) == (3, ())
