"""The cluster of the device tests, and each test's own namespace and driver in it."""

from __future__ import annotations

import re
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any

from e2e import berth, devices
from e2e.chart import CHART
from e2e.controlplane import ControlPlane, Options
from e2e.volcano import CRDS, Workloads, eventually, grant_roles, install_crds
from scheduler.cli.main import main

if TYPE_CHECKING:
    from collections.abc import Iterator

    import pytest

    from e2e.chart import Helm, Object

NODES = ("node-0", "node-1")
RBAC = "rbac.authorization.k8s.io"
ELECTION = {"leaderElect": True, "leaseDuration": "8s", "renewDeadline": "6s", "retryPeriod": "500ms"}


@contextmanager
def control_plane(helm: Helm) -> Iterator[ControlPlane]:
    """Run a control plane that also enforces the permissions for owner references, as some distributions do."""
    admission = ("--enable-admission-plugins=OwnerReferencesPermissionEnforcement",)
    with ControlPlane(Options(apiserver_arguments=admission, **devices.CONTROL_PLANE)) as cluster:
        reader = "rbac.metricsReaders[0]"
        scraper = f"--set={reader}.kind=ServiceAccount,{reader}.name=default,{reader}.namespace=default"
        grant_roles(cluster, helm, scraper)
        install_crds(cluster, CRDS)
        install_crds(cluster, CHART / "crds" / "schedulerprofiles.yaml")
        cluster.add_nodes(len(NODES), cpu="64")
        yield cluster


def explain(cluster: ControlPlane, running: berth.Berth, pod: str, capsys: pytest.CaptureFixture[str]) -> str:
    """Return what `berth explain` prints about "namespace/name", on one line."""
    server = (f"--server=https://127.0.0.1:{running.port}", "--insecure-skip-tls-verify")
    status = main(["explain", "pod", pod, f"--kubeconfig={cluster.kubeconfig()}", *server])
    out, err = capsys.readouterr()
    assert status == 0, err
    return " ".join(out.split())


class Lab(Workloads):
    """A namespace with a DeviceClass for a driver that no other lab uses. The class backs `resource`."""

    def __init__(self, cluster: ControlPlane, name: str) -> None:
        super().__init__(cluster, cluster.create_namespace(name))
        self.cluster = cluster
        self.driver = f"{name}.example.com"
        self.resource = f"example.com/{name}"
        self.claims = f"/apis/{devices.API_VERSION}/namespaces/{name}/resourceclaims"
        self.api.create(devices.device_class(self.driver, extendedResourceName=self.resource))

    def clear(self) -> None:
        """Delete the pods and groups."""
        self.api.delete(self.pods, grace=0)
        self.api.delete(self.groups)

    def add_pool(self, count: int, node: str = NODES[0], **device: Any) -> None:
        """Publish devices on a node, in a pool that is named after it."""
        self.api.create(devices.pool(self.driver, node, count, node=node, **device))

    def add_claim(self, name: str, **exactly: Any) -> None:
        """Create a claim with one request."""
        self.api.create(devices.claim(name, self.namespace, devices.request(self.driver, **exactly)))

    def add_template(self, **exactly: Any) -> Object:
        """Create a template with one request, and return the fields of a pod spec that use it."""
        self.api.create(devices.template("gpu", self.namespace, devices.request(self.driver, **exactly)))
        return devices.from_template("gpu")

    def add_pod(self, name: str, **spec: Any) -> None:
        """Create a pod."""
        self.api.create(berth.pod(name, self.namespace, **spec))

    def add_user(self, name: str, scheduler: str = "berth", **exactly: Any) -> None:
        """Create a claim, and a pod of the same name that uses it."""
        self.add_claim(name, **exactly)
        self.add_pod(name, scheduler=scheduler, **devices.using(name))

    def delete_pod(self, name: str) -> None:
        """Delete a pod at once."""
        self.api.delete(f"{self.pods}/{name}", grace=0)

    def claim(self, name: str) -> Object:
        """Read a claim."""
        return self.api.get(f"{self.claims}/{name}")

    def wait_for_devices(self, pod: str) -> list[str]:
        """Wait until a pod is bound, and return the devices that are reserved for it as "pool/device"."""
        eventually(f"{pod} is bound", lambda: self.api.get(f"{self.pods}/{pod}")["spec"].get("nodeName"))
        reserved = (claim for claim in self.api.list(self.claims) if pod in devices.reserved_for(claim))
        return [device.partition("/")[2] for claim in reserved for device in devices.allocated(claim)]

    def wait_for_rejection(self, pod: str, text: str = "cannot allocate all claims") -> None:
        """Wait until a pod's condition has the text."""
        self.wait_for_condition(f"{self.pods}/{pod}", text)

    def conflicts(self, port: int) -> int:
        """Read this driver's berth_device_conflicts_total from the Berth at a port."""
        status, metrics = berth.get(port, "/metrics", self.cluster.service_account_token("default", "default"))
        assert status == 200, metrics
        return sum(map(int, re.findall(rf'berth_device_conflicts_total{{driver="{self.driver}"}} (\d+)', metrics)))
