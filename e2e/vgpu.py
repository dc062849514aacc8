"""A stand-in for Volcano's vGPU device plugin and the kubelet that calls it. It shares no code with the scheduler.

Source: Allocate and pkg/util/util.go of volcano-vgpu-device-plugin v1.10.0, v1.11.0 and v1.12.0, and Kubernetes'
pkg/kubelet/cm/devicemanager/manager.go.
"""

from __future__ import annotations

import http.client
from collections import Counter
from typing import TYPE_CHECKING, Any, NamedTuple

from e2e.beside import Beside
from e2e.controlplane.api import ApiError
from e2e.controlplane.nodes import node

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from e2e.controlplane.api import ApiClient

Object = dict[str, Any]
REGISTER, LOCK = "volcano.sh/node-vgpu-register", "hamivgpu"
SHARES, TO_ALLOCATE, PHASE = "volcano.sh/vgpu-ids-new", "volcano.sh/devices-to-allocate", "volcano.sh/bind-phase"
NODE, TIME = "volcano.sh/vgpu-node", "volcano.sh/vgpu-time"
NUMBER, MEMORY, CORES, PERCENT = (
    f"volcano.sh/vgpu-{name}" for name in ("number", "memory", "cores", "memory-percentage")
)
CARD = {"shares": 10, "memory": 1000, "cores": 100}
"""What each card has."""
VERSIONS = ("v1.10", "v1.11", "v1.12")
NEVER = 2**64 - 1


def gpu_node(name: str, cards: int, **fields: Any) -> Object:
    """Return a node with the cards NAME-0, NAME-1, ... and the resources that the plugin advertises for them.

    The memory is that of v1.10 and v1.11, which report 32,767 for any card. It leaves all decisions to the cards.
    """
    each = {NUMBER: CARD["shares"], MEMORY: 32767, CORES: CARD["cores"]}
    manifest = node(name, cpu="99", resources={key: str(amount * cards) for key, amount in each.items()}, **fields)
    entries = (f"{name}-{index},{CARD['shares']},{CARD['memory']},NVIDIA-T4,true,hami-core:" for index in range(cards))
    manifest["metadata"]["annotations"] = {REGISTER: "".join(entries)}
    return manifest


def decode(text: str) -> Iterator[tuple[str, int, int]]:
    """Yield the card, memory and cores of each share in an annotation."""
    for entry in filter(None, text.replace(";", ":").split(":")):
        card, _, memory, cores = entry.split(",")
        yield card, int(memory), int(cores)


def overused(annotations: Iterable[str]) -> list[str]:
    """Describe each card of which these annotations give away more than it has."""
    used: Counter[tuple[str, str]] = Counter()
    for card, memory, cores in (share for text in annotations for share in decode(text)):
        used.update({(card, "shares"): 1, (card, "memory"): memory, (card, "cores"): cores})
    return [f"{card} has {amount} {what} in use" for (card, what), amount in used.items() if amount > CARD[what]]


def calls(pod: Object) -> list[int]:
    """Return the number of cards in each of the kubelet's calls for a pod. A reused device still causes a call."""
    containers = [*pod["spec"].get("initContainers", []), *pod["spec"]["containers"]]
    return [count for each in containers if (count := int(each.get("resources", {}).get("limits", {}).get(NUMBER, 0)))]


class Answer(NamedTuple):
    """The result of one call: the pod that the plugin took, the annotations that it sets there, and the shares.

    `shares` is "" if the call fails. `unlocks` says whether the plugin removes the node's lock.
    """

    pod: Object | None
    notes: dict[str, str]
    shares: str
    unlocks: bool


