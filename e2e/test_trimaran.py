"""The load-aware plugins on the real API server, with a real Prometheus."""

import json
import socket
import subprocess
import sys
import time
from contextlib import ExitStack

import pytest
import yaml

from e2e import tools
from e2e.barriers import wait_for_nodes
from e2e.berth import ACCOUNT, NAMESPACE, ROOT, Berth, configuration, placements, pod
from e2e.controlplane import wait_until
from e2e.controlplane.process import Process, free_port
from e2e.forwarding import ForwardingNode
from scheduler.contrib.trimaran.prometheus import CPU_SERIES, MEMORY_SERIES

RBAC = "rbac.authorization.k8s.io"
TOKEN = "token-for-prometheus"
ELECTION = {"leaderElect": True, "resourceName": "berth"}
LEASE = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/berth"
NODE_METRICS = {  # stands in for metrics-server's aggregated API, at the same path
    "apiVersion": "apiextensions.k8s.io/v1",
    "kind": "CustomResourceDefinition",
    "metadata": {"name": "nodes.metrics.k8s.io", "annotations": {"api-approved.kubernetes.io": "unapproved"}},
    "spec": {
        "group": "metrics.k8s.io",
        "scope": "Cluster",
        "names": {"plural": "nodes", "kind": "NodeMetrics"},
        "versions": [
            {
                "name": "v1beta1",
                "served": True,
                "storage": True,
                "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}},
            }
        ],
    },
}


def profile(name, plugin, **args):
    score = {"disabled": [{"name": "*"}], "enabled": [{"name": plugin}]}
    return {"schedulerName": name, "plugins": {"score": score}, "pluginConfig": [{"name": plugin, "args": args}]}


def cli(*arguments):
    command = [sys.executable, "-m", "scheduler", *arguments]
    result = subprocess.run(command, capture_output=True, text=True, cwd=ROOT, timeout=60)
    assert result.returncode == 0, result.stderr
    return result.stdout


def grant(api, cleanup, name, rules, account):
    common = {"apiVersion": f"{RBAC}/v1", "metadata": {"name": name}}
    binding = {"roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": name}, "subjects": [account]}
    for item in ({"kind": "ClusterRole", "rules": rules}, {"kind": "ClusterRoleBinding", **binding}):
        cleanup.callback(api.delete, api.path(api.create({**common, **item})))


def is_established(crd):
    conditions = crd["status"].get("conditions") or ()
    return any((each["type"], each["status"]) == ("Established", "True") for each in conditions)


def start_prometheus(directory, port, cpu):
    """Start Prometheus with ten minutes of history, in which each node's CPU alternates between two ratios."""
    now, lines = int(time.time()), []
    for series, ratios in ((CPU_SERIES, cpu), (MEMORY_SERIES, dict.fromkeys(cpu, (0.01, 0.01)))):
        for name, pair in ratios.items():
            lines += [f'{series}{{instance="{name}"}} {pair[step % 2]} {now - 600 + 60 * step}' for step in range(10)]
    history, data, config = directory / "history.txt", directory / "data", directory / "prometheus.yaml"
    history.write_text("\n".join([*lines, "# EOF\n"]))
    config.write_text("scrape_configs: []\n")
    backfill = [tools.binary("promtool"), "tsdb", "create-blocks-from", "openmetrics", history, data]
    subprocess.run(backfill, check=True, capture_output=True)
    flags = [f"--config.file={config}", f"--storage.tsdb.path={data}", f"--web.listen-address=127.0.0.1:{port}"]
    return Process("prometheus", [tools.binary("prometheus"), *flags], directory / "prometheus.log")


