"""Simulations account for the cells of the pods that they place."""

import pytest

from scheduler.contrib.node_resource_topology.simulated import allocate
from scheduler.contrib.node_resource_topology.topology import read_topology
from scheduler.sdk import simulate
from tests.contrib.node_resource_topology.numa import NAME, NIC, Cluster, config, cpus, demand, node, pod, topology

CELLS = cpus(4, "8Gi"), cpus(4, "8Gi")


@pytest.mark.parametrize(
    "document",
    [
        config(),
        config(cacheResyncPeriodSeconds=5),
        config(discardReservedNodes=True),
        config({"filter": {"enabled": [{"name": NAME}]}}),
    ],
)
def test_successive_pods_use_up_the_cells(document):
    running = pod(cpus(3), name="counted", nodeName="n", schedulerName="other", phase="Running")
    pods = [pod(cpus(3), name=name) for name in "abc"]
    decisions = simulate([node(), topology(*CELLS), running, *pods], config=document, self_check=True)
    assert [decisions[f"default/{name}"].node for name in "abc"] == ["n", "n", None]
    assert "1 cannot align container" in decisions["default/c"].message


def test_misalignment_preempts_nothing():
    urgent = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": "up"}, "value": 9}
    pods = pod(cpus(3), name="low", nodeName="n", phase="Running"), pod(cpus(3), priorityClassName="up")
    decision = simulate([node(), topology(cpus(1)), urgent, *pods], config=config(), self_check=True)["default/p"]
    assert (decision.node, list(decision.victims)) == (None, [])


@pytest.mark.parametrize(
    ("manifest", "scope", "expected"),
    [
        (pod(cpus(1), cpus(3)), "container", [(0, "cpu", 1000), (1, "cpu", 3000)]),
        (pod(cpus(1), cpus(3)), "pod", [(1, "cpu", 1000), (1, "cpu", 3000)]),
        (pod(cpus(5), init=[cpus(1)]), "container", [(0, "cpu", 2000), (1, "cpu", 3000)]),
        (pod(cpus("1500m")), "container", []),
        (pod(cpus(1, nic=1), guaranteed=False), "container", [(1, NIC, 1)]),
    ],
)
def test_only_exclusive_resources_are_taken_from_the_lowest_cell_that_fits(manifest, scope, expected):
    found = read_topology(topology({"cpu": "2"}, {"cpu": "4", NIC: "1"}, scope=scope))
    assert allocate(found, demand(manifest)) == expected


def test_a_pod_that_is_put_back_returns_to_its_cell():
    cluster = Cluster(topology(*CELLS))
    cluster.plugin.begin_simulation()
    for name, amount in (("a", 4), ("b", 3)):
        cluster.place(pod(cpus(amount), name=name))
    assert cluster.message(pod(cpus(4))) == "cannot align container"
    before = cluster.plugin.ledger.topology("n")
    with cluster.state.what_if() as trial:
        for name in "ab":
            trial.remove(cluster.state.pods.get(name))
        assert cluster.message(pod(cpus(4))) == ""
    assert cluster.message(pod(cpus(4))) == "cannot align container"
    assert cluster.plugin.ledger.topology("n") == before


def test_an_invalid_object_is_a_finding():
    result = simulate([node(), topology({"cpu": "?"}), pod(cpus(1))], config=config())
    assert any("node n: its NodeResourceTopology is invalid" in each.message for each in result.findings)
