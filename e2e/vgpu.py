"""A stand-in for Volcano's vGPU device plugin and the kubelet that calls it. It shares no code with the scheduler.

Source: Allocate in volcano-vgpu-device-plugin pkg/plugin/server.go, and pkg/util/util.go.
"""

from __future__ import annotations

import http.client
from collections import Counter
from typing import TYPE_CHECKING, Any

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


def gpu_node(name: str, cards: int, **fields: Any) -> Object:
    """Return a node with the cards NAME-0, NAME-1, ... Its resource totals are too large to limit anything."""
    manifest = node(name, cpu="99", resources=dict.fromkeys((NUMBER, MEMORY, CORES, PERCENT), "99999"), **fields)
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


class DevicePlugin(Beside):
    """Starts the bound pods of all nodes, the latest first, while `running` is set. It writes as `api`'s user.

    Like the real plugin, it is not told which pod it serves. `given` has what each pod got, by name. `problems` lists
    the pods that got another's cards, none, or more than a card has, and those that were bound without the lock.
    """

    def __init__(self, api: ApiClient, kubelet: ApiClient) -> None:
        super().__init__("device plugin")
        self.given: dict[str, str] = {}
        self.problems: list[str] = []
        self.running = True
        self._api, self._kubelet = api, kubelet

    def work(self) -> None:
        """Poll for pods to start."""
        while not self.stop.wait(0.05):
            pods = self._api.list("/api/v1/pods", fieldSelector="spec.nodeName!=") if self.running else []
            if waiting := [pod for pod in pods if pod["status"]["phase"] == "Pending"]:
                try:
                    self._start(max(waiting, key=lambda pod: int(pod["metadata"]["resourceVersion"])), pods)
                except ApiError as error:
                    if error.code != http.client.NOT_FOUND:
                        self.problems.append(str(error))

    def _start(self, pod: Object, pods: list[Object]) -> None:
        if count := int(pod["spec"]["containers"][0]["resources"].get("limits", {}).get(NUMBER, 0)):
            self._allocate(pod, count, pods)
        self._kubelet.patch(f"{_path(pod)}/status", {"status": {"phase": "Running"}})

    def _allocate(self, starting: Object, count: int, pods: list[Object]) -> None:
        name, host = starting["metadata"]["name"], starting["spec"]["nodeName"]
        if LOCK not in _notes(self._api.get(f"/api/v1/nodes/{host}")):
            self.problems.append(f"{name} was bound without the lock")
        matching = [
            pod
            for pod in pods
            if _notes(pod).get(NODE) == host and len(list(decode(_notes(pod).get(TO_ALLOCATE, "")))) == count
        ]
        oldest = min(matching, key=lambda pod: int(_notes(pod)[TIME]), default=None)
        if oldest is not starting:
            self.problems.append(f"{name} got the cards of {oldest and oldest['metadata']['name']}")
        if oldest is not None:
            self.given[name] = _notes(oldest)[TO_ALLOCATE]
            self.problems += overused(self.given.get(pod["metadata"]["name"], "") for pod in pods)
            served = {TO_ALLOCATE: "", PHASE: "success", TIME: str(2**64 - 1)}
            self._api.patch(_path(oldest), {"metadata": {"annotations": served}})
        self._api.patch(f"/api/v1/nodes/{host}", {"metadata": {"annotations": {LOCK: None}}})


def _notes(item: Object) -> dict[str, str]:
    return item["metadata"].get("annotations") or {}


def _path(pod: Object) -> str:
    return f"/api/v1/namespaces/{pod['metadata']['namespace']}/pods/{pod['metadata']['name']}"
