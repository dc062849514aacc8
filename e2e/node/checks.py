"""The verdicts of a run. Each takes observations and raises NodeError if they show a fault."""

from __future__ import annotations

from datetime import datetime
from itertools import pairwise
from typing import TYPE_CHECKING

from e2e import image
from e2e.node.host import require
from e2e.node.machine import ADDRESS, API_SERVICE
from scheduler.api import reservation

if TYPE_CHECKING:
    from collections.abc import Sequence

    from e2e.controlplane.api import Object, Objects

_OTHER_WAYS_OUT = {"-nic", "-net", "-virtfs", "-fsdev"}


def isolated(arguments: Sequence[str], api_port: int | None = None, kubelet_port: int | None = None) -> None:
    """QEMU's arguments give the guest one restricted network, with forwards for the given ports only."""
    require("-nodefaults" in arguments, "QEMU adds an unrestricted network without -nodefaults")
    require(_OTHER_WAYS_OUT.isdisjoint(arguments), "the guest has another network or a shared directory")
    networks = [value.split(",") for option, value in pairwise(arguments) if option == "-netdev"]
    require([network[0] for network in networks] == ["user"], f"the guest's networks are {networks}")
    expected = ["restrict=on"]
    if kubelet_port:
        expected.append(f"hostfwd=tcp:127.0.0.1:{kubelet_port}-{ADDRESS}:{kubelet_port}")
    if api_port:
        expected.append(f"guestfwd=tcp:{API_SERVICE}:443-cmd:socat -lf/dev/null - TCP:127.0.0.1:{api_port}")
    found = [setting for setting in networks[0] if setting.startswith(("restrict", "hostfwd", "guestfwd"))]
    require(found == expected, f"the guest's network has {found} instead of {expected}")


def runs_in_containerd(pod: Object, tasks: str) -> None:
    """Each container of the pod is running in ``tasks``, the output of ``ctr tasks list``."""
    running = {f"containerd://{line.split()[0]}" for line in tasks.splitlines() if line.rstrip().endswith("RUNNING")}
    containers = {status.get("containerID") for status in pod["status"].get("containerStatuses", [])}
    require(containers and containers <= running, f"containerd does not run {pod['metadata']['name']}:\n{tasks}")


def compiled_nothing(name: str, log: str) -> None:
    """The import trace in a pod's log shows only bytecode."""
    compiled = image.compiled_at_start(log)
    require(not compiled, f"{name} compiled {len(compiled)} modules, such as {compiled[:5]}")


def never_restarted(pods: Objects) -> None:
    """No container of the pods has been restarted."""
    for pod in pods:
        for status in pod["status"]["containerStatuses"]:
            require(status["restartCount"] == 0, f"{pod['metadata']['name']} restarted: {status.get('lastState')}")


def kept_lease(before: Object, after: Object) -> None:
    """One holder had the Lease throughout, and renewed it. The arguments are its spec at two times."""
    for key in ("holderIdentity", "acquireTime", "leaseTransitions"):
        require(before.get(key) == after.get(key), f"the Lease's {key} went from {before.get(key)} to {after.get(key)}")
    require(after.get("holderIdentity"), "nobody holds the Lease")
    require(after["renewTime"] > before["renewTime"], "the Lease was not renewed")


def throttled(before: str, after: str) -> int:
    """The kernel throttled a cgroup between two readings of its cpu.stat. Returns in how many periods."""
    first, last = (dict(line.split() for line in text.splitlines()) for text in (before, after))
    periods = int(last.get("nr_throttled", 0)) - int(first.get("nr_throttled", 0))
    require(periods > 0, f"the container was not throttled:\n{after}")
    return periods


def admitted(pods: Objects) -> None:
    """The kubelet has not rejected any of the pods, as it does with one that overcommits its node."""
    for pod in pods:
        reason = pod["status"].get("reason")
        require(not reason, f"the kubelet rejected {pod['metadata']['name']}: {reason}: {pod['status'].get('message')}")


def is_reserved(node: Object) -> bool:
    """Return whether a node has Berth's taint."""
    return any(taint["key"] == reservation.KEY for taint in node["spec"].get("taints", ()))


def preempted_cleanly(nodes: Objects, pods: Objects) -> None:
    """One pod was evicted, the node was reserved before that, and the kubelet rejected none.

    The arguments are all versions of the node and of the pods during one preemption. etcd numbers them in one sequence.
    """
    admitted(pods)
    ending = [pod["metadata"] for pod in pods if "deletionTimestamp" in pod["metadata"]]
    victims = {victim["name"] for victim in ending}
    require(len(victims) == 1, f"the victims were {sorted(victims)}, but one is enough")
    earlier = [node for node in nodes if int(node["metadata"]["resourceVersion"]) < int(ending[0]["resourceVersion"])]
    require(earlier and is_reserved(earlier[-1]), f"the node was not reserved when {ending[0]['name']} was evicted")


def exited_cleanly(pods: Objects) -> None:
    """Each container of the deleted pods exited with 0, so the kubelet did not have to kill it."""
    states = [status["state"] for pod in pods for status in pod["status"]["containerStatuses"]]
    require({state.get("terminated", {}).get("exitCode") for state in states} == {0}, f"the pods ended as {states}")


def lease_is_free(lease: Object, now: datetime) -> bool:
    """Return whether a Lease, given by its spec, was released or has expired."""
    if not lease.get("holderIdentity"):
        return True
    return bool((now - datetime.fromisoformat(lease["renewTime"])).total_seconds() > lease["leaseDurationSeconds"])


def uninstalled(pods: Objects, nodes: Objects, processes: str) -> None:
    """No pod of the release and no reservation remains, and the guest's ``processes`` do not include Berth."""
    reserved = [node["metadata"]["name"] for node in nodes if is_reserved(node)]
    require(not reserved, f"nodes remain reserved: {reserved}")
    require(not pods, f"pods remain: {[pod['metadata']['name'] for pod in pods]}")
    require("/opt/berth/" not in processes, f"Berth still runs in the guest:\n{processes}")
