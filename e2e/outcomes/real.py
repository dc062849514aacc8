"""Performs scenarios on a real control plane, all at once."""

from __future__ import annotations

import os
import subprocess
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from functools import partial
from typing import TYPE_CHECKING, TypeVar

from e2e import tools
from e2e.controlplane import ControlPlane, HollowKubelet, Options, wait_until
from e2e.controlplane.api import knows_class
from e2e.outcomes.record import Record
from e2e.outcomes.scenario import DRAIN, NODE_LOSS
from e2e.outcomes.settle import TIMEOUT, Settler, is_refused
from e2e.outcomes.state import failures, read_states
from e2e.workloads.generate import manifest

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Sequence

    from e2e.controlplane.api import ApiClient, Object
    from e2e.outcomes.scenario import Scenario, Workload
    from e2e.outcomes.state import State

T = TypeVar("T")

_CONTROLLERS = ("deployment", "replicaset", "statefulset", "daemonset", "job", "disruption", "resourcequota")
_OPTIONS = Options(
    kube_controller_manager=True,
    controllers=tuple(f"{name}-controller" for name in _CONTROLLERS),
    controller_manager_arguments=("--kube-api-qps=1000", "--kube-api-burst=1000", "--resource-quota-sync-period=1m"),
    start_timeout=180,
)


def perform(scenarios: Sequence[Scenario]) -> list[Record]:
    """Start a control plane, set up the scenarios, make their changes, and record the outcomes."""
    namespaces = [each.namespace for each in scenarios]
    with ControlPlane(_OPTIONS) as cluster, _Kubelet(cluster.api) as kubelet, ExitStack() as stack:
        api = cluster.api
        shared = read_states(api)[""].objects
        settler = Settler(cluster)
        _set_up(cluster, scenarios)
        cluster.start_kube_scheduler({"podMaxBackoffSeconds": 1})
        before = settler.settled(namespaces)
        for each in scenarios:
            _close_node(api, each, kubelet)
        settler.probe()  # Otherwise kube-scheduler may bind a replacement to a node before it sees the node's change.
        drains = {
            each.namespace: _Drain(cluster, each, before[each.namespace], stack)
            for each in scenarios
            if each.change == DRAIN
        }
        _for_each(scenarios, lambda each: _change(api, each, before[each.namespace]))
        after = settler.settled(namespaces, lambda name, state: drains[name].work(state) if name in drains else ())
        records = []
        for each in scenarios:
            old, new, drain = before[each.namespace], after[each.namespace], drains.get(each.namespace)
            found = failures(old, new, drained=each.target if drain else "", drain_finished=not drain or drain.finished)
            objects = [manifest("Namespace", each.namespace), *shared, *old.objects]
            records.append(Record.of(each, objects, new, list(found)))
        return records


def _for_each(items: Iterable[T], action: Callable[[T], object]) -> None:
    """Call `action` on the items concurrently, and raise the first error."""
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(action, items))


class _Kubelet(HollowKubelet):
    """A hollow kubelet that starts no pod on the nodes in `lost`."""

    def __init__(self, api: ApiClient) -> None:
        super().__init__(api)
        self.lost: set[str] = set()
        self._started: set[str] = set()

    def _handle(self, pod: Object) -> None:
        metadata = pod["metadata"]
        is_terminating = "deletionTimestamp" in metadata
        # A pod can have several events while it is Pending, and a second start would give it a second address.
        if pod["spec"]["nodeName"] in self.lost or (metadata["uid"] in self._started and not is_terminating):
            return
        if is_terminating and "statefulset.kubernetes.io/pod-name" in metadata["labels"]:
            # Budgets track evictions by name. If the name returns before the disruption controller has seen the pod
            # terminate, the new pod counts as disrupted for two minutes.
            wait_until("the budget to see an eviction", lambda: not self._is_disrupted(metadata), timeout=TIMEOUT)
        super()._handle(pod)
        self._started.add(metadata["uid"])

    def _is_disrupted(self, metadata: Object) -> bool:
        path = f"/apis/policy/v1/namespaces/{metadata['namespace']}/poddisruptionbudgets"
        return any(metadata["name"] in each["status"].get("disruptedPods", ()) for each in self._api.list(path))


