"""The records of a chaos run, and the file that stores them. Times are seconds on the harness's monotonic clock."""

from __future__ import annotations

import json
from dataclasses import asdict, dataclass
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from pathlib import Path

RIVAL, TENANT, STAGED, PREEMPTOR = "rival", "tenant", "staged", "preemptor"
"""The roles of pods: kube-scheduler's, the tenant's, those that a fault makes wait, and Berth's in the full pool."""


@dataclass(frozen=True)
class Node:
    """One revision of a node in etcd. `capacity` is empty for the node that holds extreme pods.

    No pod tolerates the taint of a `tainted` node, and no ordinary pod that of a `dedicated` one. `locked` refers to
    the vGPU lock. `reservation` is the value of Berth's taint, `taints` are the others, and `rest` is a digest of all
    else that Berth may not change. Each update by the harness raises `edits`.
    """

    time: float
    name: str
    capacity: dict[str, int]
    cordoned: bool = False
    deleted: bool = False
    tainted: bool = False
    dedicated: bool = False
    revision: int = 0
    locked: bool = False
    reservation: str = ""
    taints: tuple[str, ...] = ()
    rest: str = ""
    edits: int = 0

    @property
    def closed(self) -> str:
        """Why no pod may be bound to the node, or an empty string."""
        return next((reason for reason in ("deleted", "cordoned", "tainted") if getattr(self, reason)), "")


@dataclass(frozen=True)
class Pod:
    """One revision of a pod in etcd. `unschedulable` means that it has the condition PodScheduled=False.

    A pod that needs a device has a `driver`, and a `claim` once the claim's name is known. One that asks for
    `vgpu_memory` has the annotation `shares` once it is bound. `nominated` is the nominated node.
    """

    time: float
    name: str
    requests: dict[str, int]
    node: str = ""
    unschedulable: bool = False
    deleted: bool = False
    gang: str = ""
    driver: str = ""
    claim: str = ""
    role: str = ""
    nominated: str = ""
    terminating: bool = False
    revision: int = 0
    vgpu_memory: int = 0
    shares: str = ""
    uid: str = ""


@dataclass(frozen=True)
class Claim:
    """One revision of a ResourceClaim in etcd, with devices as "driver/pool/device" and pods by name."""

    time: float
    name: str
    devices: tuple[str, ...] = ()
    reserved_for: tuple[str, ...] = ()
    deleted: bool = False


@dataclass(frozen=True)
class Pool:
    """The devices of a ResourceSlice in etcd. All nodes can use them, and they are never removed."""

    time: float
    devices: tuple[str, ...]


@dataclass(frozen=True)
class Queue:
    """A Volcano queue, or an `arena` of nodes with their total capacity. It is recorded before it is created."""

    time: float
    name: str
    capability: dict[str, int]
    arena: bool = False


@dataclass(frozen=True)
class Gang:
    """A PodGroup, recorded before it is created. It gets exactly `min_member` pods."""

    time: float
    name: str
    queue: str
    min_member: int


@dataclass(frozen=True)
class Write:
    """A write request as it arrived at the proxy, whether or not the API server got it."""

    time: float
    process: str
    request: str
    protocol: str


@dataclass(frozen=True)
class Bind:
    """A bind request as it arrived at the proxy. Connections are numbered across all processes.

    `horizon` is the newest revision of pods or nodes that the proxy had relayed. No replica knew of a later one.
    """

    time: float
    process: str
    pod: str
    node: str
    connection: int
    stream: int
    horizon: int


@dataclass(frozen=True)
class Read:
    """A request to watch "pods" or "nodes" from a `version`, which is 0 for a list. See `Bind` for `horizon`."""

    time: float
    process: str
    resource: str
    version: int
    horizon: int


@dataclass(frozen=True)
class Missed:
    """A pod or node event that the proxy dropped from a watch that went on. See `Bind` for `horizon`."""

    time: float
    process: str
    revision: int
    horizon: int


@dataclass(frozen=True)
class Lease:
    """An accepted update of the Lease. `holder` is the process that sent it, or empty for a release."""

    time: float
    revision: int
    holder: str


@dataclass(frozen=True)
class Audit:
    """The leader's gauges after faults and churn have paused. `gauges` is empty if no leader responded.

    `misbehavior` names the tenant's faults that are still in effect.
    """

    time: float
    process: str
    gauges: dict[str, int]
    misbehavior: tuple[str, ...] = ()


@dataclass(frozen=True)
class Exit:
    """The end of a replica.

    `signal` is the terminating signal that the harness sent, or 0. `lease_disturbed` means that something outside
    the process had just hindered its lease renewals.
    """

    time: float
    process: str
    code: int
    signal: int = 0
    lease_disturbed: bool = False


@dataclass(frozen=True)
class Unhandled:
    """A log line that reports an unhandled exception."""

    time: float
    process: str
    line: str


@dataclass(frozen=True)
class TaskFailed:
    """A log line that reports a failed background task."""

    time: float
    process: str
    line: str


@dataclass(frozen=True)
class LeaseLost:
    """The log line "leaderelection lost"."""

    time: float
    process: str


@dataclass(frozen=True)
class Hindrance:
    """Something that may have kept a process from renewing its lease, for `seconds` from `time` on.

    `cause` is the name of a fault, or one of those in `lease_losses`.
    """

    time: float
    process: str
    cause: str
    seconds: float = 0.0


@dataclass(frozen=True)
class Fault:
    """A fault that took effect between `start` and `time`."""

    time: float
    kind: str
    start: float


_Stored = Node | Pod | Claim | Pool | Queue | Gang
_Relayed = Write | Bind | Read | Missed | Lease
_Logged = Unhandled | TaskFailed | LeaseLost
Record = _Stored | _Relayed | _Logged | Audit | Exit | Hindrance | Fault
History = list[Record]


def save(history: History, path: Path) -> None:
    """Write the history as JSON lines."""
    with path.open("w") as file:
        for record in history:
            print(json.dumps({"type": type(record).__name__, **asdict(record)}), file=file)
