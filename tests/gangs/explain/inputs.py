"""Manifests and flags for the three kinds of gang, and the commands that read them."""

from __future__ import annotations

import json
from pathlib import Path

from scheduler.cli.main import main

KUBERNETES, COSCHEDULING, VOLCANO = KINDS = "scheduling.k8s.io", "scheduling.x-k8s.io", "scheduling.volcano.sh"
RACK = "example.com/rack"
EXAMPLES = Path(__file__).parents[3] / "docs/examples"
FLAGS = {
    KUBERNETES: ["--feature-gates=GenericWorkload=true,TopologyAwareWorkloadScheduling=true"],
    COSCHEDULING: [f"--config={EXAMPLES / 'coscheduling/config.yaml'}"],
    VOLCANO: [f"--volcano-conf={EXAMPLES / 'volcano/scheduler.conf'}"],
}


def node(name, cpu=1, rack="", **spec):
    labels = {"kubernetes.io/hostname": name, **({RACK: rack} if rack else {})}
    status = {"allocatable": {"cpu": str(cpu), "memory": "64Gi", "pods": "110"}}
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": name, "labels": labels},
        "spec": spec,
        "status": status,
    }


def pod(name, cpu=1, **spec):
    container = {"name": "main", "image": "app", "resources": {"requests": {"cpu": str(cpu)}}}
    spec = {"schedulerName": "berth", "containers": [container], **spec}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "namespace": "default"}, "spec": spec}


def member(kind, group, name, cpu=1, **spec):
    manifest = pod(name, cpu, **spec)
    if kind == KUBERNETES:
        manifest["spec"]["schedulingGroup"] = {"podGroupName": group}
    elif kind == COSCHEDULING:
        manifest["metadata"]["labels"] = {f"{COSCHEDULING}/pod-group": group}
    else:
        manifest["metadata"]["annotations"] = {"scheduling.k8s.io/group-name": group}
        manifest["spec"]["schedulerName"] = "volcano"
    return manifest


def pod_group(kind, name, minimum, *, in_one_rack=False, **spec):
    if kind == KUBERNETES:
        spec["schedulingPolicy"] = {"gang": {"minCount": minimum}}
    else:
        spec["minMember"] = minimum
    if in_one_rack:
        spec["schedulingConstraints"] = {"topology": [{"key": RACK}]}
    version = "v1alpha1" if kind == COSCHEDULING else "v1beta1"
    metadata = {"name": name, "namespace": "default"}
    return {"apiVersion": f"{kind}/{version}", "kind": "PodGroup", "metadata": metadata, "spec": spec}


def gang(kind, name, size, cpu=1, *, in_one_rack=False, **spec):
    """Return a PodGroup that needs all its members, and the members, which get `spec`."""
    members = (member(kind, name, f"{name}-{index}", cpu, **spec) for index in range(size))
    return [pod_group(kind, name, size, in_one_rack=in_one_rack), *members]


class Commands:
    """Runs berth on manifests. `out` and `err` are the output of the last command."""

    def __init__(self, folder, capsys):
        self._folder, self._capsys = folder, capsys
        self.out = self.err = ""

    def file(self, manifests, name="input.json"):
        path = self._folder / name
        path.write_text(json.dumps(manifests))
        return str(path)

    def run(self, *arguments):
        status = main(list(arguments))
        self.out, self.err = self._capsys.readouterr()
        return status

    def json(self, *arguments):
        assert self.run(*arguments, "-o", "json") == 0, self.err
        return json.loads(self.out)

    def explain(self, manifests, name="g", *flags):
        return self.json("explain", "podgroup", name, "-f", self.file(manifests), *flags)

    def simulate(self, kind, manifests, *flags):
        return self.json("simulate", "-f", self.file(manifests), "--seed=1", *FLAGS[kind], *flags)

    def placed(self, kind, manifests, *flags):
        return {
            one["pod"].partition("/")[2] for one in self.simulate(kind, manifests, *flags)["decisions"] if one["node"]
        }


def helps(view):
    return {one["kind"]: one.get("change", {}) for one in view.get("helps", ())}
