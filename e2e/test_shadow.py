"""`berth shadow` on the real API server: it passes kube-scheduler and fails a random binder."""

from __future__ import annotations

import json
import signal
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING, Any

import pytest

from e2e import berth
from e2e.barriers import wait_for_permission
from e2e.shadow_controls import kube_scheduler, run_control, shadow
from scheduler.version import KUBERNETES_VERSION

if TYPE_CHECKING:
    from e2e.controlplane import ControlPlane

PODS = 1000
READER = "shadow-reader"
ZONE, HOST = "topology.kubernetes.io/zone", "kubernetes.io/hostname"


@pytest.fixture
def cluster(vacant: ControlPlane) -> ControlPlane:
    """A control plane without nodes or pods, which READER may read."""
    _may_read(vacant)
    wait_for_permission(vacant, READER, verb="list", resource="pods")
    return vacant


def _may_read(cluster: ControlPlane) -> None:
    """The rights that the documentation asks for, and no more."""
    group = "rbac.authorization.k8s.io"
    rules = [
        {"apiGroups": [""], "resources": [*_CORE], "verbs": ["list", "watch"]},
        {"apiGroups": ["apps"], "resources": ["replicasets", "statefulsets"], "verbs": ["list", "watch"]},
        {"apiGroups": ["policy"], "resources": ["poddisruptionbudgets"], "verbs": ["list", "watch"]},
        {"apiGroups": ["storage.k8s.io"], "resources": [*_STORAGE], "verbs": ["list", "watch"]},
        {"apiGroups": ["resource.k8s.io"], "resources": ["deviceclasses"], "verbs": ["list", "watch"]},
    ]
    metadata = {"name": READER}
    cluster.api.apply({"apiVersion": f"{group}/v1", "kind": "ClusterRole", "metadata": metadata, "rules": rules})
    cluster.api.apply(
        {
            "apiVersion": f"{group}/v1",
            "kind": "ClusterRoleBinding",
            "metadata": metadata,
            "roleRef": {"apiGroup": group, "kind": "ClusterRole", "name": READER},
            "subjects": [{"kind": "User", "name": READER, "apiGroup": group}],
        }
    )


_CORE = (
    "nodes",
    "pods",
    "namespaces",
    "services",
    "replicationcontrollers",
    "persistentvolumes",
    "persistentvolumeclaims",
)
_STORAGE = ("storageclasses", "csidrivers", "csinodes", "csistoragecapacities", "volumeattachments")


def _pod(number: int, namespace: str) -> dict[str, Any]:
    """One of eight kinds of pods, with every constraint of the default profile that needs no volumes."""
    kind = number % 8
    app = f"app-{kind}"
    selector = {"matchLabels": {"app": app}}
    spec: dict[str, Any] = {}
    if kind == 1:
        spread = {"topologyKey": ZONE, "maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule", "labelSelector": selector}
        spec["topologySpreadConstraints"] = [spread]
    elif kind == 2:
        spread = {"topologyKey": HOST, "maxSkew": 2, "whenUnsatisfiable": "ScheduleAnyway", "labelSelector": selector}
        spec["topologySpreadConstraints"] = [spread]
    elif kind == 3:
        term = {"topologyKey": HOST, "labelSelector": selector}
        spec["affinity"] = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    elif kind == 4:
        term = {"weight": 50, "podAffinityTerm": {"topologyKey": ZONE, "labelSelector": selector}}
        spec["affinity"] = {"podAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [term]}}
    elif kind == 5:
        spec["nodeSelector"] = {"disk": "ssd"}
    elif kind == 6:
        spec["tolerations"] = [{"key": "dedicated", "operator": "Exists"}]
        expression = {"key": "disk", "operator": "Exists"}
        preference = {"weight": 10, "preference": {"matchExpressions": [expression]}}
        spec["affinity"] = {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [preference]}}
    body = berth.pod(f"{app}-{number}", namespace, scheduler="default-scheduler", cpu=f"{100 + 50 * kind}m", **spec)
    body["metadata"]["labels"] = {"app": app}
    return body


