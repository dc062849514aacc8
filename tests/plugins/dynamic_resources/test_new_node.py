"""The devices of a suggested node."""

from contextlib import ExitStack

from scheduler.explain.whynot.suggestions.nodes import copy_of
from scheduler.explain.whynot.verifier import Verifier, applied
from tests.builders import node, pod
from tests.explain.whynot.cluster import Cluster
from tests.fakes.devices import allocated, claim, device_class, exactly, gpus, resource_slice, user


def cluster(owner: str, wanted: int) -> Cluster:
    """Return a node with two devices, one held by a pod of `owner` and one by another claim."""
    holder = pod("agent").uid("agent").on("n").owned_by(owner, "agent")
    holder = holder.set("status.resourceClaimStatuses", [{"name": "gpu", "resourceClaimName": "agent"}])
    held = [claim("agent", status=allocated("n", "gpu-0")), claim("other", status=allocated("n", "gpu-1"))]
    objects = [device_class(), resource_slice("n", gpus(2)), *held, claim("p", exactly(count=wanted))]
    return Cluster([node("n")], [holder], objects)


def new_nodes(made: Cluster) -> list:
    return [one.change for one in made.found(user("p")) if one.change.kind == "addNode"]


def test_a_daemon_set_takes_its_devices_on_the_new_node_too():
    assert not new_nodes(cluster("DaemonSet", 2))
    assert new_nodes(cluster("DaemonSet", 1))
    assert new_nodes(cluster("ReplicaSet", 2))


def test_each_further_node_has_devices_of_its_own():
    made = cluster("DaemonSet", 1)
    (first,) = new_nodes(made)
    copies = [copy_of(first, number) for number in range(3)]
    with ExitStack() as stack:
        for one in copies:
            stack.enter_context(applied(made.state, one))
        feasible = Verifier(made.state, made.profile, made.info(user("p"))).survey().names
    assert feasible == sorted(one.new[0].metadata.name for one in copies)
    assert len(feasible) == 3
