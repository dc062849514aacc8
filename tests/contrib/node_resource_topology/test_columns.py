"""The arrays follow changes to nodes and topologies."""

import numpy as np
from hypothesis import given
from hypothesis import strategies as st

from scheduler.contrib.node_resource_topology.columns import Columns
from tests.contrib.node_resource_topology.numa import Cluster, cpus, pod, topology

STEP = st.tuples(
    st.sampled_from(["add", "remove", "publish", "withdraw"]),
    st.sampled_from("abc"),
    st.lists(st.builds(cpus, st.integers(1, 4), nic=st.integers(0, 1)) | st.just({"cpu": "3"}), max_size=4),
)


@given(st.lists(STEP, max_size=12))
def test_updated_columns_equal_new_ones(steps):
    cluster, manifest = Cluster(), pod(cpus(3, nic=1))
    for action, name, cells in steps:
        if action == "publish":
            cluster.publish(topology(*cells, name=name))
        else:
            {"add": cluster.add_node, "remove": cluster.state.remove_node, "withdraw": cluster.withdraw}[action](name)
        updated, kept = (cluster.messages(manifest), cluster.scores(manifest)), cluster.plugin
        cluster.plugin = cluster.new_plugin()
        assert updated == (cluster.messages(manifest), cluster.scores(manifest))
        cluster.plugin = kept


def test_an_update_reads_only_its_node(monkeypatch):
    cluster, read = Cluster(*(topology(cpus(4), name=f"n{index}") for index in range(20))), []
    cluster.messages(pod(cpus(3)))
    original = cluster.plugin.ledger.topology
    monkeypatch.setattr(cluster.plugin.ledger, "topology", lambda name: read.append(name) or original(name))
    cluster.publish(topology(cpus(2), name="n7"))
    assert [name for name, message in cluster.messages(pod(cpus(3))).items() if message] == read == ["n7"]


def test_results_are_computed_again_only_for_the_updated_node():
    cluster, computed = Cluster(*(topology(cpus(4), name=name) for name in "abc")), []
    columns = Columns(cluster.state, cluster.plugin.ledger)

    def usable():
        columns.refresh()
        return columns.results("key", np.arange(3), lambda rows: computed.append(rows.tolist()) or columns.usable[rows])

    assert usable().tolist() == [1, 1, 1]
    cluster.withdraw("b")
    assert (usable().tolist(), computed) == ([1, 0, 1], [[0, 1, 2], [1]])
