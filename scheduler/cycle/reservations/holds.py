"""What can be asked of the reservations, and the record of each pod or gang that has asked."""

from __future__ import annotations

import math
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Final, NamedTuple, Protocol

if TYPE_CHECKING:
    from collections.abc import Collection, Iterable

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.scheduler import Scheduler

PREEMPTION: Final = "preemption"
STARVATION: Final = "starvation"


class Holder(NamedTuple):
    """A pod, or a gang if `api_group` is that of its PodGroup."""

    api_group: str
    namespace: str
    name: str

    def __str__(self) -> str:
        return f"{self.namespace}/{self.name}"


def holder_of(scheduler: Scheduler, pod: PodInfo) -> Holder:
    """Return the gang that a pod belongs to, or the pod itself."""
    for api_group, groups in scheduler.group_schedulers.items():
        if name := groups.group_name(pod):
            return Holder(api_group, pod.namespace, name)
    return Holder("", pod.namespace, pod.name)


class Request(NamedTuple):
    """Asks for a node on behalf of a pending pod. `leaving` are the UIDs of the pods whose room it waits for."""

    pod: PodInfo
    node: str
    leaving: Collection[str] = ()


class Source(Protocol):
    """A reason to reserve nodes. A node stays reserved while its source asks for it, for at most `timeout` seconds.

    A holder gets all its nodes or none, and keeps them, unless the source is `speculative`. Those nodes are reserved
    only against a backlog, are granted one by one, and are taken back when others have a better right to the limit.
    """

    cause: str
    timeout: float
    speculative: bool

    @property
    def idle(self) -> bool:
        """Whether `requests` would be empty."""

    def requests(self, limit: int) -> Iterable[Request]:
        """Return all current requests, between attempts. At most `limit` nodes can be reserved."""

    def expired(self, holder: Holder) -> None:
        """Learn that a reservation of this holder has reached its deadline."""


@dataclass(slots=True, eq=False)
class Entry:
    """One node of a hold. The times are in seconds since the epoch.

    - `revocable`: whether it is granted alone, and only while no other entry needs its place under the limit.
    - `asked_at`: when its source last asked for it. `wanted_at`: when it last had a rival too.
    - `granted_at`: when it began to count against the limit, or None if it does not.
    - `linger_until`: when it ends, if it is no longer wanted.
    - `expired`: whether it has reached its deadline. It is then not granted again.
    """

    request: Request
    source: Source
    revocable: bool
    asked_at: float
    wanted_at: float = -math.inf
    granted_at: float | None = None
    linger_until: float = math.inf
    expired: bool = False

    @property
    def deadline(self) -> float:
        """When it expires, or infinity if it is not granted."""
        return math.inf if self.granted_at is None else self.granted_at + self.source.timeout


@dataclass(slots=True, eq=False)
class Hold:
    """The nodes that a holder has asked for. `pod` is one of its pods.

    - `victims`: the UIDs of the pods that it evicts. `replaced`: whether another scheduler will get a new pod for one.
    - `sealed`: the nodes whose taint was in place before their victims were evicted.
    """

    holder: Holder
    pod: PodInfo
    entries: dict[str, Entry] = field(default_factory=dict)
    victims: set[str] = field(default_factory=set)
    replaced: bool = False
    sealed: set[str] = field(default_factory=set)

    def granted(self) -> list[Entry]:
        """Return the entries that count against the limit."""
        return [entry for entry in self.entries.values() if entry.granted_at is not None]

    def keeps_any(self) -> bool:
        """Return whether it has a node that cannot be taken back."""
        return any(not entry.revocable for entry in self.granted())

    def waiting(self, now: float) -> list[Entry]:
        """Return the entries that need a taint and are not granted."""
        wanted = (entry for entry in self.entries.values() if entry.wanted_at == now)
        return [entry for entry in wanted if entry.granted_at is None and not entry.expired]