@pytest.mark.usefixtures("rights", "kubelet_stand_in")
def test_load_sources_appear_and_fail_while_berth_runs(control_plane, emptied, add_nodes, tmp_path):
    api, port = control_plane.api, free_port()
    idle, warm, jumpy = nodes = add_nodes(3, cpu="10", labels={"load": "aware"})
    provider = {"type": "Prometheus", "address": f"http://127.0.0.1:{port}", "token": TOKEN}
    profiles = [
        profile("berth", "TargetLoadPacking", metricProvider=provider),
        profile("risk", "LoadVariationRiskBalancing", metricProvider=provider),
        profile("api", "TargetLoadPacking"),
    ]
    config = configuration(profiles=profiles, leaderElection=ELECTION)
    file, admin = control_plane.directory / "trimaran.yaml", f"--kubeconfig={control_plane.kubeconfig()}"
    account = {"kind": "ServiceAccount", "namespace": NAMESPACE, "name": ACCOUNT}
    source = f"Prometheus at {provider['address']}"

    def place(name, scheduler="berth", cpu="400m"):
        api.create(pod(name, emptied, scheduler=scheduler, cpu=cpu, nodeSelector={"load": "aware"}))
        return wait_until(f"{name} is bound", lambda: placements(control_plane, emptied)[name])

    def logged(text, after=0):
        wait_until(f"the log says {text}", lambda: text in berth.log[after:], timeout=60)

    with ExitStack() as cleanup:
        grant(
            api, cleanup, "trimaran-reader", [{"nonResourceURLs": ["/metrics", "/configz"], "verbs": ["get"]}], account
        )
        forwarding = cleanup.enter_context(ForwardingNode(control_plane, "forwards-load"))
        cleanup.callback(api.delete, LEASE)
        berth = cleanup.enter_context(Berth(control_plane, name="trimaran", config=config))
        forwarding.stand_for(NAMESPACE, "berth-trimaran-0", berth.port, hostname=socket.gethostname())
        cleanup.callback(api.delete, f"/api/v1/namespaces/{NAMESPACE}/pods/berth-trimaran-0", grace=0)
        wait_for_nodes(control_plane, idle, "berth")

        # Neither source works yet.
        assert {place("blind", cpu="0"), place("blind-api", "api", cpu="0")} <= set(nodes)
        logged("check the server and metricProvider.address; scheduling continues without its data")
        logged("cannot list nodes.metrics.k8s.io: grant the rules that `berth config rbac` prints")
        logged("TargetLoadPacking: nodes without load data score 0")

        cpu = {idle: (0.05, 0.05), warm: (0.3, 0.3), jumpy: (0.0, 0.08)}
        prometheus = start_prometheus(tmp_path, port, cpu)
        cleanup.callback(prometheus.stop)
        rules = yaml.safe_load(cli("config", "rbac", f"--config={file}"))["rbac"]["extraRules"]
        grant(api, cleanup, "trimaran", rules, account)
        logged(f"Fetching from {source}")
        assert place("steady", "risk", cpu="100m") == idle  # jumpy has the lower mean
        assert place("first") == warm  # 36%
        assert place("second") == idle  # With the first, warm would pass the target.

        prometheus.stop()
        outage = len(berth.log)
        explanation = cli("explain", "pod", "second", "-n", emptied, "--node", warm, "-o", "json", admin)
        assert f"{warm} would go from 30% to 42% CPU, above the target of 40%" in explanation

        logged("install metrics-server")
        explanation = cli("explain", "pod", "blind-api", "-n", emptied, admin)
        assert "TargetLoadPacking: nodes without load data score 0" in explanation
        cleanup.callback(api.delete, api.path(api.create(NODE_METRICS)))
        wait_until("the metrics API", lambda: is_established(api.get(api.path(NODE_METRICS))))
        usage = {"apiVersion": "metrics.k8s.io/v1beta1", "kind": "NodeMetrics", "usage": {"cpu": "3", "memory": "1Gi"}}
        api.request("POST", "/apis/metrics.k8s.io/v1beta1/nodes", {**usage, "metadata": {"name": jumpy}})
        logged("Fetching from metrics.k8s.io")
        assert place("measured", "api") == jumpy
        simulated = json.loads(cli("simulate", "--from-cluster", f"--config={file}", "-o", "json", admin))
        missing = next(each["message"] for each in simulated["findings"] if each["subject"] == "TargetLoadPacking")
        assert idle in missing
        assert jumpy not in missing

        logged("scheduling continues with its last data", after=outage)
        assert place("during-outage") == idle
        explanation = cli("explain", "pod", "during-outage", "-n", emptied, "--node", warm, "-o", "json", admin)
        assert f"{source}: the request failed" in explanation
        token = control_plane.service_account_token(NAMESPACE, ACCOUNT)
        metrics, configz = (berth.get(path, token=token)[1] for path in ("/metrics", "/configz"))
        assert f'berth_feed_errors_total{{feed="{source}"}}' in metrics
        assert 'berth_load_unmeasured_nodes{plugin="TargetLoadPacking",profile="api"}' in metrics
        assert "(redacted)" in configz
        assert TOKEN not in berth.log + metrics + configz + explanation
        assert "self-check" not in berth.log
        assert berth.stop() == 0
