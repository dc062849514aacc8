"""Changes pass between a world and a cluster."""

from scheduler.client.kinds import PODS
from scheduler.simulate.rollout.mirror import JournaledCluster, Mirror
from scheduler.simulate.world import World
from tests.builders import pod


def test_changes_pass_both_ways() -> None:
    world, cluster = World(()), JournaledCluster()
    mirror = Mirror(world, cluster, lambda item: item)
    for name in "abc":
        world.put(pod(name).build())
    world.drop(pod("c").build())
    assert [each.metadata.name for each in cluster.list(PODS)] == ["a", "b"]
    cluster.bind("default", "a", "", "n")
    cluster.delete(PODS, "default", "b")
    mirror.pull()
    assert {name: each.spec.node_name for (_, name), each in world.pods.items()} == {"a": "n"}
