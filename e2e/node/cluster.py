"""A control plane on the host whose node is the guest, and the release of the chart in it."""

from __future__ import annotations

import io
import subprocess
import tarfile
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from typing import TYPE_CHECKING, TypeVar
from urllib.parse import urlsplit

from e2e import tools
from e2e.chart import Helm
from e2e.controlplane import ApiError, ControlPlane, HollowKubelet, Options, node, wait_until
from e2e.controlplane.process import free_port
from e2e.node.host import NodeError, require
from e2e.node.machine import ADDRESS, API_SERVICE, PATIENCE, Guest, Machine, booted

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from pathlib import Path

    from e2e.controlplane.api import Object, Objects

T = TypeVar("T")

NODE = "localhost"
"""The real node. The API server dials a kubelet by this name, and so reaches QEMU's forwarded port."""
HOLLOW_NODE = "hollow"
NAMESPACE = "kube-system"
RELEASE = "berth"
_PODS = f"/api/v1/namespaces/{NAMESPACE}/pods"
# Hostname only: the API server must never dial the guest's address from the host.
_APISERVER = ("--kubelet-preferred-address-types=Hostname", "--authorization-mode=Node")


def is_ready(subject: Object) -> bool:
    """Return whether a pod or a node has the condition Ready."""
    return any((c["type"], c["status"]) == ("Ready", "True") for c in subject["status"].get("conditions", []))


class OneHollowKubelet(HollowKubelet):
    """Plays the kubelet of the hollow node, and leaves the real node's pods alone."""

    def _handle(self, pod: Object) -> None:
        if pod["spec"]["nodeName"] == HOLLOW_NODE:
            super()._handle(pod)


