"""`--fill` counts whole objects of described kinds."""

from __future__ import annotations

import json

import pytest
import yaml

from scheduler.simulate import capacity
from tests.cli.runs import Run
from tests.simulate.kinds.samples import POD_COUNTS, description, sample, trainer, with_runtime

COSCHEDULING = {
    "apiVersion": "kubescheduler.config.k8s.io/v1",
    "kind": "KubeSchedulerConfiguration",
    "profiles": [
        {"plugins": {"multiPoint": {"enabled": [{"name": "Coscheduling"}], "disabled": [{"name": "PrioritySort"}]}}}
    ],
}
GANG = description("""
    roles: [{template: spec.template, replicas: spec.size}]
    gangs: [{api: Kubernetes, name: "${metadata.name}", spec: {priorityClassName: "${spec.tier}"}}]""")


def node(name, cpu="100", pods="100", **labels):
    metadata = {"name": name, "labels": {"kubernetes.io/hostname": name, **labels}}
    status = {"allocatable": {"cpu": cpu, "memory": "1Ti", "pods": pods}}
    return {"apiVersion": "v1", "kind": "Node", "metadata": metadata, "status": status}


def quota(**hard):
    return {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "q"}, "spec": {"hard": hard}}


class Fill(Run):
    """Runs `--fill` on lists of documents."""

    def status(self, cluster, copied, *flags):
        paths = [
            self.write(name, yaml.safe_dump_all(items)) for name, items in (("c.yaml", cluster), ("x.yaml", copied))
        ]
        return self("-f", paths[0], "--fill", paths[1], *flags)

    def result(self, cluster, copied, *flags):
        assert self.status(cluster, copied, *flags, "-o", "json") == 0, self.err
        return {"findings": []} | json.loads(self.out)


@pytest.fixture
def fill(tmp_path, capsys):
    return Fill(tmp_path, capsys)


@pytest.mark.parametrize(("kind", "pods"), POD_COUNTS.items())
def test_an_incomplete_copy_does_not_count(fill, kind, pods):
    document, *runtime = with_runtime(sample(kind))
    found = fill.result([node("a", pods=str(pods)), node("b", pods=str(2 * pods - 1)), *runtime], [document])
    assert (found["copies"], found["podsPerCopy"], found["ended"], found["binds"]) == (2, pods, True, "pods")
    assert sum(found["where"].values()) == 2 * pods
    assert found["message"].startswith("0/2 nodes are available: 2 Too many pods.")


def test_the_table_has_the_totals_of_a_copy(fill):
    assert fill.status([node("a", cpu="8"), node("b", cpu="4")], [sample("JobSet")]) == 0
    lines = fill.out.splitlines()
    assert lines[0].startswith("2 copies of default/x fit, on 2 of 2 nodes. cpu runs out first")
    assert lines[1] == "A copy has 5 pods. The next fails: 0/2 nodes are available: 2 Insufficient cpu."
    assert [line.split() for line in lines[4:6]] == [
        ["cpu", "5", "12", "2", "2", "2"],
        ["pods", "5", "200", "190", "40", "0"],
    ]
    assert ["NODE", "PODS"] in [line.split() for line in lines]


def test_each_copy_has_its_own_exclusive_domains(fill):
    document = sample("LeaderWorkerSet")
    document["metadata"]["annotations"] = {"leaderworkerset.sigs.k8s.io/exclusive-topology": "rack"}
    found = fill.result([node(name, rack=name) for name in "abcde"], [document])
    assert (found["copies"], found["binds"], found["reasons"][0]["plugin"]) == (2, "", "InterPodAffinity")
    assert list(found["where"].values()) == [3] * 4


def test_each_copy_has_its_own_coscheduling_group(fill):
    document = sample("PyTorchJob", runPolicy={"schedulingPolicy": {"minAvailable": 3}})
    found = fill.result([COSCHEDULING, node("a", cpu="11")], [document])
    assert (found["copies"], found["ended"], found["where"], found["findings"]) == (3, True, {"a": 9}, [])
    assert found["reasons"][0]["plugin"] == "Coscheduling"


def test_a_gang_has_its_priority_and_does_not_preempt(fill):
    high = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": "high"}, "value": 9}
    document = trainer("{size: 3, tier: high, template: POD}")
    document["spec"]["template"]["spec"]["priorityClassName"] = "high"
    spec = {"nodeName": "a", "containers": [{"name": "c", "resources": {"requests": {"cpu": "3"}}}]}
    low = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "low"}, "spec": spec}
    found = fill.result([GANG, high, node("a", cpu="11"), low], [document], "--feature-gates", "GenericWorkload=true")
    assert (found["copies"], found["binds"], found["findings"]) == (2, "cpu", [])


def test_a_quota_rejects_a_whole_copy(fill):
    found = fill.result([node("a"), quota(pods="14")], [sample("JobSet")])
    assert (found["copies"], found["rejected"], found["where"]) == (2, True, {"a": 10})
    assert fill.result([node("a"), quota(pods="4")], [sample("JobSet")])["copies"] == 0


@pytest.mark.parametrize(("flags", "copies"), [([], 2), (["--fill-limit", "3"], 3), (["--at-least", "4"], 4)])
def test_stops_at_the_bound(fill, monkeypatch, flags, copies):
    monkeypatch.setattr(capacity, "DEFAULT_FILL_PODS", 12)
    found = fill.result([node("a")], [sample("JobSet")], *flags)
    assert (found["copies"], found["ended"]) == (copies, False)


def test_gated_pods_are_an_error(fill):
    document = trainer("{size: 1, template: POD}")
    document["spec"]["template"]["spec"]["schedulingGates"] = [{"name": "wait"}]
    assert fill.status([GANG, node("a")], [document]) == 2
    assert "x.yaml: its pods are gated" in fill.err
