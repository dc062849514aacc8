"""Uninstalling the chart. Berth's roles and ServiceAccount are deleted before it gets SIGTERM."""

from __future__ import annotations

import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING, Any

import pytest
import yaml

from e2e import tools
from e2e.barriers import wait_for_permission
from e2e.berth import Berth, placements, pod
from e2e.chart import CHART, reservation
from e2e.controlplane import wait_until
from e2e.controlplane.api import ApiError
from e2e.test_alerts import printed_line

if TYPE_CHECKING:
    from collections.abc import Callable
    from pathlib import Path

    from e2e.chart import Helm, Object, Objects
    from e2e.controlplane import ControlPlane

DENIED = "access was denied, which is expected during an uninstall"
GPU, DRAIN = {"key": "gpu", "effect": "NoSchedule"}, {"key": "drain", "value": "soon", "effect": "NoExecute"}


def replica(cluster: ControlPlane, namespace: str, name: str) -> Berth:
    """Start Berth with the configuration and the ServiceAccount of the release in `namespace`."""
    account = f"system:serviceaccount:{namespace}:berth"
    wait_for_permission(cluster, account, verb="list", resource="pods")
    config = yaml.safe_load(cluster.api.get(f"/api/v1/namespaces/{namespace}/configmaps/berth")["data"]["config.yaml"])
    return Berth(
        cluster, name=name, config=config, kubeconfig=cluster.kubeconfig_for_service_account(namespace, "berth")
    )


def lease(cluster: ControlPlane, namespace: str) -> dict[str, Any]:
    spec: dict[str, Any] = cluster.api.get(f"/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases/berth")["spec"]
    return spec


def values(namespace: str, lease_duration: int) -> str:
    timing = f"leaseDuration={lease_duration}s", f"renewDeadline={lease_duration - 1}s", "retryPeriod=1s"
    return f"--set=schedulerName={namespace}," + ",".join(f"leaderElection.{value}" for value in timing)


def test_a_leader_with_queued_binds_exits_without_waiting_for_them(
    helm: Helm, control_plane: ControlPlane, emptied: str, nodes: list[str]
) -> None:
    target = ["--namespace", emptied, "--kubeconfig", str(control_plane.kubeconfig())]
    # After the burst, the rate limit lets one request through every 1,000 seconds. Renewals have a burst of their own.
    limit = '--set-json=config.clientConnection={"qps":0.001,"burst":100}'
    helm("install", "berth", str(CHART), *target, "--skip-crds", values(emptied, 120), limit)
    control_plane.api.create_all(pod(f"web-{number}", emptied, scheduler=emptied, cpu="1m") for number in range(110))
    with replica(control_plane, emptied, "uninstalled") as leader:
        wait_until("binds to start", lambda: leader.log.count("Successfully bound") > 50, timeout=60)
        helm("uninstall", "berth", *target, "--no-hooks")
        wait_until("a renewal to be denied", lambda: f"lease {emptied}/berth: the optimistic update" in leader.log)
        assert leader.stop() == 0
    assert "did not end within" not in leader.log
    assert f"the lease is left to expire, because {DENIED}" in leader.log


def test_a_reinstall_takes_over_the_lease_that_the_uninstall_left(
    helm: Helm, control_plane: ControlPlane, emptied: str, nodes: list[str]
) -> None:
    manifests = helm.template("--skip-tests", values(emptied, 6), namespace=emptied)
    control_plane.kubectl("apply", "-f", "-", stdin=manifests)
    with replica(control_plane, emptied, "first-install") as old:
        wait_until("a leader", lambda: "successfully acquired" in old.log)
        control_plane.kubectl("delete", "-f", "-", stdin=manifests)
        wait_until("a renewal to be denied", lambda: "forbidden" in old.log or "Unauthorized" in old.log)
    # The Lease has to outlive the release. Without it, a new replica would lead while the old one may still bind.
    assert lease(control_plane, emptied)["holderIdentity"]
    control_plane.kubectl("apply", "-f", "-", stdin=manifests)
    try:
        control_plane.api.create(pod("web", emptied, scheduler=emptied))
        with replica(control_plane, emptied, "second-install"):
            wait_until("the pod to be bound", lambda: placements(control_plane, emptied)["web"], timeout=60)
        assert lease(control_plane, emptied)["leaseTransitions"] == 1
    finally:
        control_plane.kubectl("delete", "-f", "-", stdin=manifests)


