"""The steps of a run, in order. Each returns what it observed, and raises NodeError or TimeoutError if it fails."""

from __future__ import annotations

import select
import socket
import time
from datetime import UTC, datetime
from typing import TYPE_CHECKING

from e2e import image, smoke
from e2e.chart import CHART
from e2e.node import backlog, checks, commands
from e2e.node.cluster import HOLLOW_NODE, NAMESPACE, NODE, Cluster, is_ready
from e2e.node.host import require
from e2e.node.machine import API_SERVICE, GATEWAY, PATIENCE
from scheduler.version import __version__

if TYPE_CHECKING:
    from e2e.controlplane.api import Object

REPOSITORY = "localhost/berth"
IMAGE = f"{REPOSITORY}:{__version__}"
_CTR = "ctr --namespace k8s.io"
_PODS = "/api/v1/namespaces/default/pods"
_CPU_LIMIT = "500m"
_BURST = 100
_PREEMPTIONS = 3
# Under emulation a start can take minutes, and starting a container can starve the leader for a default renewDeadline.
_SLOW_NODE = (
    "--set=startupProbe.failureThreshold=240",
    "--set=leaderElection.leaseDuration=60s,leaderElection.renewDeadline=45s,leaderElection.retryPeriod=5s",
)


def isolation(cluster: Cluster) -> str:
    """Check the guest's isolation"""
    machine = cluster.machine
    checks.isolated(cluster.guest.qemu.command, machine.api_port, machine.kubelet_port)

    def connects(address: str, port: int) -> bool:
        return "yes" in cluster.guest.run(f"if timeout 20 bash -c ': < /dev/tcp/{address}/{port}'; then echo yes; fi")

    require(connects(API_SERVICE, 443), "the guest does not reach the API server")
    with socket.create_server(("127.0.0.1", 0)) as listener:
        # An unrestricted QEMU maps the gateway's address to the host's loopback interface.
        reached = connects(GATEWAY, listener.getsockname()[1])
        require(not reached and not select.select([listener], [], [], 0)[0], "the guest reaches the host's loopback")
    return "it reaches the API server, and not a second listener"


def join(cluster: Cluster) -> str:
    """Import the image and join the node"""
    cluster.guest.import_images()
    return cluster.join()


def install(cluster: Cluster) -> str:
    """helm install"""
    cluster.helm("install", str(CHART), "--set", f"image.repository={REPOSITORY}", *_SLOW_NODE)
    replicas = _running_replicas(cluster)
    return f"{len(replicas)} replicas are ready, and {_name(cluster.leader())} leads"


def helm_test(cluster: Cluster) -> str:
    """helm test"""
    output = cluster.helm("test", f"--timeout={PATIENCE:.0f}s")
    require("Succeeded" in output, f"helm ran no test:\n{output}")
    return "its pod succeeded"


def smoke_suite(cluster: Cluster) -> str:
    """Run the smoke suite"""

    def really_runs(workspace: smoke.Workspace) -> None:
        """The pod that was bound to the real node runs in containerd."""
        (name,) = (name for name in ("web-0", "web-1") if workspace.host_of(name) == NODE)
        workspace.wait(f"pod {name} is ready", lambda: is_ready(workspace.get("pod", name)))
        _require_running(cluster, workspace.get("pod", name))

    suite = (*smoke.CHECKS, really_runs)
    with cluster.hollow_node():
        smoke.run(cluster.plane.kubeconfig(), timeout=PATIENCE, checks=suite)
    return f"{len(suite)} checks, on the real node and a hollow one"


def upgrade(cluster: Cluster) -> str:
    """helm upgrade"""
    old = cluster.replicas()
    checks.never_restarted(old)
    cluster.guest.run(f"{_CTR} images tag {IMAGE} {REPOSITORY}:next")
    ((name, value),) = image.TRACE_IMPORTS.items()  # for the step `bytecode`
    trace = f"--set-string=extraEnv[0].name={name},extraEnv[0].value={value}"
    cluster.helm("upgrade", str(CHART), "--reuse-values", "--set", "image.tag=next", trace)
    _run_pod(cluster, "during-upgrade")
    new = _running_replicas(cluster)
    require(set(map(_name, old)).isdisjoint(map(_name, new)), "the upgrade did not replace the replicas")
    _run_pod(cluster, "after-upgrade")
    return "both replicas were replaced, and pods ran during and after it"


