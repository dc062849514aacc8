"""Volcano's usage and cdp plugins on the real API server, with a real Prometheus and a stand-in for its adapter."""

import json
import ssl
import subprocess
import time
from contextlib import ExitStack, contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread

import pytest
import yaml

from e2e import tools
from e2e.berth import ACCOUNT, NAMESPACE, Berth, placements, pod
from e2e.controlplane import ControlPlane, HollowKubelet
from e2e.controlplane.process import Process, free_port
from e2e.test_trimaran import cli, grant
from e2e.volcano import CRDS, Workloads, eventually, grant_roles, install_crds, write_conf
from scheduler.api.times import format_time, parse_time
from scheduler.api.volcano import COOLDOWN_TIME, GROUP_NAME
from scheduler.contrib.trimaran.usage_feeds import GROUP

NODES = BUSY, FULL, CALM, IDLE = "node-0", "node-1", "node-2", "node-3"
SERVICE = {"namespace": "default", "name": "adapter"}


@pytest.fixture(scope="module")
def cluster(helm):
    with ControlPlane() as cluster, HollowKubelet(cluster.api):
        grant_roles(cluster, helm)
        install_crds(cluster, CRDS)
        assert tuple(cluster.add_nodes(4, cpu="10")) == NODES
        yield cluster


@pytest.fixture
def work(cluster, request):
    work = Workloads(cluster, cluster.create_namespace(request.node.name[:40].replace("_", "-").strip("-")))
    yield work
    work.api.delete(work.pods, grace=0)
    work.api.delete(work.groups)


def conf(*plugins, actions="enqueue, allocate", **metrics):
    return json.dumps({"actions": actions, "tiers": [{"plugins": [{"name": n} for n in plugins]}], "metrics": metrics})


def start_prometheus(directory, port, loads):
    """Start Prometheus with 15 minutes of node-exporter's series, for the given CPU and memory ratios."""
    start, series = int(time.time()) - 900, {}
    for name, (cpu, memory) in loads.items():
        labels = f'instance="{name}"'
        for core in (0, 1):
            series[f'node_cpu_seconds_total{{{labels},cpu="{core}",mode="idle"}}'] = 1e4, 1 - cpu
            series[f'node_cpu_seconds_total{{{labels},cpu="{core}",mode="user"}}'] = 1e4, cpu
        series[f"node_memory_MemAvailable_bytes{{{labels}}}"] = 1e9 * (1 - memory), 0
        series[f"node_memory_MemTotal_bytes{{{labels}}}"] = 1e9, 0
    lines = [
        f"{name} {first + slope * second} {start + second}"
        for name, (first, slope) in sorted(series.items())
        for second in range(0, 901, 30)
    ]
    history, data, config = directory / "history.txt", directory / "data", directory / "prometheus.yaml"
    history.write_text("\n".join([*lines, "# EOF\n"]))
    config.write_text("scrape_configs: []\n")
    backfill = [tools.binary("promtool"), "tsdb", "create-blocks-from", "openmetrics", history, data]
    subprocess.run(backfill, check=True, capture_output=True)
    flags = [f"--config.file={config}", f"--storage.tsdb.path={data}", f"--web.listen-address=127.0.0.1:{port}"]
    return Process("prometheus", [tools.binary("prometheus"), *flags], directory / "prometheus.log")


