"""Which pods fit on a node."""

import pytest

from tests.contrib.node_resource_topology.numa import NIC, Cluster, cpus, pod, topology

CELLS = cpus(4, "8Gi", nic=1, pages="1Gi"), cpus(6, "4Gi", nic=2)
POD, APP = "cannot align pod", "cannot align container"


@pytest.mark.parametrize(
    ("manifest", "in_pod_scope", "in_container_scope"),
    [
        (pod({}), "", ""),
        (pod(cpus(6, "4Gi")), "", ""),
        (pod(cpus("6001m")), POD, APP),
        (pod(cpus(1, "9Gi")), POD, APP),
        (pod(cpus(5, "5Gi")), POD, APP),
        (pod(cpus(4, pages="1Gi")), "", ""),
        (pod(cpus(1, pages="2Gi")), POD, APP),
        (pod(cpus(5, pages="2Mi")), POD, APP),
        (pod(cpus(1, nic=3)), POD, APP),
        (pod(cpus(1) | {"example.com/absent": "0"}), "", ""),
        (pod(cpus(1) | {"example.com/absent": "1"}), POD, APP),
        (pod(cpus(1) | {"example.com/licence": "5", "ephemeral-storage": "1Ti"}), "", ""),
        (pod(cpus(40, "40Gi", nic=2), guaranteed=False), "", ""),
        (pod(cpus(1, nic=3), guaranteed=False), POD, APP),
        (pod(cpus(1, nic=2, pages="2Mi"), guaranteed=False), POD, APP),
        (pod({NIC: "2"}), "", ""),
        (pod({NIC: "2"}, {NIC: "1"}), POD, ""),
        (pod({NIC: "2"}, {NIC: "2"}), POD, APP),
        (pod(cpus(4), cpus(6)), POD, ""),
        (pod(cpus(3), cpus(5), cpus(2)), POD, APP),
        (pod(cpus(6), init=[cpus(6), cpus(6)]), "", ""),
        (pod(cpus(9), init=[cpus(7)]), POD, "cannot align init container"),
        (pod(cpus(1), sidecars=[cpus(7)]), POD, "cannot align sidecar container"),
        (pod(cpus(6), overhead={"cpu": "100m"}), POD, ""),
    ],
)
def test_both_scopes(manifest, in_pod_scope, in_container_scope):
    cluster = Cluster(topology(*CELLS, name="a", scope="pod"), topology(*CELLS, name="b"))
    assert cluster.messages(manifest) == {"a": in_pod_scope, "b": in_container_scope}


def test_other_policies_and_nodes_without_a_topology_take_any_pod():
    cluster = Cluster(*(topology(*CELLS, name=each, policy=each) for each in ("none", "best-effort", "restricted")))
    cluster.add_node("plain")
    assert set(cluster.messages(pod(cpus(9))).values()) == {""}


@pytest.mark.parametrize("scope", ["pod", "container"])
def test_a_resource_that_no_cell_reports_is_no_reason_to_refuse(scope):
    cluster = Cluster(topology({"cpu": "4"}, {"cpu": "4"}, scope=scope))
    assert cluster.message(pod(cpus(2, "64Gi", pages="1Gi"), cpus(2))) == ""
    assert cluster.message(pod(cpus(5))).startswith("cannot align")


def test_an_invalid_object_affects_only_its_node():
    cluster = Cluster(topology({"cpu": "plenty"}), topology(*CELLS, name="good"))
    assert cluster.messages(pod(cpus(1))) == {"n": "invalid node topology data", "good": ""}
    assert cluster.message(pod({})) == ""
