"""Decides from the cluster's state, and not from elapsed time, that a scenario has stopped changing.

A scenario has settled when no component has work left on it, and it is still the same after two probes. A probe is a
Deployment whose pod needs a new node. It passes through the queues and watches of the controllers and kube-scheduler,
behind all earlier events. Its node also makes kube-scheduler try every pending pod again, and the node count in a
pod's condition shows that it has done so.
"""

from __future__ import annotations

import itertools
import time
from collections import Counter
from http import HTTPStatus
from typing import TYPE_CHECKING

from e2e.controlplane import wait_until
from e2e.controlplane.api import ApiError
from e2e.controlplane.nodes import node
from e2e.outcomes.scenario import HOSTNAME, SCENARIO_LABEL, Pool, Workload, taint_of
from e2e.outcomes.state import WORKLOAD_KINDS, State, condition, desired, is_ready, read_states, title
from e2e.workloads.generate import manifest

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator

    from e2e.controlplane import ControlPlane
    from e2e.controlplane.api import ApiClient, Object

TIMEOUT = 400
_PROBES = "probes"
_QUIET_PROBES = 2


class Settler:
    """Waits for the scenarios of one control plane."""

    def __init__(self, cluster: ControlPlane) -> None:
        self._api = cluster.api
        self._numbers = itertools.count()
        cluster.create_namespace(_PROBES)
        # A new node requeues only the pods that it could help. This one makes every untainted node look helpful.
        self._api.create(node("tainted", labels={SCENARIO_LABEL: _PROBES}, taints=[taint_of("tainted")]))

    def probe(self) -> None:
        """Return when kube-scheduler has seen all earlier changes to pods and nodes."""
        name = f"probe-{next(self._numbers)}"
        pool = Pool(_PROBES, (name, "tainted"), frozenset())
        self._api.create(Workload(pool=pool, name=name, kind="Deployment", eligible=(name,), unplaced=1).manifest())

        def has(kind: str) -> bool:
            pods = self._api.list(f"/api/v1/namespaces/{_PROBES}/pods", labelSelector=f"app={name}")
            return any(condition(pod, kind) for pod in pods)

        wait_until(f"an attempt for {name}", lambda: has("PodScheduled"), timeout=TIMEOUT, interval=0.1)
        self._api.create(node(name, cpu="1000", labels={SCENARIO_LABEL: _PROBES, HOSTNAME: name}))
        wait_until(f"the start of {name}", lambda: has("Ready"), timeout=TIMEOUT, interval=0.1)

    def settled(
        self, namespaces: Iterable[str], other_work: Callable[[str, State], Iterable[str]] = lambda *_: ()
    ) -> dict[str, State]:
        """Wait for these scenarios and return their states. Raises TimeoutError, which names the remaining work."""
        work: dict[str, list[str]] = {namespace: [] for namespace in namespaces}
        result: dict[str, State] = {}
        previous: dict[str, object] = {}
        quiet: Counter[str] = Counter()
        deadline = time.monotonic() + TIMEOUT
        while work:
            if time.monotonic() > deadline:
                raise TimeoutError(f"not settled after {TIMEOUT} s: {work}")
            self.probe()
            states = self._after_retries(work)
            for namespace in list(work):
                state = states[namespace]
                work[namespace] = [*_work(self._api, state), *other_work(namespace, state)]
                unchanged = previous.get(namespace) == _fingerprint(state)
                previous[namespace] = None if work[namespace] else _fingerprint(state)
                quiet[namespace] = quiet[namespace] + 1 if unchanged and not work[namespace] else 0
                if quiet[namespace] == _QUIET_PROBES:
                    result[namespace] = state
                    del work[namespace]
            if all(work.values()):
                time.sleep(1)  # Leave the CPU to the components.
        return result

    def _after_retries(self, namespaces: Iterable[str]) -> dict[str, State]:
        """Return the states once every pod without a node has been rejected by all current nodes."""
        nodes = {each["metadata"]["name"] for each in self._api.list("/api/v1/nodes", page=5000)}

        def was_retried(pod: Object) -> bool:
            message: str = condition(pod, "PodScheduled").get("message", "")
            selected = pod["spec"]["nodeSelector"].get(HOSTNAME)
            if selected and selected not in nodes:
                return bool(message)  # It can never run, and a new node does not requeue it if it tolerates all taints.
            return message.startswith(f"0/{len(nodes)} nodes are available")

        def awaited() -> list[str]:
            pods = self._api.list("/api/v1/pods", fieldSelector="spec.nodeName=")
            own = (pod for pod in pods if pod["metadata"]["namespace"] in namespaces)
            return [title({"kind": "Pod"} | pod) for pod in own if not was_retried(pod)]

        try:
            wait_until("an attempt for each pending pod", lambda: not awaited(), timeout=TIMEOUT, interval=0.3)
        except TimeoutError as error:
            error.add_note(", ".join(awaited()))
            raise
        return read_states(self._api)


