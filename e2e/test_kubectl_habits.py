"""kubectl's argument forms, and the suggested kubectl lines, on the real API server."""

import os
import subprocess
from itertools import takewhile

import pytest
import yaml

from e2e import berth, tools
from e2e.controlplane.api import wait_until
from scheduler.cli.main import main

TAINTS = {
    "taints": [{"key": "example.com/a", "value": "b", "effect": "NoSchedule"}, {"key": "c", "effect": "NoExecute"}]
}
GATES = {"schedulingGates": [{"name": "example.com/approval"}]}


@pytest.fixture(scope="module")
def kubectl():
    return tools.binary("kubectl")


@pytest.fixture(scope="module")
def cluster(spare):
    yield spare
    spare.clear()


@pytest.fixture(scope="module")
def flags(cluster):
    """Start Berth and return the flags that reach it. The kubeconfig works only with --context."""
    config = yaml.safe_load(cluster.kubeconfig().read_text())
    context, config["current-context"] = f"--context={config['current-context']}", "missing"
    path = cluster.directory / "team's config"
    path.write_text(yaml.safe_dump(config))
    with berth.Berth(cluster, context, kubeconfig=path) as running:
        server = f"--server=https://127.0.0.1:{running.port}"
        yield [context, f"--kubeconfig={path}", server, "--insecure-skip-tls-verify"]


@pytest.fixture
def ask(flags, capsys):
    def run(*arguments):
        main([*flags, *arguments])
        return "".join(capsys.readouterr())

    return run


@pytest.mark.parametrize(
    ("name", "node_spec", "pod_spec", "advice"),
    [
        ("cordon", {"unschedulable": True}, {}, "uncordoning"),
        ("taint", TAINTS, {}, "removing the taints"),
        ("tolerate", TAINTS, {}, "tolerations for"),
        ("label", {}, {"nodeSelector": {"disk": "ssd", "pool": "a"}}, "the labels"),
        ("gate", {}, GATES, "removing the scheduling gate"),
        ("pair", {"unschedulable": True}, GATES, "and uncordoning"),
    ],
)
def test_the_printed_lines_get_the_pod_bound(cluster, kubectl, ask, name, node_spec, pod_spec, advice):
    cluster.api.delete("/api/v1/nodes")
    (node,) = cluster.add_nodes(1, prefix=name)
    cluster.api.patch(f"/api/v1/nodes/{node}", {"spec": node_spec, "metadata": {"labels": {"disk": "hdd"}}})
    (marker,) = cluster.add_nodes(1, prefix=f"marker-{name}", cpu="1m")
    wait_until("Berth has seen the node changes", lambda: "0 pods" in ask("explain", f"no/{marker}"))
    cluster.api.create(berth.pod("web", cluster.create_namespace(name), **pod_spec))
    wait_until("the pod is explained", lambda: advice in ask("-n", name, "explain", "po/web"))
    lines = ask("-n", name, "explain", "po/web").partition(advice)[2].splitlines()[1:]
    assert berth.placements(cluster, name) == {"web": ""}

    env = {"PATH": f"{kubectl.parent}{os.pathsep}{os.defpath}", "HOME": str(cluster.directory)}
    for line in takewhile(lambda line: "--kubeconfig=" in line, lines):
        subprocess.run(["sh", "-c", line], env=env, check=True)
    wait_until("the pod is bound", lambda: berth.placements(cluster, name) == {"web": node})
    assert ask("explain", "pod/web", "-n", name, "--from-cluster").startswith(f"{name}/web is on {node}\n")


def test_workloads_and_selectors(cluster, ask):
    namespace = cluster.create_namespace("shop")
    pod = berth.pod("web-1", namespace, cpu="9999")
    labels = pod["metadata"]["labels"]
    spec = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod["spec"]}}
    owners = []
    for kind in ("Deployment", "ReplicaSet"):
        header = {"apiVersion": "apps/v1", "kind": kind}
        meta = {"name": "web", "namespace": namespace, "ownerReferences": owners}
        created = cluster.api.create({**header, "metadata": meta, "spec": spec})
        owners = [{**header, "name": "web", "uid": created["metadata"]["uid"], "controller": True}]
    pod["metadata"]["ownerReferences"] = owners
    cluster.api.create_all([pod, berth.pod("db-1", namespace, cpu="9999")])
    wait_until("both pods wait", lambda: "2 unschedulable" in ask("-n", namespace, "pending"))

    listed = ask("pending", "-n", namespace, "-l", "app in (web)", "-o", "wide")
    assert ("web-1" in listed, "db-1" in listed) == (True, False)
    for target in ("deployment.apps/web", "rs/web"):
        assert ask("explain", target, "-n", namespace).startswith("shop/web-1 is pending")
    for kind in ("sts", "ds", "rc", "job", "cj"):
        assert '"web" not found' in ask("explain", kind, "web", "-n", namespace)
