"""Without the over-reserve cache."""

from tests.contrib.node_resource_topology.numa import Cluster, cpus, pod, topology


def test_by_default_only_the_latest_object_counts():
    cluster = Cluster(topology(cpus(4)))
    cluster.place(pod(cpus(4), name="first"))
    assert cluster.message(pod(cpus(4))) == ""
    cluster.publish(topology(cpus(0)))
    assert cluster.message(pod(cpus(4))) == "cannot align container"
    cluster.withdraw("n")
    assert cluster.message(pod(cpus(4))) == ""


def test_a_reserved_node_is_discarded_until_each_pod_is_bound_or_unreserved():
    cluster = Cluster(topology(cpus(4)), topology(cpus(4), name="b"), discardReservedNodes=True)
    first, second = (cluster.place(pod(cpus(1), name=name)) for name in ("first", "second"))
    cluster.plugin.post_bind(first, "n")
    cluster.plugin.unreserve(first, "b")
    assert cluster.messages(pod(cpus(1))) == {"n": "invalid node topology data", "b": ""}
    cluster.plugin.unreserve(second, "n")
    assert cluster.message(pod(cpus(1))) == ""