def allocate(version: str, pods: list[Object], host: str, count: int) -> Answer:
    """Answer a call for `count` cards. `pods` are all pods of the cluster, whatever their phase, in the API's order."""
    taken = _oldest(version, pods, host, count)
    if taken is None:
        return Answer(None, {}, "", unlocks=True)
    done = {TIME: str(NEVER)}
    early, late = (done, {}) if version == "v1.10" else ({}, done)
    containers = _notes(taken).get(TO_ALLOCATE, "").split(";")
    index = next((index for index, text in enumerate(containers) if ",NVIDIA," in text), None)
    if index is not None and index >= len(taken["spec"]["containers"]):
        return Answer(taken, early, "", unlocks=False)  # The plugin panics.
    if index is None or len(list(decode(containers[index]))) != count:
        return Answer(taken, {**done, PHASE: "failed"}, "", unlocks=True)
    shares, containers[index] = containers[index], ""
    notes = {**early, TO_ALLOCATE: ";".join(containers)}
    if any(containers):
        return Answer(taken, notes, shares, unlocks=False)
    return Answer(taken, {**notes, **late, PHASE: "success"}, shares, unlocks=True)


def _oldest(version: str, pods: list[Object], host: str, count: int) -> Object | None:
    assigned = [pod for pod in pods if _notes(pod).get(NODE) == host]
    if version == "v1.12":
        assigned = [pod for pod in assigned if len(list(decode(_notes(pod).get(TO_ALLOCATE, "")))) == count]
    # The search starts from a pod that wins all ties. Before v1.12 that is the cluster's first, on whatever node.
    start = assigned[-1:] if version == "v1.12" else pods[:1]
    return min([*start, *assigned], key=lambda pod: int(_notes(pod).get(TIME, NEVER)), default=None)


class DevicePlugin(Beside):
    """Starts the bound pods of all nodes, the latest first, while `running` is set. It writes as `api`'s user.

    Like the real plugin, it is not told which pod it serves. `given` has what each pod got, by name. `problems` lists
    the pods that got another's cards, none, or more than a card has, and those that were bound without the lock. The
    kubelet fails the pods named in `rejects` before it calls the plugin.
    """

    def __init__(self, api: ApiClient, kubelet: ApiClient, version: str = VERSIONS[-1]) -> None:
        super().__init__("device plugin")
        self.given: dict[str, str] = {}
        self.problems: list[str] = []
        self.rejects: set[str] = set()
        self.running = True
        self.version = version
        self._api, self._kubelet = api, kubelet

    def work(self) -> None:
        """Poll for pods to start."""
        while not self.stop.wait(0.05):
            pods = self._api.list("/api/v1/pods", fieldSelector="spec.nodeName!=") if self.running else []
            if waiting := [pod for pod in pods if pod["status"]["phase"] == "Pending"]:
                try:
                    self._start(max(waiting, key=lambda pod: int(pod["metadata"]["resourceVersion"])))
                except ApiError as error:
                    if error.code != http.client.NOT_FOUND:
                        self.problems.append(str(error))

    def _start(self, pod: Object) -> None:
        admitted = pod["metadata"]["name"] not in self.rejects and all(self._call(pod, count) for count in calls(pod))
        self._kubelet.patch(f"{_path(pod)}/status", {"status": {"phase": "Running" if admitted else "Failed"}})

    def _call(self, starting: Object, count: int) -> bool:
        name, host = starting["metadata"]["name"], starting["spec"]["nodeName"]
        if LOCK not in _notes(self._api.get(f"/api/v1/nodes/{host}")):
            self.problems.append(f"{name} was bound without the lock")
        pods = self._api.list("/api/v1/pods")
        taken, notes, shares, unlocks = allocate(self.version, pods, host, count)
        if taken is None or not shares:
            self.problems.append(f"{name} got no cards")
        else:
            if _path(taken) != _path(starting):
                self.problems.append(f"{name} got the cards of {taken['metadata']['name']}")
            self.given[name] = ";".join(filter(None, (self.given.get(name), shares)))
            alive = (pod["metadata"]["name"] for pod in pods if pod["status"]["phase"] != "Failed")
            self.problems += overused(self.given.get(each, "") for each in alive)
        if taken is not None:
            self._api.patch(_path(taken), {"metadata": {"annotations": notes}})
        if unlocks:
            self._api.patch(f"/api/v1/nodes/{host}", {"metadata": {"annotations": {LOCK: None}}})
        return bool(shares)


def _notes(item: Object) -> dict[str, str]:
    return item["metadata"].get("annotations") or {}


def _path(pod: Object) -> str:
    return f"/api/v1/namespaces/{pod['metadata']['namespace']}/pods/{pod['metadata']['name']}"
