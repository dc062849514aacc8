"""One scheduler with nodes of its own: applies the steps of a scenario and waits until each has taken full effect."""

from __future__ import annotations

import itertools
from typing import TYPE_CHECKING, Any

from e2e.gangs.manifests import GROUPS, LANE, Manifests

if TYPE_CHECKING:
    from e2e.controlplane import ControlPlane
    from e2e.gangs.observer import Observer, State
    from e2e.gangs.proxy import LaneProxy

Write = tuple[str, str, dict[str, Any]]
"""An operation, the name of its object and its arguments."""

_MOST_ROUNDS = 12
_GRACE_ROUNDS = 2


class Lane:
    """The driver of one scheduler. Use it from one thread at a time.

    A group that does not fit is retried after every backoff, so a scheduler is never idle. The clock is therefore a
    probe group of the lowest priority that fits nowhere. Between two of its attempts, a *round*, every other waiting
    group has one attempt too.
    """

    def __init__(self, name: str, cluster: ControlPlane, observer: Observer, proxy: LaneProxy) -> None:
        self.name, self._cluster, self._observer, self._proxy = name, cluster, observer, proxy
        self._api = cluster.api
        self._numbers = itertools.count(1)
        self._probe = self._make = Manifests(name, cluster.create_namespace(f"{name}-0"))
        self._nodes = 0
        self._running: list[str] = []
        self._api.create(self._probe.group("probe", priority="probe", count=1))
        self._probe_count = 1
        for member in ("first", "second"):
            self._api.create(self._probe_member(member))

    def reset(self) -> None:
        """Remove the last scenario's objects and start a new namespace."""
        if self._make is self._probe:
            # Pods that exist before the scheduler starts would arrive in the order of their names.
            self._observer.wait(
                "the scheduler to start",
                self._probe.namespace,
                lambda state: "conditions" in state.get("Pod/first", ()),
            )
        else:
            self._api.request("DELETE", self._path("podgroups"))
            self._api.delete(self._path("pods"), grace=0)
            self._api.request("DELETE", "/api/v1/nodes", parameters={"labelSelector": f"{LANE}={self.name}"})
        self._make = Manifests(self.name, self._cluster.create_namespace(f"{self.name}-{next(self._numbers)}"))
        self._nodes, self._running = 0, []

    def step(self, writes: list[Write], expected: State | None = None) -> State:
        """Apply writes and return the state at rest. A state other than `expected` gets some more rounds."""
        self._proxy.hold()
        for operation, name, arguments in writes:
            self._write(operation, name, arguments)
        self._barrier()
        running, state = len(self._running), self._state()
        waiting = any("conditions" in pod for pod in pending(state).values())
        if waiting or len(self._running) > running or state != expected:
            state = self._rest(state)
        for _ in range(_GRACE_ROUNDS):
            if expected is not None and state != expected:
                state = self._rest(state)
        return state

    def _rest(self, state: State) -> State:
        """Run rounds until one changes nothing, or for so long that the state is evidently unstable."""
        for _ in range(_MOST_ROUNDS):
            evicting = self._proxy.holding
            self._round()
            if evicting:
                self._proxy.release()
            before, state = state, self._state()
            if state == before and not evicting and not self._proxy.holding:
                break
        return state

    def _state(self) -> State:
        """Also starts newly bound pods as a kubelet would. Their start times are distinct, as victims need."""
        state = self._observer.state(self._make.namespace)
        for key, pod in sorted(state.items()):
            if "node" in pod and key not in self._running:
                self._running.append(key)
                minute = len(self._running) * 37 % 59
                status = {"phase": "Running", "startTime": f"2020-01-01T00:{minute:02}:00Z"}
                self._api.patch(f"{self._path('pods')}/{key.partition('/')[2]}/status", {"status": status})
        return state

    def _write(self, operation: str, name: str, arguments: dict[str, Any]) -> None:
        match operation:
            case "node":
                self._api.create(self._make.node(name, **arguments))
                self._nodes += 1
            case "pod":
                self._api.create(self._make.pod(name, **arguments))
            case "group":
                self._api.create(self._make.group(name, **arguments))
            case "budget":
                budget = self._api.create(self._make.budget(name, app=arguments["app"]))
                status = {"disruptionsAllowed": arguments["allowed"], "observedGeneration": 1}
                self._api.patch(f"{self._api.path(budget)}/status", {"status": status})
            case "resize":
                self._api.patch(f"{self._path('podgroups')}/{name}", _min_count(arguments["count"]))
            case "ungate":
                self._api.patch(f"{self._path('pods')}/{name}", {"spec": {"schedulingGates": None}}, kind="merge")
            case "delete":
                self._api.delete(f"{self._path('pods')}/{name}", grace=0)
            case _:
                raise ValueError(f"unknown operation {operation!r} on {name}")

    def _barrier(self) -> None:
        """Wait for an attempt that has seen all writes. Each of the three watches is ordered, so each gets a marker."""
        name = f"marker-{next(self._numbers)}"
        marker = self._api.create(self._probe_member(name))
        self._round()

        def seen(state: State) -> bool:
            messages = (pod["conditions"][-1] for pod in state.values() if "conditions" in pod)
            tried = "conditions" in state.get(f"Pod/{name}", ())
            return tried and any(f"0/{self._nodes} nodes are available" in message for message in messages)

        self._observer.wait(f"the scheduler to see {name} and {self._nodes} nodes", self._probe.namespace, seen)
        self._api.delete(self._api.path(marker), grace=0)

    def _round(self) -> None:
        """Change the probe group, and wait for the condition of its next attempt."""
        self._probe_count = 3 - self._probe_count
        path = f"/apis/{GROUPS}/namespaces/{self._probe.namespace}/podgroups/probe"
        self._api.patch(path, _min_count(self._probe_count))
        text = f"minCount ({self._probe_count})"
        self._observer.wait(
            f"an attempt of the probe group with {text}",
            self._probe.namespace,
            lambda state: text in state.get("PodGroup/probe", {}).get("conditions", [""])[-1],
        )

    def _probe_member(self, name: str) -> dict[str, Any]:
        return self._probe.pod(name, cpu=1, priority="probe", group="probe", rule="nowhere")

    def _path(self, plural: str) -> str:
        root = "/api/v1" if plural == "pods" else f"/apis/{GROUPS}"
        return f"{root}/namespaces/{self._make.namespace}/{plural}"


def pending(state: State) -> State:
    """Return the unbound pods by name."""
    return {key[4:]: pod for key, pod in sorted(state.items()) if key.startswith("Pod/") and "node" not in pod}


def _min_count(count: int) -> dict[str, Any]:
    return {"spec": {"schedulingPolicy": {"gang": {"minCount": count}}}}
