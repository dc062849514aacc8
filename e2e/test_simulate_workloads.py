"""Simulated admission, controllers and rollouts against the real ones."""

from __future__ import annotations

import json
from collections import Counter
from typing import TYPE_CHECKING, Any

import pytest

from e2e.controlplane import ControlPlane, HollowKubelet, wait_until
from e2e.controlplane.api import ApiError
from e2e.test_explain import run
from e2e.workloads.compare import difference
from e2e.workloads.generate import cluster_objects, manifest, rejected_sets, workload_set
from e2e.workloads.real import OPTIONS, created_objects
from scheduler.simulate.admission.steps import STEPS, disabled

if TYPE_CHECKING:
    from collections.abc import Iterator
    from pathlib import Path

    from e2e.controlplane.api import Object, Objects

pytestmark = pytest.mark.timeout(300)

SHARED = cluster_objects(0)
SETS = [*rejected_sets(), *map(workload_set, range(1, 13))]
ROLLOUTS = "rollouts"
OLD, NEW = "example.com/app:1", "example.com/app:2"
# Each workload has six slots of its own on one node, and its old pods take two each.
# name: (kind, slots of a new pod, strategy, final pods as (old running, new running, new pending))
CHANGES: dict[str, tuple[str, int, dict[str, int], tuple[int, int, int]]] = {
    "no-room-to-surge": ("Deployment", 2, {}, (3, 0, 1)),
    "completes": ("Deployment", 2, {"maxUnavailable": 1}, (0, 3, 0)),
    "stops-halfway": ("Deployment", 3, {"maxUnavailable": 2, "maxSurge": 0}, (0, 2, 1)),
    "partition": ("StatefulSet", 2, {"partition": 1}, (1, 2, 0)),
    "outgrows": ("StatefulSet", 3, {}, (2, 0, 1)),
    "two-at-once": ("StatefulSet", 5, {"maxUnavailable": 2}, (1, 0, 1)),
    "daemon": ("DaemonSet", 5, {}, (0, 1, 0)),
    "surging-daemon": ("DaemonSet", 5, {"maxUnavailable": 0, "maxSurge": 1}, (1, 0, 1)),
}
BUDGETS: dict[str, Object] = {
    "completes": {"maxUnavailable": 1},
    "stops-halfway": {"maxUnavailable": "34%"},
    "partition": {"minAvailable": 0},
}


@pytest.fixture(scope="module")
def with_kube_scheduler() -> Iterator[ControlPlane]:
    """A control plane whose scheduler leaves the generated sets alone."""
    with ControlPlane(OPTIONS) as cluster:
        cluster.start_kube_scheduler({"profiles": [{"schedulerName": ROLLOUTS}]})
        yield cluster


@pytest.fixture(scope="module")
def real(with_kube_scheduler: ControlPlane) -> dict[str, Objects]:
    return created_objects(with_kube_scheduler, SHARED, SETS)


def test_pods_and_claims_equal_the_real_ones(real: dict[str, Objects]) -> None:
    kinds = {item["kind"] for items in real.values() for item in items}
    assert {"Pod", "PersistentVolumeClaim", "ResourceClaim"} <= kinds
    assert not "\n".join(difference(SHARED, case, real[case.namespace]) for case in SETS).strip()


@pytest.mark.parametrize("step", STEPS)
def test_comparison_fails_without_an_admission_step(real: dict[str, Objects], step: str) -> None:
    with disabled(step):
        assert any(difference(SHARED, case, real[case.namespace]) for case in SETS)


def workload(name: str, image: str) -> Object:
    kind, slots, strategy, _ = CHANGES[name]
    limits = {f"example.com/{name}": slots if image == NEW else 2}
    pod = {
        "schedulerName": ROLLOUTS,
        "nodeSelector": {"pool": ROLLOUTS},
        "containers": [{"name": "main", "image": image, "resources": {"limits": limits}}],
    }
    spec = {
        "selector": {"matchLabels": {"app": name}},
        "template": {"metadata": {"labels": {"app": name}}, "spec": pod},
        "strategy" if kind == "Deployment" else "updateStrategy": {"type": "RollingUpdate", "rollingUpdate": strategy},
        **({} if kind == "DaemonSet" else {"replicas": 3}),
    }
    return manifest(kind, name, metadata={"namespace": ROLLOUTS}, spec=spec)