# Reservations


def set_taints(cluster: ControlPlane, nodes: list[str], *taints: Objects) -> None:
    for node, own in zip(nodes, taints, strict=True):
        cluster.api.patch(f"/api/v1/nodes/{node}", {"spec": {"taints": own}}, kind="merge")


def taints_of(cluster: ControlPlane, nodes: list[str]) -> list[Objects]:
    return [cluster.api.get(f"/api/v1/nodes/{node}")["spec"].get("taints", []) for node in nodes]


def hook_objects(cluster: ControlPlane, namespace: str) -> list[str]:
    """Return the kinds of the objects that a release's hooks have left."""
    kinds = "serviceaccounts,jobs,clusterroles,clusterrolebindings"
    kinds += ",validatingadmissionpolicies,validatingadmissionpolicybindings"
    columns = "-o=custom-columns=:kind,:metadata.namespace,:metadata.name"
    rows = cluster.kubectl("get", kinds, f"--namespace={namespace}", columns, "--no-headers").splitlines()
    return [row.split()[0] for row in rows if namespace in row and "post-" in row]


def finish(cluster: ControlPlane, job: Object, *, succeeded: bool) -> None:
    """Write the status that the Job controller would."""
    now = job["metadata"]["creationTimestamp"]
    types = ("SuccessCriteriaMet", "Complete") if succeeded else ("FailureTarget", "Failed")
    status = {"startTime": now, "conditions": [{"type": each, "status": "True"} for each in types]}
    status |= {"completionTime": now, "succeeded": 1} if succeeded else {"failed": 1}
    path = "/apis/batch/v1/namespaces/{namespace}/jobs/{name}/status".format_map(job["metadata"])
    cluster.api.patch(path, {"status": status}, kind="merge")


def with_job(
    helm: Helm, cluster: ControlPlane, namespace: str, arguments: list[str], kubelet: Callable[[Object], bool]
) -> subprocess.CompletedProcess[str]:
    """Run a helm command that starts a Job. `kubelet` gets the Job's pod template, and returns whether it succeeded."""
    with ThreadPoolExecutor(1) as pool:
        running = pool.submit(helm.run, *arguments, "--timeout=60s")
        (job,) = wait_until("the Job", lambda: cluster.api.list(f"/apis/batch/v1/namespaces/{namespace}/jobs"))
        succeeded = False
        try:
            succeeded = kubelet(job["spec"]["template"])
        finally:
            finish(cluster, job, succeeded=succeeded)
        return running.result()


def run_pod(cluster: ControlPlane, namespace: str, node: str, template: Object) -> bool:
    """Check that a pod is admitted and that its account cannot cordon `node`. Then run its command as that account."""
    spec, account = template["spec"], template["spec"]["serviceAccountName"]
    manifest = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "hook"}, "spec": spec}
    cluster.api.request("POST", f"/api/v1/namespaces/{namespace}/pods", manifest, parameters={"dryRun": "All"})
    wait_for_permission(cluster, f"system:serviceaccount:{namespace}:{account}", verb="patch", resource="nodes")
    client = cluster.client(token=cluster.service_account_token(namespace, account))

    def is_limited() -> bool:
        cordon = {"spec": {"unschedulable": True}}
        try:
            client.request("PATCH", f"/api/v1/nodes/{node}", cordon, parameters={"dryRun": "All"}, patch="merge")
        except ApiError as error:
            return "denied request" in str(error)
        return False

    wait_until("the Job's policy to take effect", is_limited)
    kubeconfig = f"--kubeconfig={cluster.kubeconfig_for_service_account(namespace, account)}"
    command = [sys.executable, "-m", "scheduler", *spec["containers"][0]["args"], kubeconfig]
    return subprocess.run(command, check=False).returncode == 0