@dataclass(frozen=True)
class Cluster:
    """A running control plane and guest."""

    plane: ControlPlane
    machine: Machine
    guest: Guest

    def wait(self, what: str, condition: Callable[[], T]) -> T:
        """Return the condition's first true result. Raises TimeoutError, or NodeError if the guest stops."""

        def check() -> T:
            require(self.guest.qemu.running, f"the guest stopped before this: {what}")
            return condition()

        return wait_until(what, check, timeout=PATIENCE, interval=1)

    def join(self) -> str:
        """Start the guest's kubelet, wait until its node is ready, and return the node's versions."""
        credentials = io.BytesIO()
        with tarfile.open(fileobj=credentials, mode="w") as tar:
            for file in self.plane.kubelet_files(NODE, f"https://{API_SERVICE}:443"):
                tar.add(file, file.name)
        self.guest.run("tar --extract --directory /etc/kubernetes", credentials.getvalue())
        # Fewer garbage collections and statistics leave more of the emulated CPU to the pods.
        self.guest.run(
            "cd /etc/kubernetes; GOGC=400 setsid --fork kubelet --housekeeping-interval 1m"
            " --config kubelet.yaml --kubeconfig kubelet.kubeconfig"
            f" --hostname-override {NODE} --node-ip {ADDRESS} --port {self.machine.kubelet_port}"
            " < /dev/null > /var/log/kubelet.log 2>&1"
        )
        (joined,) = self.wait("the node is ready", lambda: list(filter(is_ready, self.plane.api.list("/api/v1/nodes"))))
        info = joined["status"]["nodeInfo"]
        return f"kubelet {info['kubeletVersion']}, {info['containerRuntimeVersion']}, Linux {info['kernelVersion']}"

    @contextmanager
    def hollow_node(self) -> Iterator[None]:
        """Add a second node for a while. It must be gone during a rollout, or a replica would prefer it."""
        self.plane.api.create(node(HOLLOW_NODE))
        with OneHollowKubelet(self.plane.api):
            yield
            selector = f"spec.nodeName={HOLLOW_NODE}"
            self.wait(
                "the hollow node is empty", lambda: not self.plane.api.list("/api/v1/pods", fieldSelector=selector)
            )
        self.plane.api.delete(f"/api/v1/nodes/{HOLLOW_NODE}")

    def helm(self, command: str, *arguments: str) -> str:
        """Run a helm command on the release and return its output. Raises NodeError."""
        helm = Helm(str(tools.binary("helm")), self.plane.directory / "helm")
        where = f"--namespace={NAMESPACE}", f"--kubeconfig={self.plane.kubeconfig()}"
        result = helm.run(command, RELEASE, *arguments, *where)
        require(result.returncode == 0, f"helm {command} failed:\n{result.stdout}{result.stderr}")
        return result.stdout

    def replicas(self) -> Objects:
        """Return the release's scheduler pods, including terminating ones."""
        labels = f"app.kubernetes.io/instance={RELEASE},app.kubernetes.io/component=scheduler"
        return self.plane.api.list(_PODS, labelSelector=labels)

    def leases(self) -> Objects:
        """Return the release's Lease, or nothing."""
        path = f"/apis/coordination.k8s.io/v1/namespaces/{NAMESPACE}/leases"
        return self.plane.api.list(path, fieldSelector=f"metadata.name={RELEASE}")

    def leader(self) -> Object:
        """Wait until a ready replica holds the Lease, and return its pod."""

        def holders() -> Objects:
            names = [lease["spec"].get("holderIdentity", "").rpartition("_")[0] for lease in self.leases()]
            return [pod for pod in self.replicas() if pod["metadata"]["name"] in names and is_ready(pod)]

        return self.wait("a ready replica holds the Lease", holders)[0]

    def rolled_out(self) -> Objects:
        """Wait until only the Deployment's current replicas exist and all are ready, and return them."""

        def complete() -> Objects:
            deployment = self.plane.api.get(f"/apis/apps/v1/namespaces/{NAMESPACE}/deployments/{RELEASE}")
            status, wanted, pods = deployment["status"], deployment["spec"]["replicas"], self.replicas()
            observed = status.get("observedGeneration") == deployment["metadata"]["generation"]
            serving = [pod for pod in pods if is_ready(pod) and "deletionTimestamp" not in pod["metadata"]]
            return pods if observed and status.get("updatedReplicas") == len(serving) == len(pods) == wanted else []

        return self.wait("the rollout is complete", complete)

    def log(self, pod: Object) -> str:
        """Return the log of a replica, as the kubelet serves it."""
        return self.plane.api.raw("GET", f"{_PODS}/{pod['metadata']['name']}/log").decode(errors="replace")

    def save_logs(self) -> str:
        """Write the guest's logs into the control plane's directory, and return a summary for a failure."""
        summary = []
        sources: dict[str, Callable[[], str]] = {
            "pods": lambda: self.plane.kubectl("get", "pods,leases", "--all-namespaces", "--output=wide"),
            "events": lambda: self.plane.kubectl("events", "--all-namespaces"),
            "containerd": lambda: self.guest.run("tail -n 5000 /var/log/containerd.log"),
            "kubelet": lambda: self.guest.run("tail -n 5000 /var/log/kubelet.log"),
            "berth": lambda: self.guest.run("grep -rhE ' [IWEF][0-9]{4} ' /var/log/pods | sort | tail -n 5000"),
            "kernel": lambda: (self.plane.directory / "console.log").read_text(errors="replace"),
        }
        for name, read in sources.items():
            # The failure may have taken the source with it.
            with suppress(NodeError, ApiError, OSError, subprocess.CalledProcessError):
                text = read()
                (self.plane.directory / f"{name}.log").write_text(text)
                summary += [f"--- {name}", *text.splitlines()[-20:]]
        return "\n".join(summary)


@contextmanager
def started(disk: Path, archive: Path, directory: Path) -> Iterator[Cluster]:
    """Start a control plane and boot the guest. Their configuration and logs go into ``directory``."""
    options = Options(
        kube_controller_manager=True,
        kube_scheduler=True,
        apiserver_arguments=_APISERVER,
        kubernetes="",
        directory=directory,
        start_timeout=PATIENCE,
    )
    with ControlPlane(options) as plane:
        machine = Machine(disk=disk, archive=archive, api_port=urlsplit(plane.server).port, kubelet_port=free_port())
        with booted(machine, directory) as guest:
            yield Cluster(plane, machine, guest)