@pytest.mark.timeout(300)
def test_a_thousand_pods_of_kube_scheduler_are_all_accounted_for(cluster: ControlPlane) -> None:
    """On 160 nodes, of which kube-scheduler scores 100."""
    namespace = "default"
    nodes = cluster.add_nodes(120, zones=3)
    cluster.add_nodes(30, prefix="big", zones=3, cpu="32", memory="64Gi", labels={"disk": "ssd"})
    taint = {"key": "dedicated", "value": "batch", "effect": "NoSchedule"}
    cluster.add_nodes(10, prefix="batch", zones=2, taints=[taint])
    with (
        ThreadPoolExecutor(1) as pool,
        kube_scheduler(cluster, nodes[0]),
        shadow(cluster.kubeconfig(READER), "-o", "jsonl", f"--decisions={PODS}", "--for=4m") as process,
    ):
        # The output is read meanwhile, because a full pipe would stop the observer.
        reading = pool.submit(process.communicate, timeout=270)
        cluster.api.create_all(_pod(number, namespace) for number in range(PODS))
        output, errors = reading.result()
    assert process.returncode == 0, errors
    *lines, last = output.splitlines()
    observations, report = [json.loads(line) for line in lines], json.loads(last)
    print(report["outcomes"])
    different = [line for line in observations if line["outcome"] == "Different"]
    assert not different, [(line["pod"], line["agreement"]) for line in different]
    assert report["observed"] == len(observations) >= PODS
    assert report["agreement"] == 1.0
    assert report.get("skipped", 0) == report.get("failed", 0) == 0
    # Most decisions agree as they are; where they don't, it is said what had to be assumed.
    assert all(line.get("detail") for line in observations if line["outcome"] != "Agreed")
    assert report["decisionTime"]["p50"] > 0
    placed = {line["pod"]: line["node"] for line in observations if line.get("node")}
    bound = {f"{namespace}/{name}": node for name, node in berth.placements(cluster, namespace).items() if node}
    assert placed.items() <= bound.items()


def test_another_configuration_is_told_apart_with_the_plugins_behind_it(cluster: ControlPlane) -> None:
    """kube-scheduler spreads by least allocated; compared with packing by most allocated, it does not agree."""
    file = cluster.directory / "most-allocated.yaml"
    arguments = {"scoringStrategy": {"type": "MostAllocated", "resources": [{"name": "cpu", "weight": 1}]}}
    profile = {
        "schedulerName": "default-scheduler",
        "percentageOfNodesToScore": 100,
        "pluginConfig": [{"name": "NodeResourcesFit", "args": arguments}],
    }
    file.write_text(json.dumps(berth.configuration(profiles=[profile])))
    code, report = run_control(cluster, f"--config={file}", "--fail-below=90", at_random=False, burst=True)
    assert report["outcomes"]["Different"] > 50, report
    assert "NodeResourcesFit" in report["behind"]
    assert code == 1


def test_kube_scheduler_agrees_exactly_one_pod_at_a_time(cluster: ControlPlane) -> None:
    code, report = run_control(cluster, "--fail-below=100", at_random=False, burst=False)
    assert (code, report["exactAgreement"], report["observed"]) == (0, 1.0, 100), report
    assert report["clusterVersion"] == KUBERNETES_VERSION
    assert "versionWarning" not in report


def test_queue_order_explains_a_whole_burst_of_kube_scheduler(cluster: ControlPlane) -> None:
    _, report = run_control(cluster, at_random=False, burst=True)
    assert report["outcomes"]["Agreed"] + report["outcomes"]["OtherOrder"] == 100, report


@pytest.mark.parametrize("burst", [False, True], ids=["one at a time", "burst"])
def test_a_random_binder_fails(cluster: ControlPlane, *, burst: bool) -> None:
    code, report = run_control(cluster, "--fail-below=40", at_random=True, burst=burst)
    assert (code, report["observed"]) == (1, 100), report
    assert report["outcomes"]["Different"] > 55, report
    assert burst or report["outcomes"]["OtherOrder"] == 0


def test_it_fails_if_no_decision_was_seen(cluster: ControlPlane) -> None:
    with shadow(cluster.kubeconfig(READER), "--for=100ms", "--fail-below=99") as process:
        output, _ = process.communicate(timeout=60)
    assert (process.returncode, output) == (1, "No decision of default-scheduler was seen.\n")


def test_ctrl_c_ends_it_with_the_report(cluster: ControlPlane) -> None:
    (node,) = cluster.add_nodes(1)
    with kube_scheduler(cluster, node), shadow(cluster.kubeconfig(READER), "-o", "jsonl") as process:
        cluster.api.create(berth.pod("one", "default", scheduler="default-scheduler"))
        assert process.stdout is not None
        assert json.loads(process.stdout.readline())["pod"] == "default/one"
        process.send_signal(signal.SIGINT)
        output, _ = process.communicate(timeout=60)
    assert (process.returncode, json.loads(output)["observed"]) == (0, 1)
