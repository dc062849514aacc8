"""Writes that come too late, from a deposed leader or after the pod was bound, have no effect."""

from __future__ import annotations

import base64
import json
import signal
import ssl
import threading
import time
from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import TYPE_CHECKING, Any

import pytest

from e2e.berth import ACCOUNT, NAMESPACE, Berth, configuration, overcommitted, pod
from e2e.controlplane import ApiError, wait_until
from e2e.faults import FaultyApiServer, Refusal
from e2e.test_failover import LEASE, QUICK, bound, wait_bound

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from e2e.controlplane import ControlPlane

pytestmark = pytest.mark.usefixtures("rights")
PODS = 150


def proxy_to(cluster: ControlPlane) -> FaultyApiServer:
    kubeconfig = cluster.kubeconfig_for_service_account(NAMESPACE, ACCOUNT)
    return FaultyApiServer(kubeconfig, cluster.directory / "server.crt", cluster.directory / "server.key")


def binding(name: str, node: str) -> dict[str, Any]:
    return {"apiVersion": "v1", "kind": "Binding", "metadata": {"name": name}, "target": {"name": node}}


@pytest.fixture
def replica(control_plane: ControlPlane, namespace: str) -> Iterator[Callable[..., Berth]]:
    """Starts a replica with leader election. It uses HTTP/1.1 behind a proxy, and HTTP/2 without one."""

    def start(name: str, qps: int, proxy: FaultyApiServer | None = None) -> Berth:
        # Only the replica that is deposed needs a short lease. Each concurrent request costs the proxy two handshakes.
        election = QUICK | ({"leaseDuration": "60s", "renewDeadline": "50s"} if name == "new" else {})
        config = configuration(leaderElection=election, clientConnection={"qps": qps, "burst": 5})
        return Berth(control_plane, name=f"{name}-{namespace}", config=config, kubeconfig=proxy and proxy.kubeconfig)

    yield start
    control_plane.api.delete(LEASE)


