"""Record every revision of every pod and node from etcd.

A watch on the API server would have a gap at each restart. A watch on etcd has none, and orders pods and nodes
relative to each other.
"""

from __future__ import annotations

import base64
import json
import time
from typing import TYPE_CHECKING, Any

from e2e.berth import milli
from e2e.chaos.history import Node, Pod

if TYPE_CHECKING:
    import aiohttp

    from e2e.chaos.history import History
    from e2e.controlplane import ControlPlane

APISERVER_ARGUMENTS = ("--storage-media-type=application/json", "--etcd-compaction-interval=0")
EXTREME = "extreme"
"""The name of the node for extreme pods, and the prefix of their names. Their requests are not recorded."""
OVERFLOW = "overflow"
"""The node that only gangs tolerate. It is recorded as cordoned."""
GROUP_ANNOTATION = "scheduling.k8s.io/group-name"
_NODES, _PODS = b"/registry/minions/", b"/registry/pods/"


class Store:
    """The current pods and nodes, by name."""

    def __init__(self, history: History) -> None:
        self.pods: dict[str, Pod] = {}
        self.nodes: dict[str, Node] = {}
        self._history = history

    async def follow(self, cluster: ControlPlane, session: aiohttp.ClientSession) -> None:
        """Watch etcd from its first revision until cancelled. Raises RuntimeError if the watch ends."""
        flags = dict(part.split("=", 1) for part in cluster.processes["etcd"].command if "=" in part)
        first, last = (base64.b64encode(key).decode() for key in (_NODES, _PODS + b"\xff"))
        watch = {"create_request": {"key": first, "range_end": last, "start_revision": 1, "prev_kv": True}}
        async with session.post(f"{flags['--listen-client-urls']}/v3/watch", json=watch) as response:
            async for line in response.content:
                result = json.loads(line)["result"]
                if result.get("canceled"):
                    break
                for event in result.get("events", ()):
                    self._apply(event)
        raise RuntimeError("the watch on etcd ended, so the history is incomplete")

    def _apply(self, event: dict[str, Any]) -> None:
        key = base64.b64decode(event["kv"]["key"])
        if not key.startswith((_NODES, _PODS)):
            return
        deleted = event.get("type") == "DELETE"
        stored = json.loads(base64.b64decode(event["prev_kv" if deleted else "kv"]["value"]))
        parse, current = (_pod, self.pods) if key.startswith(_PODS) else (_node, self.nodes)
        record = parse(stored, deleted)
        self._history.append(record)
        if deleted:
            del current[record.name]
        else:
            current[record.name] = record


def _pod(stored: dict[str, Any], deleted: bool) -> Pod:
    name, spec = stored["metadata"]["name"], stored["spec"]
    requests = {} if name.startswith(EXTREME) else _amounts(spec["containers"][0]["resources"]["requests"])
    conditions = {condition["type"]: condition["status"] for condition in stored["status"].get("conditions", ())}
    unschedulable = conditions.get("PodScheduled") == "False"
    gang = stored["metadata"].get("annotations", {}).get(GROUP_ANNOTATION, "")
    return Pod(time.monotonic(), name, requests, spec.get("nodeName", ""), unschedulable, deleted, gang)


def _node(stored: dict[str, Any], deleted: bool) -> Node:
    name = stored["metadata"]["name"]
    capacity = {} if name == EXTREME else _amounts(stored["status"]["allocatable"])
    return Node(time.monotonic(), name, capacity, stored["spec"].get("unschedulable", name == OVERFLOW), deleted)


def _amounts(quantities: dict[str, str]) -> dict[str, int]:
    """Return milli-CPU, GiB of memory and pod slots, of which a pod takes one."""
    memory = int(quantities["memory"].removesuffix("Gi"))
    return {"cpu": milli(quantities["cpu"]), "memory": memory, "pods": int(quantities.get("pods", 1))}
