"""The pods that Volcano's vGPU device plugin could take for the one that the kubelet is starting.

The plugin looks only at annotations, so these include finished and unbound pods, which the cluster state lacks.
Source: getOldestPod in volcano-vgpu-device-plugin pkg/util/util.go.
"""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from scheduler.api import vgpu
from scheduler.api.conditions import is_terminal

if TYPE_CHECKING:
    from collections.abc import MutableMapping

    from scheduler.api.objects import Pod

_BIND_TIME: Final = 30.0
"""Seconds between the annotations and the bind of a scheduler that writes them separately."""
_MAX_DIGITS: Final = 20


class Assignment(NamedTuple):
    """A pod's annotations that wait for the device plugin of `node`.

    It is `settled` if no kubelet will ask that plugin for the pod any more. `unserved` says that the pod has started
    there although its cards still wait. `time` is in seconds since the epoch, and None once the pod is bound.
    """

    namespace: str
    name: str
    uid: str
    version: str
    node: str
    settled: bool
    unserved: bool
    time: float | None

    def is_dead(self, now: float) -> bool:
        """Return whether it could only be given to another pod."""
        return self.settled or (self.time is not None and abs(now - self.time) >= _BIND_TIME)


def assignment_of(pod: Pod) -> Assignment | None:
    """Return a pod's assignment, unless it has none or the device plugin has finished with it.

    The kubelet calls the plugin when it admits a pod, before it reports any status. It also admits a terminating pod.
    """
    meta, status, bound_to = pod.metadata, pod.status, pod.spec.node_name
    if not (node := meta.annotations.get(vgpu.ASSIGNED_NODE)):
        return None
    text = meta.annotations.get(vgpu.ASSIGNED_TIME, vgpu.NEVER)
    has_cards = "," in meta.annotations.get(vgpu.TO_ALLOCATE, "")
    if text == vgpu.NEVER and not has_cards:
        return None
    reported = bool(status.start_time) or status.phase not in ("", "Pending")
    unserved = has_cards and reported and bound_to == node and not is_terminal(pod)
    time = None if bound_to else float(text) if text.isdecimal() and len(text) <= _MAX_DIGITS else math.inf
    settled = reported or bound_to not in ("", node)
    return Assignment(meta.namespace, meta.name, meta.uid, meta.resource_version, node, settled, unserved, time)


class Assignments:
    """Follows all pods, whether or not deviceshare is enabled, since a reload can enable it.

    `settled` has the assignments with that mark, by UID.
    """

    def __init__(self) -> None:
        self.settled: dict[str, Assignment] = {}
        self._nodes: dict[str, str] = {}
        self._by_node: dict[str, dict[str, Assignment]] = {}

    @classmethod
    def shared(cls, shared: MutableMapping[str, Any]) -> Assignments:
        """Return the instance in `Handle.shared`."""
        found: Assignments = shared.setdefault("vGPU assignments", cls())
        return found

    def on(self, node: str) -> list[Assignment]:
        """Return the assignments that name a node."""
        return list(self._by_node.get(node, {}).values())

    def set_pod(self, pod: Pod) -> None:
        """Add or update any pod."""
        self.remove_pod(pod.metadata.uid)
        if (found := assignment_of(pod)) is not None:
            self._nodes[found.uid] = found.node
            self._by_node.setdefault(found.node, {})[found.uid] = found
            if found.settled:
                self.settled[found.uid] = found

    def remove_pod(self, uid: str) -> None:
        """Remove a pod, if present."""
        if (node := self._nodes.pop(uid, None)) is not None:
            self.settled.pop(uid, None)
            del self._by_node[node][uid]
            if not self._by_node[node]:
                del self._by_node[node]