def test_upgrades_and_the_uninstall_lift_the_reservations_that_they_end(
    helm: Helm, control_plane: ControlPlane, nodes: list[str]
) -> None:
    cluster = control_plane
    namespace = cluster.create_namespace("unreserving", {"pod-security.kubernetes.io/enforce": "restricted"})
    target = ["berth", "--namespace", namespace, "--kubeconfig", str(cluster.kubeconfig())]
    release = [*target, str(CHART), "--set=schedulerName=mine,volcano.installCRDs=false"]
    batch = "--set=volcano.enabled=true,volcano.schedulerName=Batch"
    first, second, foreign = [GPU, reservation("mine"), DRAIN], [reservation("Batch")], [reservation("mine-2"), GPU]

    def taints_after(*arguments: str) -> list[Objects]:
        set_taints(cluster, nodes, first, second, foreign)
        done = with_job(
            helm, cluster, namespace, list(arguments), lambda pod: run_pod(cluster, namespace, nodes[0], pod)
        )
        assert done.returncode == 0, done.stderr
        assert hook_objects(cluster, namespace) == []
        return taints_of(cluster, nodes)

    helm("install", *release, batch, "--skip-crds")
    assert taints_after("upgrade", *release) == [first, [], foreign]
    assert taints_after("upgrade", *release, "--set=reservations.enabled=false") == [[GPU, DRAIN], second, foreign]
    helm("upgrade", *release, batch, "--timeout=20s")  # ends none, so it starts no Job
    assert taints_after("uninstall", *target) == [[GPU, DRAIN], [], foreign]


def test_a_failed_job_fails_the_uninstall_and_keeps_no_permission(helm: Helm, control_plane: ControlPlane) -> None:
    namespace = control_plane.create_namespace("failing-hook")
    target = ["berth", "--namespace", namespace, "--kubeconfig", str(control_plane.kubeconfig())]
    helm("install", *target, str(CHART), "--skip-crds")
    meanwhile = []

    def fail(_: Object) -> bool:
        meanwhile.extend(hook_objects(control_plane, namespace))
        return False

    done = with_job(helm, control_plane, namespace, ["uninstall", *target], fail)
    assert done.returncode != 0
    assert "berth-post-delete" in done.stderr
    assert {"ClusterRoleBinding", "ValidatingAdmissionPolicyBinding"} < set(meanwhile)
    assert hook_objects(control_plane, namespace) == ["Job"]
    assert helm("list", "--short", *target[1:]) == ""


def test_the_only_scheduler_of_a_cluster_is_uninstalled_without_a_job(
    helm: Helm, control_plane: ControlPlane, namespace: str
) -> None:
    target = ["--namespace", namespace, "--kubeconfig", str(control_plane.kubeconfig())]
    install = ["install", "berth", str(CHART), *target, "--skip-crds", "--dry-run=server"]
    assert "kind: Job" in helm(*install)
    assert "kind: Job" not in helm(*install, "--set=schedulerName=default-scheduler")


def shell(cluster: ControlPlane, script: str, home: Path) -> subprocess.CompletedProcess[str]:
    path = f"{tools.binary('kubectl').parent}{os.pathsep}{os.environ['PATH']}"
    environment = {"PATH": path, "HOME": str(home), "KUBECONFIG": str(cluster.kubeconfig())}
    return subprocess.run(["sh", "-c", script], env=environment, capture_output=True, text=True, check=False)


def test_the_line_in_the_manual_removes_all_reservations_and_no_other_taint(
    control_plane: ControlPlane, add_nodes: Callable[..., list[str]], tmp_path: Path
) -> None:
    nodes = add_nodes(4)
    set_taints(control_plane, nodes, [], [GPU, reservation("one"), DRAIN], [GPU], [reservation("two")])
    for patched in ([nodes[1], nodes[3]], []):
        done = shell(control_plane, printed_line(), tmp_path)
        assert (done.returncode, done.stderr) == (0, "")
        assert done.stdout.splitlines() == [f"node/{node} patched" for node in patched]
        assert taints_of(control_plane, nodes) == [[], [GPU, DRAIN], [GPU], []]


@pytest.mark.parametrize(
    ("meanwhile", "left"),
    [([reservation("one"), GPU], [GPU]), ([GPU, reservation("one")], [GPU, reservation("one")])],
    ids=["appended", "moved"],
)
def test_the_line_in_the_manual_keeps_a_taint_that_is_added_while_it_runs(
    control_plane: ControlPlane, add_nodes: Callable[..., list[str]], tmp_path: Path, meanwhile: Objects, left: Objects
) -> None:
    nodes = add_nodes(1)
    read, _, write = printed_line().partition(" | ")
    set_taints(control_plane, nodes, [reservation("one")])
    (tmp_path / "read").write_text(shell(control_plane, read, tmp_path).stdout)
    set_taints(control_plane, nodes, meanwhile)
    done = shell(control_plane, f"cat ~/read | {write}", tmp_path)
    assert taints_of(control_plane, nodes) == [left]
    assert (done.returncode == 0) == (left == [GPU])
