"""The plugin in a profile: explanations, reloads and the example."""

from pathlib import Path

import pytest

from scheduler.cli.main import main
from scheduler.framework.explain.survey import Survey
from scheduler.framework.runtime.profile import Profile
from tests.contrib.node_resource_topology.numa import NAME, Cluster, cpus, pod, topology

EXAMPLE = Path(__file__).parents[3] / "docs/examples/numa"


@pytest.mark.parametrize(
    ("flags", "texts"),
    [
        (
            "-o wide --self-check",
            [
                "default/router-new-3: 0/1 nodes are available: 1 cannot align pod.",
                "On worker, the pod needs 5 cpu in one NUMA cell, but node-0 has 3 cpu, node-1 has 3 cpu.",
                "one more node like worker",
            ],
        ),
        ("--add-nodes 1=worker --fail-on pending", ["not checked on worker-new-1", "--add-nodes does not copy"]),
    ],
)
def test_the_example(flags, texts, capsys):
    assert main(["simulate", "-f", str(EXAMPLE), *flags.split()]) == 0
    output = "".join(capsys.readouterr())
    assert [text for text in texts if text not in output] == []


def test_an_explanation_names_the_fix_for_a_missing_fingerprint():
    cluster = Cluster(topology(cpus(4)), cacheResyncPeriodSeconds=5)
    cluster.put(pod({}, name="alien", schedulerName="other"))
    profile = Profile("berth", plugins={NAME: cluster.plugin}, points={"filter": [NAME]}, weights={})
    (fact,) = cluster.plugin.facts(Survey(cluster.state, profile, cluster.cycle(pod(cpus(1))).pod), str)
    assert "enable the fingerprint in the exporter" in fact


@pytest.mark.parametrize("inherit", ["take_over", "copy_history"])
def test_reservations_survive_a_reload_and_count_in_the_self_check(inherit):
    cluster = Cluster(topology(cpus(4, "8Gi")), cacheResyncPeriodSeconds=5)
    cluster.place(pod(cpus(3), name="first"))
    former, cluster.plugin = cluster.plugin, cluster.new_plugin(cacheResyncPeriodSeconds=9)
    getattr(cluster.plugin, inherit)(former)
    assert cluster.message(pod(cpus(3))) == "cannot align container"
    assert former.ledger.resync() == (9 if inherit == "take_over" else 5)
