"""Check that the Berth in a cluster schedules pods: python -m e2e.smoke --kubeconfig FILE

The cluster needs two schedulable nodes and kube-controller-manager. The suite creates a namespace, two
PriorityClasses, a StorageClass and a PersistentVolume, and deletes them at the end. Its pods request no resources and
have the lowest possible priorities, so they preempt only each other. Only their placement is checked.
"""

from __future__ import annotations

import argparse
import json
import secrets
import subprocess
import sys
from pathlib import Path
from typing import TYPE_CHECKING, Any

from e2e import tools
from e2e.controlplane import wait_until

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from e2e.controlplane.api import Object

IMAGE = "registry.k8s.io/pause:3.10"
_LABEL = "berth.dev/smoke"
_HOSTNAME = "kubernetes.io/hostname"
_PRIORITIES = {"low": -(2**31), "high": -(2**31) + 1}
_CONTAINER = {
    "name": "pause",
    "image": IMAGE,
    "securityContext": {
        "runAsNonRoot": True,
        "allowPrivilegeEscalation": False,
        "capabilities": {"drop": ["ALL"]},
        "seccompProfile": {"type": "RuntimeDefault"},
    },
}


class SmokeError(RuntimeError):
    """A check or a kubectl command failed."""


class Workspace:
    """The objects of one run. Requests go through kubectl, so every kind of kubeconfig works."""

    def __init__(self, kubeconfig: Path, scheduler: str, timeout: float) -> None:
        self.name = f"berth-smoke-{secrets.token_hex(4)}"
        self.scheduler = scheduler
        self._timeout = timeout
        self._command = [tools.binary("kubectl"), "--kubeconfig", kubeconfig, "--namespace", self.name]

    def kubectl(self, *arguments: str, stdin: str = "") -> str:
        """Return the output of a kubectl command. Raises SmokeError."""
        command = [*self._command, "--request-timeout=60s", *arguments]
        result = subprocess.run(command, input=stdin, capture_output=True, text=True, check=False)
        if result.returncode != 0:
            raise SmokeError(f"kubectl {arguments[0]} failed: {result.stderr.strip()}")
        return result.stdout

    def get(self, *arguments: str) -> Object:
        """Return the result of ``kubectl get``."""
        return json.loads(self.kubectl("get", *arguments, "--output=json"))

    def create(self, api_version: str, kind: str, name: str, *, app: str = "", **fields: Any) -> None:
        """Create an object with the label by which it is cleaned up."""
        metadata = {"name": name, "labels": {_LABEL: self.name, "app": app}}
        body = {"apiVersion": api_version, "kind": kind, "metadata": metadata, **fields}
        self.kubectl("create", "--validate=false", "--filename=-", stdin=json.dumps(body))

    def create_pod(self, name: str, *, app: str = "", priority: str = "low", **spec: Any) -> None:
        """Create a pod for the scheduler under test. Pods of the same ``app`` cannot share a node."""
        if app:
            term = {"topologyKey": _HOSTNAME, "labelSelector": {"matchLabels": {"app": app}}}
            spec["affinity"] = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
        spec |= {
            "schedulerName": self.scheduler,
            "priorityClassName": f"{self.name}-{priority}",
            "terminationGracePeriodSeconds": 1,
            "containers": [_CONTAINER],
        }
        self.create("v1", "Pod", name, app=app, spec=spec)

    def wait(self, what: str, condition: Callable[[], Any]) -> Any:
        """Return the condition's first true result. Raises SmokeError, with the namespace's events, on timeout."""
        try:
            return wait_until(what, condition, timeout=self._timeout, interval=0.5)
        except TimeoutError as exc:
            events = self.kubectl("get", "events") or f"There are no events. Is the scheduler {self.scheduler} running?"
            raise SmokeError(f"{exc}\n{events}") from exc

    def host_of(self, pod: str) -> str:
        """Wait until a pod is bound and return the hostname label of its node."""
        node = self.wait(f"pod {pod} is bound", lambda: self.get("pod", pod)["spec"].get("nodeName"))
        return self.get("node", node)["metadata"]["labels"][_HOSTNAME]

    def event(self, pod: str, reason: str) -> str:
        """Wait for the scheduler's event about a pod and return its message."""
        selector = f"--field-selector=involvedObject.name={pod},reason={reason},reportingComponent={self.scheduler}"
        return self.wait(f"pod {pod} has a {reason} event", lambda: self.get("events", selector)["items"])[0]["message"]


def _require(condition: object, failure: str) -> None:
    if not condition:
        raise SmokeError(failure)