class _Drain:
    """A running `kubectl drain`, which `stack` ends."""

    def __init__(self, cluster: ControlPlane, scenario: Scenario, before: State, stack: ExitStack) -> None:
        self._node = scenario.target
        self._pods = {pod["metadata"]["uid"] for pod in before.evictable(self._node)}
        self._log = cluster.directory / f"drain-{self._node}.log"
        flags = ("--ignore-daemonsets", "--delete-emptydir-data", "--force")
        env = {**os.environ, "KUBECONFIG": str(cluster.kubeconfig()), "HOME": str(cluster.directory)}
        with self._log.open("w") as log:
            command = [str(tools.binary("kubectl")), "drain", self._node, *flags]
            self._process = stack.enter_context(subprocess.Popen(command, env=env, stdout=log, stderr=log))
        stack.callback(self._process.kill)

    @property
    def finished(self) -> bool:
        """Whether kubectl has reported success."""
        return self._process.poll() == 0

    def work(self, state: State) -> Iterator[str]:
        """Yield what kubectl has yet to do. It is blocked if each remaining pod was refused, and would be again."""
        code, log = self._process.poll(), self._log.read_text()
        if code and "more than one PodDisruptionBudget" not in log:
            raise RuntimeError(f"kubectl drain {self._node} failed:\n{log}")
        if code is not None:
            return
        remaining = [pod for pod in state.evictable(self._node) if pod["metadata"]["uid"] in self._pods]
        blocked = []
        for pod in remaining:
            name = pod["metadata"]["name"]
            budgets = [each for each in state.of("PodDisruptionBudget") if pod in state.pods_of(each)]
            if len(budgets) > 1:
                continue  # kubectl gives up on this pod, and reports that when it exits.
            if budgets and not budgets[0]["status"]["disruptionsAllowed"] and f'evicting pods/"{name}"' in log:
                blocked.append(name)
            else:
                yield f"kubectl has yet to evict {name}"
        if not blocked:
            yield "kubectl has yet to exit"


def _set_up(cluster: ControlPlane, scenarios: Sequence[Scenario]) -> None:
    """Create the clusters before the change. kube-scheduler starts later, so the seed determines each pod's node."""
    api = cluster.api
    workloads = [workload for each in scenarios for workload in each.workloads]
    api.create_all(item for workload in workloads for item in workload.classes())
    api.create_all(item for each in scenarios for item in each.nodes)
    _for_each(scenarios, lambda each: cluster.create_namespace(each.namespace))
    _for_each(workloads, lambda workload: _apply(api, workload.manifest()))
    wait_until("the first pods", partial(_bind, api, workloads), timeout=TIMEOUT, interval=0.5)
    api.create_all(item for each in scenarios for item in each.policies)
    for each in scenarios:
        for name in each.deleted_classes:
            api.delete(f"/apis/scheduling.k8s.io/v1/priorityclasses/{name}")
            template = {"spec": {"priorityClassName": name, "containers": [{"name": "main", "image": "image"}]}}
            wait_until(f"admission to miss {name}", partial(is_refused, api, "default", template), timeout=TIMEOUT)


def _bind(api: ApiClient, workloads: Sequence[Workload]) -> bool:
    """Bind the existing pods as planned. Return whether no planned pod is missing."""
    pods: dict[tuple[str, str], list[Object]] = {}
    for pod in api.list("/api/v1/pods", page=5000):
        pods.setdefault((pod["metadata"]["namespace"], pod["metadata"]["labels"]["app"]), []).append(pod)
    done = True
    bindings = []
    for workload in workloads:
        own = pods.get((workload.pool.namespace, workload.name), [])
        is_ordered = workload.spec.get("podManagementPolicy") == "OrderedReady"
        is_complete = len(own) >= (len(workload.placement) if is_ordered else workload.replicas)
        done &= is_complete
        if not (is_complete or is_ordered):
            continue  # Pods are matched with nodes in the order of their names.
        if workload.kind == "DaemonSet":
            continue  # Each pod fits only one node, so kube-scheduler can bind it.
        metadata = {"namespace": workload.pool.namespace}
        bindings += [
            manifest("Binding", pod["metadata"]["name"], metadata=metadata, target={"kind": "Node", "name": node})
            for pod, node in zip(own, workload.placement, strict=False)
            if not pod["spec"].get("nodeName")
        ]
    api.create_all(bindings)
    return done


def _apply(api: ApiClient, item: Object) -> None:
    """Apply an object. A bare pod waits until admission has seen its PriorityClass."""
    wait_until("admission to see the PriorityClass", lambda: knows_class(api.apply, item), timeout=TIMEOUT)


def _close_node(api: ApiClient, scenario: Scenario, kubelet: _Kubelet) -> None:
    """Cordon the node to drain, or delete the node to lose."""
    if scenario.change == DRAIN:
        api.patch(f"/api/v1/nodes/{scenario.target}", {"spec": {"unschedulable": True}})
    elif scenario.change == NODE_LOSS:
        kubelet.lost.add(scenario.target)
        api.delete(f"/api/v1/nodes/{scenario.target}")


def _change(api: ApiClient, scenario: Scenario, before: State) -> None:
    """Apply the manifests, or delete the lost node's pods as the pod garbage collector would after a minute."""
    for item in scenario.applied:
        _apply(api, item)
    if scenario.change == NODE_LOSS:
        for pod in before.of("Pod"):
            if pod["spec"].get("nodeName") == scenario.target:
                api.delete(api.path(pod), grace=0)