def failover(cluster: Cluster) -> str:
    """Delete the leader"""
    old = _name(cluster.leader())
    with commands.page(cluster.plane) as url:
        _run_and_explain(cluster, "before-failover", url)
        cluster.plane.api.delete(f"/api/v1/namespaces/{NAMESPACE}/pods/{old}")
        cluster.wait("another replica leads", lambda: _name(cluster.leader()) != old)
        _run_and_explain(cluster, "after-failover", url)
    _running_replicas(cluster)
    return f"{_name(cluster.leader())} took over; berth explain and one berth page answered before and after"


def bytecode(cluster: Cluster) -> str:
    """Check that a start compiles nothing"""
    for pod in cluster.replicas():
        checks.compiled_nothing(_name(pod), cluster.log(pod))
    hidden = "PYTHONPYCACHEPREFIX=/tmp/none python -c 'import keyword' 2>&1"
    control = cluster.plane.kubectl(
        "exec", f"--namespace={NAMESPACE}", _name(cluster.leader()), "--", "sh", "-c", hidden
    )
    require(image.compiled_at_start(control), "the trace shows no compilation even when the bytecode is hidden")
    return "neither replica compiled a module; with the bytecode hidden, Python did"


def cpu_limit(cluster: Cluster) -> str:
    """Schedule under a CPU limit"""
    limit = f"--set=resources.limits.cpu={_CPU_LIMIT}"
    cluster.helm("upgrade", str(CHART), "--reuse-values", limit, "--set-json=extraEnv=[]")
    _running_replicas(cluster)
    container = cluster.leader()["status"]["containerStatuses"][0]["containerID"].removeprefix("containerd://")
    read_statistics = f"cat /sys/fs/cgroup/kubepods/burstable/*/{container}/cpu.stat"
    api, statistics, lease = cluster.plane.api, cluster.guest.run(read_statistics), cluster.leases()[0]["spec"]
    with cluster.hollow_node():
        api.create_all(_pod(f"burst-{number}", HOLLOW_NODE) for number in range(_BURST))
        bound = f"spec.nodeName={HOLLOW_NODE}"
        cluster.wait(f"{_BURST} pods are bound", lambda: len(api.list(_PODS, fieldSelector=bound)) == _BURST)
        periods = checks.throttled(statistics, cluster.guest.run(read_statistics))
        api.request("DELETE", _PODS, parameters={"fieldSelector": bound})
    _run_pod(cluster, "under-limit")

    def renewed_for() -> float:
        first, last = (datetime.fromisoformat(spec["renewTime"]) for spec in (lease, cluster.leases()[0]["spec"]))
        return (last - first).total_seconds()

    cluster.wait("the Lease is renewed for its whole duration", lambda: renewed_for() > lease["leaseDurationSeconds"])
    checks.kept_lease(lease, cluster.leases()[0]["spec"])
    checks.never_restarted(cluster.replicas())
    return f"at {_CPU_LIMIT} the leader bound {_BURST} pods, was throttled in {periods} periods, and kept its Lease"


def preemption(cluster: Cluster) -> str:
    """Preempt beside a backlog"""
    api = cluster.plane.api
    backlog.fill(cluster, seconds_to_end=3)
    for number in range(_PREEMPTIONS):
        backlog.wait_until_full(cluster)
        name, paths = f"preemptor-{number}", (backlog.NODES, _PODS)
        versions = {path: api.get(path)["metadata"]["resourceVersion"] for path in paths}
        backlog.add_preemptor(cluster, name)
        _require_running(cluster, backlog.wait_until_admitted(cluster, name))
        cluster.wait("the reservation is lifted", lambda: not backlog.is_reserved(cluster))
        watches = (api.watch(path, seconds=3, resourceVersion=versions[path]) for path in paths)
        checks.preempted_cleanly(*([event["object"] for event in events] for events in watches))
        api.delete(f"{_PODS}/{name}")
    backlog.wait_until_full(cluster)
    backlog.remove(cluster)
    return f"{_PREEMPTIONS} times the node was reserved, one pod was evicted, and the kubelet admitted the preemptor"