@contextmanager
def adapter(cluster, ratios):
    """Serve `ratios`, by node, as both metrics of the custom metrics API, behind the API server's aggregator."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            now = format_time(time.time())
            items = [{"describedObject": {"name": n}, "timestamp": now, "value": v} for n, v in ratios.items()]
            discovery = {"kind": "APIResourceList", "groupVersion": f"{GROUP}/v1beta2", "resources": []}
            body = json.dumps({"items": items} if "/nodes/" in self.path else discovery).encode()
            self.send_response(200 if self.path.startswith(f"/apis/{GROUP}/") else 404)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_):
            pass

    tls, api = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), cluster.api
    tls.load_cert_chain(cluster.directory / "server.crt", cluster.directory / "server.key")
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server, ExitStack() as cleanup:
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        Thread(target=server.serve_forever, daemon=True).start()
        cleanup.callback(server.shutdown)
        external = {"type": "ExternalName", "externalName": "127.0.0.1"}
        spec = {"group": GROUP, "version": "v1beta2", "groupPriorityMinimum": 100, "versionPriority": 100}
        spec |= {"service": {**SERVICE, "port": server.server_port}, "insecureSkipTLSVerify": True}
        header = {"apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService"}
        for item in (
            {"apiVersion": "v1", "kind": "Service", "metadata": SERVICE, "spec": external},
            {**header, "metadata": {"name": f"v1beta2.{GROUP}"}, "spec": spec},
        ):
            cleanup.callback(api.delete, api.path(api.create(item)))
        yield


def test_usage_follows_its_source_through_reloads(cluster, work, tmp_path):
    port, file = free_port(), write_conf(cluster, conf("gang", "predicates"))

    def logged(text):
        eventually(f"the log says {text}", lambda: text in berth.log)

    def nodes_of(group, size):
        eventually(f"{group} is bound", lambda: work.bound(group) == size)
        return sorted(node for name, node in placements(cluster, work.namespace).items() if name.startswith(group))

    with Berth(cluster, f"--volcano-conf={file}", name="usage") as berth, ExitStack() as cleanup:
        source = {"type": "prometheus", "address": f"http://user:secret@127.0.0.1:{port}", "interval": "1h"}
        write_conf(cluster, conf("gang", "predicates", "usage", **source))
        logged("check the server and metrics.address; scheduling continues without its data")
        work.group("blind", 1)
        work.members("blind", 1, cpu="1m")
        assert nodes_of("blind", 1)

        loads = {BUSY: (0.9, 0), FULL: (0, 0.85), CALM: (0.3, 0.1), IDLE: (0.1, 0.1)}
        cleanup.callback(start_prometheus(tmp_path, port, loads).stop)
        logged("Fetching from node-exporter's series")
        work.group("gang", 3)
        work.members("gang", 3, cpu="2")
        assert nodes_of("gang", 3) == [CALM, IDLE, IDLE]  # each pod adds 14%
        work.group("held", 1)
        work.members("held", 1, cpu="9")
        work.wait_for_condition(f"{work.pods}/held-0", "1 the CPU load of the node exceeds the upper limit., 1 the mem")

        ratios = dict.fromkeys(NODES, "900m")
        cleanup.enter_context(adapter(cluster, ratios))
        work.api.delete(f"{work.pods}/held-0", grace=0)
        write_conf(cluster, conf("gang", "predicates", "usage", type="prometheus_adaptor", interval="1s"))
        logged("grant the rules that `berth config rbac` prints")
        rules = yaml.safe_load(cli("config", "rbac", f"--volcano-conf={file}"))["rbac"]["extraRules"]
        grant(work.api, cleanup, "usage", rules, {"kind": "ServiceAccount", "namespace": NAMESPACE, "name": ACCOUNT})
        logged(f"Fetching from {GROUP}")
        work.gang("late", 1)
        work.wait_for_condition(f"{work.pods}/late-0", "4 the CPU load of the node exceeds")
        ratios[FULL] = "100m"  # Nothing else changes.
        assert nodes_of("late", 1) == [FULL]
        assert berth.stop() == 0
        assert not [text for text in ("secret", "Traceback") if text in berth.log]


def test_the_end_of_a_cooldown_starts_a_preemption(cluster, work):
    file = write_conf(cluster, conf("gang", "cdp", "predicates", actions="enqueue, allocate, preempt"))
    size = {"cpu": "10", "nodeSelector": {"kubernetes.io/hostname": IDLE}}
    with Berth(cluster, f"--volcano-conf={file}", name="cooldown") as berth:
        work.group("first", 0)
        victim = pod("first-0", work.namespace, scheduler="volcano", **size)
        victim["metadata"]["annotations"] = {GROUP_NAME: "first", COOLDOWN_TIME: "15s"}
        work.api.create(victim)
        work.wait_for_status(f"{work.pods}/first-0", phase="Running")
        conditions = work.api.get(f"{work.pods}/first-0")["status"]["conditions"]
        (scheduled,) = (each["lastTransitionTime"] for each in conditions if each["type"] == "PodScheduled")
        work.group("second", 1)
        work.members("second", 1, **size)
        eventually("the second group is bound", lambda: work.bound("second"))
        assert time.time() >= parse_time(scheduled) + 15
        assert berth.stop() == 0
