"""Binds that hang in an admission webhook cost neither another namespace its turn nor Berth its lease."""

from __future__ import annotations

import base64
import socket
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from typing import TYPE_CHECKING

import pytest

from e2e import chart
from e2e.berth import Berth, pod
from e2e.controlplane import ControlPlane, Options, wait_until
from e2e.test_failover import bound, wait_bound
from e2e.test_late_writes import binding, held_binds

if TYPE_CHECKING:
    from collections.abc import Iterator

SMALL = ("--max-requests-inflight=100", "--max-mutating-requests-inflight=50")
WORKLOAD_LOW = "/apis/flowcontrol.apiserver.k8s.io/v1/prioritylevelconfigurations/workload-low"
PROBE = "/api/v1/namespaces/default/pods/probe/binding"


@pytest.mark.usefixtures("rights", "nodes")
def test_another_namespace_is_served(control_plane: ControlPlane, emptied: str) -> None:
    api, other = control_plane.api, control_plane.create_namespace(f"beside-{emptied}")
    with held_binds(control_plane, emptied) as (arrived, _), Berth(control_plane, name="hanging-writes") as running:
        api.create_all(pod(f"web-{number}", emptied, cpu="1m") for number in range(250))
        assert arrived.wait(30)
        created = api.create(pod("web", other))
        try:
            wait_bound(control_plane, other, 1)
            assert bound(control_plane, emptied) == 0
        finally:
            running.kill()
            api.delete(api.path(created), grace=0)


@contextmanager
def silent_webhook(cluster: ControlPlane) -> Iterator[None]:
    """Make all binds wait for a webhook that accepts connections and never answers."""

    def probe() -> bool:
        """Send a bind, and hang up on its webhook call. A server-side timeout could abort the bind's connection."""
        bind = pool.submit(cluster.api.request, "POST", PROBE, binding("probe", "n"))
        while not bind.done():
            with suppress(TimeoutError):
                silent.accept()[0].close()
        return 'failed calling webhook "silent.example.com"' in str(bind.exception())

    with socket.create_server(("127.0.0.1", 0), backlog=1024) as silent, ThreadPoolExecutor(1) as pool:
        silent.settimeout(0.05)
        authority = base64.b64encode(cluster.ca_path.read_bytes()).decode()
        webhook = {
            "name": "silent.example.com",
            "clientConfig": {"url": f"https://127.0.0.1:{silent.getsockname()[1]}", "caBundle": authority},
            "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["*"], "resources": ["pods/binding"]}],
            "admissionReviewVersions": ["v1"],
            "sideEffects": "None",
        }
        kind = {"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration"}
        cluster.api.create({**kind, "metadata": {"name": "silent"}, "webhooks": [webhook]})
        wait_until("the webhook is active", probe)
        yield


def pin_seats(cluster: ControlPlane) -> None:
    """Give service accounts a small, fixed number of seats. Otherwise they borrow more at the next 10 s adjustment."""
    limited = {"nominalConcurrencyShares": 15, "lendablePercent": 0, "borrowingLimitPercent": 0}
    metadata = {"annotations": {"apf.kubernetes.io/autoupdate-spec": "false"}}
    cluster.api.patch(WORKLOAD_LOW, {"metadata": metadata, "spec": {"limited": limited}})
    series = 'apiserver_flowcontrol_upper_limit_seats{priority_level="workload-low"} 15\n'
    wait_until("the seats are pinned", lambda: series in cluster.api.raw("GET", "/metrics").decode())


def test_the_lease_is_kept_outside_kube_system_without_a_flow_schema(helm: chart.Helm) -> None:
    """The binds of 30 namespaces take all seats of a small API server."""
    objects, renewals = helm.render("--set", "flowSchema.enabled=false", namespace="scheduling"), set()
    with ControlPlane(Options(apiserver_arguments=SMALL)) as cluster, silent_webhook(cluster):
        api = cluster.api
        pin_seats(cluster)
        cluster.add_nodes(4)
        cluster.create_namespace("scheduling")
        for one in objects:
            if one["kind"] == "ServiceAccount" or one["apiVersion"].startswith(("rbac.", "flowcontrol.")):
                api.apply(one)
        tenants = [cluster.create_namespace(f"tenant-{number}") for number in range(30)]
        api.create_all(pod(f"web-{number}", tenant, cpu="1m") for tenant in tenants for number in range(8))
        kubeconfig = cluster.kubeconfig_for_service_account("scheduling", "berth")

        def renewed_twice() -> bool:
            assert running.running, running.log
            renewals.add(
                api.get("/apis/coordination.k8s.io/v1/namespaces/scheduling/leases/berth")["spec"]["renewTime"]
            )
            return len(renewals) > 2

        with Berth(
            cluster, "--self-check=false", config=chart.configuration(objects), kubeconfig=kubeconfig
        ) as running:
            wait_until("it leads", lambda: "Scheduling pods of" in running.log)
            wait_until("a renewal is starved", lambda: "stalled writes" in running.log)
            wait_until("the lease is renewed twice", renewed_twice, interval=0.2)
            running.kill()
