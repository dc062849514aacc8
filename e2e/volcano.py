"""Berth with a Volcano profile, under the chart's roles, and the objects that its tests create."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import yaml

from e2e.berth import Berth, events, placements, pod
from e2e.chart import CHART
from e2e.controlplane import wait_until
from e2e.controlplane.api import ApiError
from scheduler.api.volcano import API_VERSION, GROUP_NAME

if TYPE_CHECKING:
    from collections.abc import Callable
    from pathlib import Path

    from e2e.chart import Helm, Object
    from e2e.controlplane import ControlPlane

CRDS = CHART / "volcano" / "crds.yaml"
QUEUES = f"/apis/{API_VERSION}/queues"
DEFAULT_CONF = (CHART / "volcano" / "scheduler.conf").read_text()


def eventually(what: str, condition: Callable[[], Any]) -> Any:
    """Wait for a condition, long enough for a loaded machine."""
    return wait_until(what, condition, timeout=90, interval=0.1)


def grant_roles(cluster: ControlPlane, helm: Helm, *flags: str) -> None:
    """Create the chart's ServiceAccount and roles, with Volcano enabled. `flags` are further arguments for Helm."""
    for item in helm.render("--set=volcano.enabled=true", *flags):
        if item["kind"] == "ServiceAccount" or item["apiVersion"].startswith("rbac.authorization.k8s.io"):
            cluster.api.apply(item)


def install_crds(cluster: ControlPlane, file: Path) -> None:
    """Create the CRDs in a file and wait until they are served."""
    for crd in filter(None, yaml.safe_load_all(file.read_text())):
        cluster.api.apply(crd)
        _wait_until_served(cluster, crd["spec"])


def _wait_until_served(cluster: ControlPlane, spec: Object) -> None:
    def served() -> bool:
        try:
            resources = cluster.api.get(f"/apis/{spec['group']}/{spec['versions'][0]['name']}")["resources"]
        except ApiError:
            return False
        return any(resource["kind"] == spec["names"]["kind"] for resource in resources)

    eventually(f"{spec['names']['kind']} is served", served)


def write_conf(cluster: ControlPlane, text: str) -> Path:
    """Replace scheduler.conf atomically and return its path."""
    draft = cluster.directory / "scheduler.conf.new"
    draft.write_text(text)
    return draft.replace(draft.with_suffix(""))


def start(cluster: ControlPlane, name: str, config: Object | None = None) -> Berth:
    """Start Berth with the chart's scheduler.conf, beside the profile `berth` and the SchedulerProfile operator."""
    conf = write_conf(cluster, DEFAULT_CONF)
    return Berth(cluster, f"--volcano-conf={conf}", "--scheduler-profiles", name=name, config=config)


class Workloads:
    """The groups and pods of one namespace."""

    def __init__(self, cluster: ControlPlane, namespace: str) -> None:
        self._cluster = cluster
        self.api = cluster.api
        self.namespace = namespace
        self.groups = f"/apis/{API_VERSION}/namespaces/{namespace}/podgroups"
        self.pods = f"/api/v1/namespaces/{namespace}/pods"

    def group(self, name: str, size: int, **spec: Any) -> Object:
        """Create a PodGroup."""
        header = {
            "apiVersion": API_VERSION,
            "kind": "PodGroup",
            "metadata": {"name": name, "namespace": self.namespace},
        }
        return self.api.create({**header, "spec": {"minMember": size, **spec}})

    def members(self, group: str, count: int, *, first: int = 0, **spec: Any) -> None:
        """Create the pods `group-0`, `group-1`, ..., by default with 1 CPU each."""
        for number in range(first, first + count):
            manifest = pod(f"{group}-{number}", self.namespace, **{"scheduler": "volcano", "cpu": "1", **spec})
            manifest["metadata"]["annotations"] = {GROUP_NAME: group}
            self.api.create(manifest)

    def gang(self, name: str, size: int, **spec: Any) -> None:
        """Create a PodGroup and its pods."""
        self.group(name, size, **spec)
        self.members(name, size)

    def bound(self, prefix: str) -> int:
        """Count the bound pods whose name starts with the prefix."""
        nodes = placements(self._cluster, self.namespace)
        return sum(bool(node) for name, node in nodes.items() if name.startswith(prefix))

    def wait_for_status(self, path: str, **fields: Any) -> None:
        """Wait until an object's status has these fields."""
        eventually(f"{path} has {fields}", lambda: self.api.get(path).get("status", {}).items() >= fields.items())

    def wait_for_phase(self, group: str, phase: str, **counts: int) -> None:
        """Wait for a group's phase and pod counts."""
        self.wait_for_status(f"{self.groups}/{group}", phase=phase, **counts)

    def wait_for_condition(self, path: str, text: str) -> None:
        """Wait until one of an object's conditions has the text."""
        eventually(f"{path}: {text}", lambda: text in str(self.api.get(path).get("status", {}).get("conditions")))

    def wait_for_event(self, name: str, text: str) -> None:
        """Wait until an object has an event with the text in "reason: note"."""
        eventually(
            f"event of {name}: {text}",
            lambda: any(text in f"{e['reason']}: {e['note']}" for e in events(self._cluster, self.namespace, name)),
        )