def uninstall(cluster: Cluster) -> str:
    """helm uninstall"""
    api, path = cluster.plane.api, f"/api/v1/namespaces/{NAMESPACE}/pods"
    backlog.fill(cluster, seconds_to_end=int(PATIENCE))
    backlog.add_preemptor(cluster, "holder")
    cluster.wait("the node is reserved", lambda: backlog.is_reserved(cluster))
    version, start = api.get(path)["metadata"]["resourceVersion"], time.monotonic()
    cluster.helm("uninstall", f"--timeout={PATIENCE:.0f}s")
    cluster.wait("the replicas and the hook's pod are gone", lambda: not api.list(path))
    seconds = time.monotonic() - start
    events = api.watch(path, seconds=5, resourceVersion=version)
    checks.exited_cleanly([event["object"] for event in events if event["type"] == "DELETED"])
    checks.uninstalled(api.list(path), api.list(backlog.NODES), cluster.guest.run("ps -ww -e -o args"))
    # The roles are deleted first, so the leader can rarely release its Lease.
    cluster.wait("the Lease is free", lambda: checks.lease_is_free(cluster.leases()[0]["spec"], datetime.now(UTC)))
    _require_running(cluster, api.get(f"{_PODS}/under-limit"))
    lease = "expired" if cluster.leases()[0]["spec"].get("holderIdentity") else "was released"
    return (
        f"the replicas exited with 0 and were gone after {seconds:.0f} s, the Lease {lease}, "
        "the reservation was lifted, and bound pods still run"
    )


STEPS = (
    isolation,
    join,
    install,
    helm_test,
    smoke_suite,
    upgrade,
    failover,
    bytecode,
    cpu_limit,
    preemption,
    uninstall,
)


def _name(pod: Object) -> str:
    return str(pod["metadata"]["name"])


def _pod(name: str, node: str) -> Object:
    spec = {
        "schedulerName": "berth",
        "nodeSelector": {"kubernetes.io/hostname": node},
        "automountServiceAccountToken": False,
        "containers": [{"name": "pause", "image": smoke.IMAGE}],
    }
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}


def _require_running(cluster: Cluster, pod: Object) -> None:
    checks.runs_in_containerd(pod, cluster.guest.run(f"{_CTR} tasks list"))


def _running_replicas(cluster: Cluster) -> list[Object]:
    """Wait for the rollout and return the replicas, which must run in containerd and never have restarted."""
    replicas = cluster.rolled_out()
    checks.never_restarted(replicas)
    for pod in replicas:
        _require_running(cluster, pod)
    return replicas


def _run_pod(cluster: Cluster, name: str) -> None:
    """Create a pod for Berth, and wait until it runs on the real node."""
    api = cluster.plane.api
    api.create(_pod(name, NODE))
    cluster.wait(f"pod {name} is ready", lambda: is_ready(api.get(f"{_PODS}/{name}")))
    _require_running(cluster, api.get(f"{_PODS}/{name}"))


def _run_and_explain(cluster: Cluster, name: str, url: str) -> None:
    """Run a pod, and require its decision from both commands. Only the replica that bound it has that record."""
    _run_pod(cluster, name)
    decisions = {(item["pod"], item.get("node")) for item in commands.read_page(url, "decisions")["items"]}
    require((f"default/{name}", NODE) in decisions, f"berth page shows {decisions}")
    explanation = commands.explain(cluster.plane, name)
    require(f"is on {NODE}" in explanation, f"berth explain does not name the node:\n{explanation}")
