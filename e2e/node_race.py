"""Measure how many nodes Berth and kube-scheduler overcommit when 150 pods compete for 120 places on 40 nodes."""

from __future__ import annotations

import time
from collections import Counter
from typing import TYPE_CHECKING, Any

from e2e import berth, races
from e2e.controlplane import ControlPlane
from e2e.rivals import SCHEDULERS
from e2e.volcano import eventually

if TYPE_CHECKING:
    from e2e.chart import Object

NODES, PLACES, PODS = 40, 3, 150
_QUIET = 2.0
"""Seconds without a change after which a run has ended."""


def measure(cluster: ControlPlane, name: str, rate: float) -> tuple[int, str]:
    """Create pods for the two schedulers in turn. Return the number of overcommitted nodes, and who was bound."""
    path = f"/api/v1/namespaces/{cluster.create_namespace(name)}/pods"
    schedulers = list(SCHEDULERS.values())
    manifests = [berth.pod(f"pod-{n}", name, scheduler=schedulers[n % 2], cpu="1") for n in range(PODS)]
    races.create(cluster, manifests, rate)
    last: dict[str, Any] = {"bound": Counter(), "at": time.monotonic()}

    def has_ended() -> bool:
        time.sleep(0.3)  # Listing often would slow down the schedulers.
        pods = cluster.api.list(path)
        bound = Counter(pod["spec"]["schedulerName"] for pod in pods if pod["spec"].get("nodeName"))
        if bound != last["bound"] or not all(map(is_decided, pods)):
            last.update(bound=bound, at=time.monotonic())
        return bound.total() >= NODES * PLACES and time.monotonic() - last["at"] >= _QUIET

    eventually("all places are taken, and all pods are decided", has_ended)
    overcommitted = len(berth.overcommitted(cluster))
    reported = {e["note"] for e in berth.events(cluster, name) if e["reason"] == "NodeOvercommitted"}
    cluster.api.request("DELETE", path, parameters={"fieldSelector": "spec.nodeName="})
    cluster.api.delete(path, grace=0)
    return overcommitted, f"{len(reported)} reported; bound: {dict(sorted(last['bound'].items()))}"


def is_decided(pod: Object) -> bool:
    """Return whether a pod is bound or marked as not scheduled."""
    return bool(pod["status"].get("conditions"))


def main() -> None:
    """Run the command line."""
    options = races.parse_options("e2e.node_race", __doc__)
    with ControlPlane() as cluster:
        nodes = cluster.add_nodes(NODES, cpu=str(PLACES))
        with races.both_schedulers(cluster, nodes[0], kube_qps=options.kube_qps, yield_timeout=options.yield_timeout):
            races.report(options, "nodes overcommitted", lambda name, rate: measure(cluster, name, rate))


if __name__ == "__main__":
    main()