def wait_for_pods(cluster: ControlPlane, wanted: dict[str, tuple[int, int, int]]) -> None:
    states = ((OLD, "Running"), (NEW, "Running"), (NEW, "Unschedulable"))
    expected = Counter({(name, *state): wanted[name][index] for name in wanted for index, state in enumerate(states)})

    def state_of(pod: Object) -> tuple[str, str, str]:
        reasons = (condition.get("reason") for condition in pod["status"].get("conditions", ()))
        state = "Unschedulable" if "Unschedulable" in reasons else pod["status"]["phase"]
        return pod["metadata"]["labels"]["app"], pod["spec"]["containers"][0]["image"], state

    path = f"/api/v1/namespaces/{ROLLOUTS}/pods"
    wait_until(str(wanted), lambda: Counter(map(state_of, cluster.api.list(path))) == expected, timeout=90)


def simulate(cluster: ControlPlane, *flags: str) -> Any:
    config = str(cluster.directory / "kube-scheduler.config")
    result = run(cluster.kubeconfig(), "simulate", "--from-cluster", "--config", config, *flags, "-o", "json")
    assert result.returncode == 0, result.stderr
    return json.loads(result.stdout)


def rejected_evictions(cluster: ControlPlane) -> Counter[str]:
    """Evict the pods that have a budget, and count the rejections by budget."""
    rejected: Counter[str] = Counter()
    path = f"/api/v1/namespaces/{ROLLOUTS}/pods"
    for pod in cluster.api.list(path, labelSelector=f"app in ({','.join(BUDGETS)})"):
        name = pod["metadata"]["name"]
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}
        try:
            cluster.api.request("POST", f"{path}/{name}/eviction", eviction)
        except ApiError as exc:
            if exc.reason != "TooManyRequests":
                raise
            rejected[f"PodDisruptionBudget {ROLLOUTS}/{pod['metadata']['labels']['app']}"] += 1
    return rejected


def check_drain(cluster: ControlPlane) -> None:
    """Drain the only node. The kubelet has stopped, so no replacement becomes ready."""
    for name, limit in BUDGETS.items():
        spec = {"selector": {"matchLabels": {"app": name}}, **limit}
        metadata = {"namespace": ROLLOUTS}
        cluster.api.create(manifest("PodDisruptionBudget", name, apiVersion="policy/v1", metadata=metadata, spec=spec))
    path = "/apis/policy/v1/poddisruptionbudgets"
    wait_until("the budgets", lambda: sum(each["status"]["currentHealthy"] for each in cluster.api.list(path)) == 8)
    findings = simulate(cluster, "--drain", f"{ROLLOUTS}-0")["findings"]
    predicted = {each["subject"]: each["pods"] for each in findings if each["kind"] == "BlockedDrain"}
    assert predicted == rejected_evictions(cluster)
    assert sorted(predicted.values()) == [1, 2]


def predict(cluster: ControlPlane, folder: Path, image: str) -> tuple[Counter[Any], set[str]]:
    """Return the number of decisions by workload and status, and the workloads reported as stuck."""
    file = folder / "change.json"
    items = [workload(name, image) for name in CHANGES]
    file.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))
    output = simulate(cluster, "-f", str(file))
    decisions = Counter(
        (name, decision["status"])
        for name in CHANGES
        for decision in output["decisions"]
        if decision["pod"].startswith(f"{ROLLOUTS}/{name}-")
    )
    stuck = (finding["subject"] for finding in output.get("findings", ()) if finding["kind"] == "StuckRollout")
    return decisions, {subject.partition("/")[2] for subject in stuck}


@pytest.mark.usefixtures("real")  # The sets must be collected before this test adds a node.
def test_rollouts_and_a_drain_end_as_predicted(with_kube_scheduler: ControlPlane, tmp_path: Path) -> None:
    cluster = with_kube_scheduler
    cluster.create_namespace(ROLLOUTS)
    slots = {f"example.com/{name}": "6" for name in CHANGES}
    cluster.add_nodes(1, prefix=ROLLOUTS, pods="1000", labels={"pool": ROLLOUTS}, resources=slots)
    final = {name: change[3] for name, change in CHANGES.items()}
    with HollowKubelet(cluster.api):
        for name in CHANGES:
            cluster.api.apply(workload(name, OLD))
        wait_for_pods(cluster, {name: (workload(name, OLD)["spec"].get("replicas", 1), 0, 0) for name in CHANGES})
        assert predict(cluster, tmp_path, OLD) == (Counter(), set())
        decisions, stuck = predict(cluster, tmp_path, NEW)
        for name in CHANGES:
            cluster.api.apply(workload(name, NEW))
        wait_for_pods(cluster, final)
    for name, (_, running, pending) in final.items():
        assert (decisions[name, "Scheduled"], decisions[name, "Unschedulable"]) == (running, pending), name
    assert stuck == {name for name, (_, _, pending) in final.items() if pending}
    check_drain(cluster)