def _fingerprint(state: State) -> object:
    """Return the versions of all objects. A pending pod counts by identity, because each probe changes its status."""
    return {
        item["metadata"]["uid"]: item["metadata"]["resourceVersion"]
        if item["kind"] != "Pod" or item["spec"].get("nodeName")
        else None
        for item in state.objects
    }


def _work(api: ApiClient, state: State) -> Iterator[str]:
    """Yield what the kubelet, kube-scheduler and the controllers have yet to do."""
    nodes = {each["metadata"]["name"] for each in state.of("Node")}
    for pod in state.of("Pod"):
        if pod["metadata"].get("deletionTimestamp"):
            yield f"{title(pod)} is terminating"
        elif pod["spec"].get("nodeName") in nodes and not is_ready(pod):
            yield f"{title(pod)} is starting"
        elif not pod["spec"].get("nodeName") and pod["status"].get("nominatedNodeName"):
            yield f"{title(pod)} is preempting"
    for item in state.of(*WORKLOAD_KINDS, "ReplicaSet", "PodDisruptionBudget", "ResourceQuota"):
        if not _has_current_status(state, item):
            yield f"{title(item)} has an outdated status"
        elif _needs_pod(state, item) and not is_refused(api, item["metadata"]["namespace"], item["spec"]["template"]):
            # After refusals, a controller's backoff can reach minutes. Any update makes it try again.
            api.patch(api.path(item), {"metadata": {"annotations": {"example.com/retry": str(time.time())}}})
            yield f"{title(item)} has yet to create a pod"


def _has_current_status(state: State, item: Object) -> bool:
    kind, status = item["kind"], item.get("status", {})
    if kind == "ResourceQuota":
        return status.get("used") == _usage(state, item)
    if kind != "Job" and status.get("observedGeneration") != item["metadata"]["generation"]:
        return False
    pods = state.pods_of(item)
    total, ready = len(pods), sum(map(is_ready, pods))
    expected = {
        "PodDisruptionBudget": {"currentHealthy": ready, "disruptedPods": 0},
        "DaemonSet": {"numberAvailable": len({pod["spec"]["nodeName"] for pod in pods if is_ready(pod)})},
        "Job": {"active": total, "ready": ready},
    }.get(kind, {"replicas": total, "availableReplicas": ready})
    if kind == "DaemonSet" and total > desired(item):
        return status.get("numberAvailable", 0) <= ready  # A node with a surge pod counts once.
    has_surplus = kind in ("ReplicaSet", "Job") and total > desired(item)
    return not has_surplus and all(status.get(name, 0) == value for name, value in expected.items())


def _usage(state: State, quota: Object) -> dict[str, str]:
    pods = state.of("Pod")
    for scope in quota["spec"].get("scopeSelector", {}).get("matchExpressions", ()):
        pods = [pod for pod in pods if pod["spec"].get("priorityClassName") in scope["values"]]
    cpu = sum(int(pod["spec"]["containers"][0]["resources"]["requests"]["cpu"]) for pod in pods)
    return {name: str(len(pods) if name == "pods" else cpu) for name in quota["spec"]["hard"]}


def _needs_pod(state: State, item: Object) -> bool:
    """Return whether a controller would create a pod now."""
    if item["kind"] not in ("ReplicaSet", "StatefulSet", "DaemonSet", "Job"):
        return False
    if condition(item, "Failed"):
        return False
    pods = state.pods_of(item)
    if item["spec"].get("podManagementPolicy") == "OrderedReady":
        by_name = {pod["metadata"]["name"]: pod for pod in pods}
        ordered = (by_name.get(f"{item['metadata']['name']}-{ordinal}") for ordinal in range(desired(item)))
        return next((pod is None for pod in ordered if pod is None or not is_ready(pod)), False)
    return len(pods) < desired(item)


def is_refused(api: ApiClient, namespace: str, template: Object) -> bool:
    """Return whether admission refuses a pod of this template, by a dry run."""
    pod = manifest("Pod", "dry-run", metadata={"namespace": namespace}, spec=template["spec"])
    try:
        api.request("POST", api.collection(pod), pod, parameters={"dryRun": "All"})
    except ApiError as error:
        if error.code != HTTPStatus.FORBIDDEN:
            raise
        return True
    return False
