"""Measure how pods of high priority fare on full nodes beside kube-scheduler's backlog, with either scheduler."""

from __future__ import annotations

import argparse
import random
import time
from typing import TYPE_CHECKING, Any, NamedTuple

from e2e import berth, races
from e2e.controlplane import ControlPlane
from e2e.node_race import is_decided
from e2e.rivals import OURS, SCHEDULERS, THEIRS
from e2e.volcano import eventually
from scheduler.api.reservation import KEY

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from e2e.chart import Object

GRACE = 1.0
"""Seconds that an evicted pod takes to end."""
_POLL = 0.1


class Outcome(NamedTuple):
    """How many of the important pods were bound, and what that took. `removed` are the pods that were deleted."""

    bound: int
    overcommitted: int
    removed: int
    most_reserved: int
    seconds: float


class FullNodes:
    """Fills nodes with kube-scheduler's pods of one CPU, gives it a backlog, and plays the kubelet for deleted pods."""

    def __init__(self, cluster: ControlPlane, namespace: str, nodes: Sequence[str], *, places: int, backlog: int):
        self.cluster, self.api = cluster, cluster.api
        self.namespace = cluster.create_namespace(namespace)
        self.path = f"/api/v1/namespaces/{self.namespace}/pods"
        self.removed = self.most_reserved = 0
        self._ends_at: dict[str, float] = {}
        for name, value, policy in (("urgent", 1000, "PreemptLowerPriority"), ("first", 1000, "Never")):
            header = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": name}}
            self.api.apply({**header, "value": value, "preemptionPolicy": policy})
        count = len(nodes) * places
        self.api.create_all(self.pod(f"running-{i:03}", THEIRS, nodeName=nodes[i % len(nodes)]) for i in range(count))
        self.api.create_all(self.pod(f"waiting-{i}", THEIRS) for i in range(backlog))
        self.wait_until_decided()

    def pod(self, name: str, side: str, **spec: Any) -> Object:
        """Return a pod of one CPU for one of the two schedulers."""
        return berth.pod(name, self.namespace, cpu="1", scheduler=SCHEDULERS[side], **spec)

    def wait_until_decided(self) -> None:
        """Wait until every pod is bound or marked unschedulable."""
        decided = lambda pod: pod["spec"].get("nodeName") or is_decided(pod)  # noqa: E731
        eventually("all pods are decided", lambda: all(map(decided, self.api.list(self.path))))

    def reserved(self) -> list[str]:
        """Return the nodes that have a reservation."""
        nodes = self.api.list("/api/v1/nodes")
        return [one["metadata"]["name"] for one in nodes if any(t["key"] == KEY for t in one["spec"].get("taints", ()))]

    def bound(self, prefix: str) -> int:
        """End the deleted pods whose time is up, and return how many pods of this prefix are bound."""
        pods, now = self.api.list(self.path), time.monotonic()
        for name in (pod["metadata"]["name"] for pod in pods if "deletionTimestamp" in pod["metadata"]):
            if now >= self._ends_at.setdefault(name, now + GRACE):
                self.end(name)
        self.most_reserved = max(self.most_reserved, len(self.reserved()))
        return sum(pod["metadata"]["name"].startswith(prefix) and "nodeName" in pod["spec"] for pod in pods)

    def end(self, name: str) -> None:
        """Remove a pod at once."""
        self.api.delete(f"{self.path}/{name}", grace=0)
        self.removed += 1

    def run_until(self, done: Callable[[], object], seconds: float) -> None:
        """Poll until `done`, or for that long."""
        deadline = time.monotonic() + seconds
        while not done() and time.monotonic() < deadline:
            time.sleep(_POLL)

    def outcome(self, prefix: str, began: float) -> Outcome:
        """Return the result once Berth has lifted its taints, after which kube-scheduler retries its backlog."""
        bound, seconds = self.bound(prefix), time.monotonic() - began
        self.run_until(lambda: not self.reserved(), 10)
        self.run_until(lambda: self.bound(prefix) < 0, GRACE)
        return Outcome(bound, len(berth.overcommitted(self.cluster)), self.removed, self.most_reserved, seconds)

    def clear(self) -> None:
        """Delete all pods, beginning with those that would take the others' places."""
        self.api.request("DELETE", self.path, parameters={"fieldSelector": "spec.nodeName="})
        self.api.delete(self.path, grace=0)


def preempt(full: FullNodes, side: str, count: int, *, within: float = 120, **spec: Any) -> Outcome:
    """Create urgent pods all at once."""
    began = time.monotonic()
    full.api.create_all(full.pod(f"urgent-{i}", side, priorityClassName="urgent", **spec) for i in range(count))
    full.run_until(lambda: full.bound("urgent") == count, within)
    return full.outcome("urgent", began)


def wait_for_room(full: FullNodes, side: str, count: int, *, places: int, seed: int | None = None) -> Outcome:
    """Create pods that do not preempt, and end up to `places` others: the oldest first, or with a seed at random."""
    full.api.create_all(full.pod(f"first-{i}", side, priorityClassName="first") for i in range(count))
    full.wait_until_decided()
    began, chance = time.monotonic(), random.Random(seed)
    while full.removed < places and full.bound("first") < count:
        pods = [pod for pod in full.api.list(full.path) if "nodeName" in pod["spec"]]
        others = sorted((pod for pod in pods if not pod["metadata"]["name"].startswith("first")), key=_start)
        full.end((others[0] if seed is None else chance.choice(others))["metadata"]["name"])
        full.run_until(lambda: full.bound("first") == count, 1.5)
    return full.outcome("first", began)


def _start(pod: Object) -> tuple[str, str]:
    bound = [condition["lastTransitionTime"] for condition in pod["status"].get("conditions", ())]
    return max([pod["metadata"]["creationTimestamp"], *bound]), pod["metadata"]["name"]


def main() -> None:
    """Run the command line."""
    parser = argparse.ArgumentParser(prog="python -m e2e.full_nodes", description=__doc__)
    parser.add_argument("--runs", type=int, default=3, help="runs of each scenario with each scheduler")
    parser.add_argument("--no-reservations", action="store_true", help="the negative control; runs only Berth")
    options = parser.parse_args()
    sides, flags = ([OURS], ["--max-reserved-nodes=0"]) if options.no_reservations else ([OURS, THEIRS], [])
    scenarios: dict[str, tuple[int, int, int, Callable[[FullNodes, str, int], Outcome]]] = {
        "50 preemptions": (50, 2, 100, lambda full, side, _: preempt(full, side, 50)),
        "10 pods wait, the oldest ends": (16, 1, 30, lambda full, side, _: wait_for_room(full, side, 10, places=30)),
        "10 pods wait, any ends": (16, 1, 30, lambda full, side, n: wait_for_room(full, side, 10, places=30, seed=n)),
    }
    for index, (title, (count, places, backlog, scenario)) in enumerate(scenarios.items()):
        with ControlPlane() as cluster:
            nodes = cluster.add_nodes(count, cpu=str(places))
            with races.both_schedulers(cluster, nodes[0], flags=flags):
                for run in range(options.runs):
                    for side in sides:
                        full = FullNodes(cluster, f"run-{index}-{run}-{side}", nodes, places=places, backlog=backlog)
                        print(f"{title}, {SCHEDULERS[side]}: {scenario(full, side, run)}", flush=True)
                        full.clear()


if __name__ == "__main__":
    main()
