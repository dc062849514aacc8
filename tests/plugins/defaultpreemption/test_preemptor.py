"""What all preempting plugins share."""

from scheduler.plugins.defaultpreemption.plugin import make
from tests.builders import state
from tests.contrib.capacity_scheduling.quotas import quota
from tests.contrib.preempting import Cluster, configuration, member
from tests.plugins.defaultpreemption.attempts import handle, rejected, small, there, wanting


def test_one_more_than_the_highest_victim_is_enough_by_default():
    cluster = state([small("a")], [there("x", "a", priority=3), there("y", "a", priority=7)])
    cycle, _ = rejected(cluster, wanting(priority=0))
    assert make(None, handle(cluster)).lowest_priority(cycle, cluster.pods.on_node("a")) == 8


async def test_the_second_plugin_preempts_and_is_previewed_if_the_first_cannot():
    plugins = {"multiPoint": {"enabled": [{"name": "CapacityScheduling"}]}}
    rig = Cluster(configuration("elastic-quotas", plugins=plugins), 1)
    rig.put(quota("a", 0), quota("b", 1), member("a/x", 1, 9, on="n1"), member("b/p"))
    preview = rig.preview("b/p")
    assert (preview.node, preview.not_asked) == ("n1", ())
    assert await rig.run() == {"b/p"}