@pytest.mark.parametrize("fault", ["renewals rejected", "suspended"])
def test_a_deposed_leader_drops_the_binds_that_wait_for_the_rate_limiter(
    control_plane: ControlPlane,
    replica: Callable[..., Berth],
    add_nodes: Callable[..., list[str]],
    emptied: str,
    fault: str,
) -> None:
    api, suspended = control_plane.api, fault == "suspended"
    add_nodes(PODS // 5, cpu="500m")  # room for all pods and not one more
    with proxy_to(control_plane) as old_proxy, replica("old", 4, None if suspended else old_proxy) as old:
        wait_until("the first replica leads", lambda: "Scheduling pods" in old.log)
        with proxy_to(control_plane) as new_proxy, replica("new", 20, new_proxy):
            api.create_all(pod(f"web-{number}", emptied) for number in range(PODS))
            wait_bound(control_plane, emptied, 7)
            if suspended:
                old.signal(signal.SIGSTOP)
            else:
                old_proxy.fail("PUT */leases/*", outcome=Refusal(code=500), times=10**6)
            wait_until("the second replica leads", lambda: api.get(LEASE)["spec"].get("leaseTransitions"))
            pending = api.list(f"/api/v1/namespaces/{emptied}/pods", fieldSelector="spec.nodeName=")
            if suspended:
                old.signal(signal.SIGCONT)
            assert old.wait() == 1
            wait_bound(control_plane, emptied, PODS)
    names = [one["metadata"]["name"] for one in pending]
    assert names
    assert [name for name in names if 201 not in new_proxy.answers(f"POST */pods/{name}/binding")] == []
    assert overcommitted(control_plane) == {}
    assert "Traceback" not in old.log


@contextmanager
def held_binds(cluster: ControlPlane, namespace: str) -> Iterator[tuple[threading.Event, threading.Event]]:
    """Hold binds in an admission webhook. Yields two events: a bind has arrived, and binds may proceed."""
    active, arrived, proceed = threading.Event(), threading.Event(), threading.Event()

    class Webhook(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            request = review.pop("request")
            active.set()
            if request["name"] != "probe":
                arrived.set()
                proceed.wait(30)
            body = json.dumps({**review, "response": {"uid": request["uid"], "allowed": True}})
            with suppress(OSError):  # the API server may have given up
                self.wfile.write(f"HTTP/1.0 200 OK\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())

    def probe() -> bool:
        with suppress(ApiError):
            cluster.api.request("POST", f"/api/v1/namespaces/{namespace}/pods/probe/binding", binding("probe", "n"))
        return active.is_set()

    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(cluster.directory / "server.crt", cluster.directory / "server.key")
    with ThreadingHTTPServer(("127.0.0.1", 0), Webhook) as server:
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        authority = base64.b64encode(cluster.ca_path.read_bytes()).decode()
        webhook = {
            "name": "hold.example.com",
            "clientConfig": {"url": f"https://127.0.0.1:{server.server_port}", "caBundle": authority},
            "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["*"], "resources": ["pods/binding"]}],
            "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": namespace}},
            "admissionReviewVersions": ["v1"],
            "sideEffects": "None",
            "timeoutSeconds": 30,
        }
        kind = {"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration"}
        created = cluster.api.create({**kind, "metadata": {"name": namespace}, "webhooks": [webhook]})
        try:
            wait_until("the webhook is active", probe)
            yield arrived, proceed
        finally:
            proceed.set()
            cluster.api.delete(cluster.api.path(created))
            server.shutdown()


def test_a_bind_that_is_inside_the_api_server_does_not_outlast_the_lease(
    control_plane: ControlPlane, replica: Callable[..., Berth], nodes: list[str], emptied: str
) -> None:
    with held_binds(control_plane, emptied) as (arrived, proceed), replica("old", 50) as old:
        control_plane.api.create(pod("web", emptied))
        assert arrived.wait(30)
        old.signal(signal.SIGSTOP)  # it cannot cancel the request
        time.sleep(control_plane.api.get(LEASE)["spec"]["leaseDurationSeconds"])
        proceed.set()
        time.sleep(1)
        old.signal(signal.SIGCONT)
        assert bound(control_plane, emptied) == 0
        assert old.wait() == 1
        # This fails if the old leader has retried, or if the webhook rejects binds anyway.
        control_plane.api.request("POST", f"/api/v1/namespaces/{emptied}/pods/web/binding", binding("web", nodes[0]))


class TestBehindAFaultyProxy:
    @pytest.fixture
    def proxy(self, control_plane: ControlPlane) -> Iterator[FaultyApiServer]:
        with proxy_to(control_plane) as proxy, Berth(control_plane, name="late-writes", kubeconfig=proxy.kubeconfig):
            yield proxy

    @pytest.mark.parametrize("binder", ["Berth", "another scheduler"])
    def test_a_late_status_patch_does_not_change_a_bound_pod(
        self,
        control_plane: ControlPlane,
        proxy: FaultyApiServer,
        add_nodes: Callable[..., list[str]],
        emptied: str,
        binder: str,
    ) -> None:
        api, path = control_plane.api, f"/api/v1/namespaces/{emptied}/pods/web"
        fault = proxy.fail(f"PATCH {path}/status", outcome=Refusal(code=504, reason="Timeout"), times=10**6)
        api.create(pod("web", emptied, cpu="900"))
        wait_until("the patch is sent", lambda: fault.bodies)
        if binder == "Berth":
            add_nodes(1, cpu="900")
        else:
            api.request("POST", f"{path}/binding", binding("web", "elsewhere"))
        wait_bound(control_plane, emptied, 1)
        with pytest.raises(ApiError) as rejected:
            api.patch(f"{path}/status", json.loads(fault.bodies[0]))
        assert rejected.value.code == 409
        assert [condition["status"] for condition in api.get(path)["status"]["conditions"]] == ["True"]

    def test_a_redirected_bind_is_sent_again(
        self, control_plane: ControlPlane, proxy: FaultyApiServer, nodes: list[str], emptied: str
    ) -> None:
        fault = proxy.fail("POST */binding", outcome=Refusal(code=307))
        control_plane.api.create(pod("web", emptied))
        wait_bound(control_plane, emptied, 1)
        assert fault.spent()
