"""Record every revision of every pod, node and claim from etcd.

A watch on the API server would have a gap at each restart. A watch on etcd has none, and orders objects of
different kinds relative to each other.
"""

from __future__ import annotations

import base64
import hashlib
import json
import time
from typing import TYPE_CHECKING, Any

from e2e import devices, vgpu
from e2e.berth import milli
from e2e.chaos.history import TENANT, Claim, Node, Pod, Pool

if TYPE_CHECKING:
    import aiohttp

    from e2e.chaos.history import History
    from e2e.controlplane import ControlPlane

APISERVER_ARGUMENTS = ("--storage-media-type=application/json", "--etcd-compaction-interval=0")
EXTREME = "extreme"
"""The name of the node for extreme pods, and the prefix of their names. Their requests are not recorded."""
OVERFLOW = "overflow"
"""The node that only gangs tolerate."""
ARENA = "arena"
"""The prefix, label and taint of the nodes that are dedicated to one kind of gang."""
MAINTENANCE = "maintenance"
"""The taint that no pod tolerates."""
RESERVATION = "status-taint.cluster-autoscaler.kubernetes.io/berth-reserved"
FOREIGN = "example.com/foreign"
"""The taint that another writer adds and removes. It keeps no pod off a node."""
EDITS = "example.com/edits"
"""The annotation that counts the harness's updates of a node."""
ROLE_LABEL = "example.com/role"
GANG_LABEL = "example.com/gang"
GROUP_ANNOTATION = "scheduling.k8s.io/group-name"
DRIVER_LABEL = "example.com/driver"
"""The label of a pod that needs a device. Its value is the driver."""
_NODES, _PODS = b"/registry/minions/", b"/registry/pods/"
_CLAIMS, _SLICES = b"/registry/resourceclaims/", b"/registry/resourceslices/"


class Store:
    """The current pods and nodes, by name."""

    def __init__(self, history: History) -> None:
        self.pods: dict[str, Pod] = {}
        self.nodes: dict[str, Node] = {}
        self._history = history

    async def follow(self, cluster: ControlPlane, session: aiohttp.ClientSession) -> None:
        """Watch etcd from its first revision until cancelled. Raises RuntimeError if the watch ends."""
        flags = dict(part.split("=", 1) for part in cluster.processes["etcd"].command if "=" in part)
        first, last = (base64.b64encode(key).decode() for key in (_NODES, _SLICES + b"\xff"))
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
        if not key.startswith((_NODES, _PODS, _CLAIMS, _SLICES)):
            return
        deleted = event.get("type") == "DELETE"
        stored = json.loads(base64.b64decode(event["prev_kv" if deleted else "kv"]["value"]))
        if key.startswith((_CLAIMS, _SLICES)):
            self._history.append(_claim(stored, deleted) if key.startswith(_CLAIMS) else _pool(stored["spec"]))
            return
        parse, current = (_pod, self.pods) if key.startswith(_PODS) else (node_record, self.nodes)
        record = parse(stored, int(event["kv"]["mod_revision"]), deleted)
        self._history.append(record)
        if deleted:
            del current[record.name]
        else:
            current[record.name] = record


def _pod(stored: dict[str, Any], revision: int, deleted: bool) -> Pod:
    metadata, spec, status = stored["metadata"], stored["spec"], stored["status"]
    name, labels = metadata["name"], metadata["labels"]
    conditions = {condition["type"]: condition["status"] for condition in status.get("conditions", ())}
    gang = metadata.get("annotations", {}).get(GROUP_ANNOTATION, labels.get(GANG_LABEL, ""))
    role = labels.get(ROLE_LABEL, "")
    return Pod(
        time.monotonic(),
        name,
        requests={} if name.startswith(EXTREME) else _amounts(spec["containers"][0]["resources"]["requests"]),
        node=spec.get("nodeName", ""),
        unschedulable=conditions.get("PodScheduled") == "False",
        deleted=deleted,
        gang="" if role == TENANT else gang,
        driver=labels.get(DRIVER_LABEL, ""),
        claim=_claim_name(spec, status),
        role=role,
        nominated=status.get("nominatedNodeName", ""),
        terminating="deletionTimestamp" in metadata,
        revision=revision,
        vgpu_memory=int(spec["containers"][0]["resources"].get("limits", {}).get(vgpu.MEMORY, 0)),
        shares=metadata.get("annotations", {}).get(vgpu.SHARES, ""),
        uid=metadata["uid"],
    )


def _claim_name(spec: dict[str, Any], status: dict[str, Any]) -> str:
    generated = (*status.get("resourceClaimStatuses", ()), status.get("extendedResourceClaimStatus", {}))
    entries = (*spec.get("resourceClaims", ()), *generated)
    return next((entry["resourceClaimName"] for entry in entries if "resourceClaimName" in entry), "")


def _claim(stored: dict[str, Any], deleted: bool) -> Claim:
    allocated, reserved_for = tuple(devices.allocated(stored)), tuple(devices.reserved_for(stored))
    return Claim(time.monotonic(), stored["metadata"]["name"], allocated, reserved_for, deleted)


def _pool(spec: dict[str, Any]) -> Pool:
    prefix = f"{spec['driver']}/{spec['pool']['name']}"
    return Pool(time.monotonic(), tuple(f"{prefix}/{device['name']}" for device in spec["devices"]))


def node_record(stored: dict[str, Any], revision: int, deleted: bool) -> Node:
    """Return the record of a node as etcd stores it."""
    metadata, spec = dict(stored["metadata"]), dict(stored["spec"])
    name, annotations, taints = metadata["name"], dict(metadata.pop("annotations", {})), spec.pop("taints", ())
    others = [taint for taint in taints if taint["key"] != RESERVATION]
    keys = {taint["key"] for taint in others}
    locked = annotations.pop(vgpu.LOCK, None) is not None
    metadata.pop("managedFields", None)
    rest = json.dumps([metadata, annotations, spec, stored["status"]], sort_keys=True)
    return Node(
        time.monotonic(),
        name,
        capacity={} if name == EXTREME else _amounts(stored["status"]["allocatable"]),
        cordoned=spec.get("unschedulable", False),
        deleted=deleted,
        tainted=MAINTENANCE in keys,
        dedicated=bool(keys - {MAINTENANCE, FOREIGN}),
        revision=revision,
        locked=locked,
        reservation=next((taint["value"] for taint in taints if taint["key"] == RESERVATION), ""),
        taints=tuple(json.dumps(taint, sort_keys=True) for taint in others),
        rest=hashlib.sha256(rest.encode()).hexdigest()[:12],
        edits=int(annotations.get(EDITS, 0)),
    )


def _amounts(quantities: dict[str, str]) -> dict[str, int]:
    """Return milli-CPU, GiB of memory and pod slots, of which a pod takes one."""
    memory = int(quantities["memory"].removesuffix("Gi"))
    return {"cpu": milli(quantities["cpu"]), "memory": memory, "pods": int(quantities.get("pods", 1))}