def binding(workspace: Workspace) -> None:
    """Pods with anti-affinity are bound to different nodes."""
    for name in ("web-0", "web-1"):
        workspace.create_pod(name, app="web")
    _require(workspace.host_of("web-0") != workspace.host_of("web-1"), "pods with anti-affinity share a node")
    workspace.event("web-0", "Scheduled")


def unschedulable(workspace: Workspace) -> None:
    """A pod that fits nowhere gets a condition and an event with the reason."""
    workspace.create_pod("nowhere", nodeSelector={_LABEL: "no-such-node"})
    message = workspace.event("nowhere", "FailedScheduling")
    _require("didn't match Pod's node affinity/selector" in message, f"unexpected reason: {message}")
    conditions = workspace.wait("a condition", lambda: workspace.get("pod", "nowhere")["status"].get("conditions"))
    _require(conditions[0].get("reason") == "Unschedulable", f"unexpected conditions: {conditions}")
    workspace.kubectl("delete", "pod", "nowhere")  # its events would be rejected once the namespace is terminating


def scheduling_gate(workspace: Workspace) -> None:
    """A gated pod is bound once its gate is removed."""
    workspace.create_pod("gated", schedulingGates=[{"name": _LABEL}])
    workspace.kubectl("patch", "pod", "gated", "--type=merge", '--patch={"spec": {"schedulingGates": null}}')
    workspace.event("gated", "Scheduled")


def preemption(workspace: Workspace) -> None:
    """A pod preempts one of lower priority and takes its node."""
    workspace.create_pod("victim", app="exclusive")
    host = workspace.host_of("victim")
    workspace.create_pod("preemptor", app="exclusive", priority="high", nodeSelector={_HOSTNAME: host})
    _require(workspace.host_of("preemptor") == host, "the preemptor is on the wrong node")
    workspace.event("victim", "Preempted")


def volume_binding(workspace: Workspace) -> None:
    """A pod is bound to the node of its local volume and keeps no nomination."""
    name, size = workspace.name, {"storage": "1Mi"}
    workspace.create_pod("probe")
    host = workspace.host_of("probe")
    late_binding = {"provisioner": "kubernetes.io/no-provisioner", "volumeBindingMode": "WaitForFirstConsumer"}
    workspace.create("storage.k8s.io/v1", "StorageClass", name, **late_binding)
    common = {"storageClassName": name, "accessModes": ["ReadWriteOnce"]}
    term = {"matchExpressions": [{"key": _HOSTNAME, "operator": "In", "values": [host]}]}
    location = {"local": {"path": f"/{name}"}, "nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}}
    workspace.create("v1", "PersistentVolume", name, spec={**common, **location, "capacity": size})
    workspace.create("v1", "PersistentVolumeClaim", "data", spec={**common, "resources": {"requests": size}})
    workspace.create_pod("database", volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}])
    _require(workspace.host_of("database") == host, "the pod is not on the node of its volume")
    nominated = workspace.get("pod", "database")["status"].get("nominatedNodeName")
    _require(not nominated, f"the bound pod is still nominated to {nominated}")


CHECKS = (binding, unschedulable, scheduling_gate, preemption, volume_binding)


def run(
    kubeconfig: Path,
    scheduler: str = "berth",
    timeout: float = 90.0,
    checks: Sequence[Callable[[Workspace], None]] = CHECKS,
) -> None:
    """Run the checks and clean up. Raises SmokeError at the first failure, and ToolError."""
    workspace = Workspace(kubeconfig, scheduler, timeout)
    workspace.create("v1", "Namespace", workspace.name)
    try:
        for name, value in _PRIORITIES.items():
            workspace.create("scheduling.k8s.io/v1", "PriorityClass", f"{workspace.name}-{name}", value=value)
        account = ("get", "serviceaccount", "default", "--ignore-not-found")
        workspace.wait("the namespace has a default ServiceAccount", lambda: workspace.kubectl(*account))
        for check in checks:
            check(workspace)
            print(f"ok  {check.__doc__}", flush=True)
    finally:
        kinds = "namespaces,priorityclasses,storageclasses,persistentvolumes"
        workspace.kubectl("delete", kinds, f"--selector={_LABEL}={workspace.name}", "--wait=false")


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command line and return the exit code."""
    parser = argparse.ArgumentParser(prog="python -m e2e.smoke", description=__doc__)
    parser.add_argument("--kubeconfig", type=Path, required=True, help="its current context is used")
    parser.add_argument("--scheduler-name", default="berth", help="default: %(default)s")
    parser.add_argument("--timeout", type=float, default=90.0, help="seconds for each wait (default: %(default)s)")
    options = parser.parse_args(arguments)
    try:
        run(options.kubeconfig.expanduser(), options.scheduler_name, options.timeout)
    except (SmokeError, tools.ToolError) as exc:
        print(f"error: {exc}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    raise SystemExit(main())
