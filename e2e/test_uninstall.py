"""Uninstalling the chart while Berth runs. Its roles and ServiceAccount are deleted before it gets SIGTERM."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import yaml

from e2e.barriers import wait_for_permission
from e2e.berth import Berth, placements, pod
from e2e.chart import CHART
from e2e.controlplane import wait_until

if TYPE_CHECKING:
    from e2e.chart import Helm
    from e2e.controlplane import ControlPlane

DENIED = "access was denied, which is expected during an uninstall"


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
        helm("uninstall", "berth", *target)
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
