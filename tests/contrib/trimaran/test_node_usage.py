"""Volcano's usage plugin in `berth simulate` and `berth config rbac`."""

import json
import subprocess
import sys

import pytest

from tests.contrib.trimaran.loads import node_metrics

CONF = {
    "actions": "enqueue, allocate",
    "tiers": [{"plugins": [{"name": "gang"}, {"name": "usage"}]}],
    "metrics": {"type": "prometheus_adaptor"},
}


@pytest.fixture
def berth(tmp_path):
    def run(*arguments, conf=CONF, objects=()):
        (tmp_path / "conf").write_text(json.dumps(conf))
        command = [sys.executable, "-m", "scheduler", *arguments, "--volcano-conf", tmp_path / "conf", "-o", "json"]
        text = json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})
        result = subprocess.run(command, input=text, capture_output=True, text=True, timeout=100)
        assert result.returncode == 0, result.stderr
        return json.loads(result.stdout)

    return run


def manifest(kind, name, **fields):
    return {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, **fields}


def test_a_simulation_reads_node_metrics_of_any_age_and_names_the_nodes_without(berth):
    status = {"allocatable": {"cpu": "10", "memory": "10Gi", "pods": "9"}}
    spec = {"schedulerName": "volcano", "containers": [{"name": "c", "resources": {"requests": {"cpu": "2"}}}]}
    objects = [manifest("Node", name, status=status) for name in ("busy", "calm", "hot", "unknown")]
    objects += [manifest("Pod", f"p{n}", spec=spec) for n in range(3)]
    objects += [manifest("Pod", "measured", spec={**spec, "nodeName": "calm"})]
    loads = {"busy": "3", "calm": "1", "hot": "9"}
    objects += [node_metrics(name, cpu, timestamp="2020-01-01T00:00:00Z") for name, cpu in loads.items()]
    report = berth("simulate", "-f", "-", objects=objects)
    assert sorted(pod["node"] for pod in report["decisions"]) == ["busy", "calm", "calm"]
    assert "nodes without NodeMetrics score 0: unknown" in [finding["message"] for finding in report["findings"]]


def test_only_the_adaptor_needs_permissions(berth):
    def granted(conf):
        rules = berth("config", "rbac", conf=conf)["rbac"]["extraRules"]
        return [(*rule["resources"], *rule["verbs"]) for rule in rules if "metrics" in rule["apiGroups"][0]]

    assert granted(CONF) == [("nodes/node_cpu_usage_avg", "get"), ("nodes/node_memory_usage_avg", "get")]
    assert granted(CONF | {"metrics": {"type": "prometheus", "address": "http://127.0.0.1:9"}}) == []
    assert granted(CONF | {"tiers": []}) == []
