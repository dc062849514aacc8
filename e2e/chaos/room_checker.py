"""The checks of room on nodes. They tell a lost race with the rival from an overcommit that is Berth's fault."""

from __future__ import annotations

from collections import defaultdict, deque
from typing import TYPE_CHECKING

from e2e.chaos.history import RIVAL, Bind, Missed, Node, Pod, Read
from e2e.chaos.sightings import Seen, Sightings

if TYPE_CHECKING:
    from collections.abc import Collection, Iterator

    from e2e.chaos.history import Record

OVERCOMMIT = "overcommit"
ROOM_GONE = "bind onto lost room"


class RoomReplay:
    """The nodes and their pods at one point of a history.

    `races` counts the binds, of either scheduler, that overcommitted a node and are no violation. `proven` is the most
    that any replica has provably seen.
    """

    def __init__(self) -> None:
        self.nodes: dict[str, Node] = {}  # Includes deleted nodes, which a late bind can still name.
        self.pods: dict[str, Pod] = {}
        self.races = 0
        self.proven = Seen()
        self._bound: defaultdict[str, dict[str, Pod]] = defaultdict(dict)
        self._created: dict[str, int] = {}
        self._sightings = Sightings()
        self._unjudged: deque[Bind | Read | Missed] = deque()
        self._senders: defaultdict[tuple[str, str], list[tuple[str, Seen]]] = defaultdict(list)

    def apply(self, record: Record) -> Iterator[tuple[str, str]]:
        """Advance by one record, and yield (check, detail) for each violation."""
        match record:
            case Bind() | Read() | Missed():
                self._unjudged.append(record)
            case Node():
                yield from self._judge_requests(record.revision)
                self.nodes[record.name] = record
            case Pod():
                yield from self._judge_requests(record.revision)
                yield from self._pod(record)

    def fits(self, pod: Pod, node: Node) -> bool:
        """Return whether an unbound pod fits beside the node's pods."""
        return _fits(pod, node, self._bound[node.name].values())

    def overcommitted(self, name: str) -> bool:
        """Return whether a node's pods request more than it has."""
        pods = self._bound[name].values()
        capacity = self.nodes[name].capacity.items()
        return any(sum(pod.requests.get(resource, 0) for pod in pods) > amount for resource, amount in capacity)

    def _judge_requests(self, revision: int) -> Iterator[tuple[str, str]]:
        """Judge the requests whose senders cannot have known of this revision, now that all earlier ones are applied.

        The records from etcd can lag behind those of the proxy, and a replica may know that room is free again.
        """
        while self._unjudged and self._unjudged[0].horizon < revision:
            record = self._unjudged.popleft()
            if isinstance(record, Bind):
                yield from self._bind(record)
            else:
                self._sightings.apply(record)

    def _bind(self, bind: Bind) -> Iterator[tuple[str, str]]:
        seen = self._sightings.witness(bind, self._created.get(bind.pod, 0))
        self.proven = Seen(*map(max, self.proven, seen))
        pod, node = self.pods.get(bind.pod), self.nodes[bind.node]
        if pod is None or pod.node:  # The API server rejects this bind, which follows a lost response or a deletion.
            return
        self._senders[pod.name, node.name].append((bind.process, seen))
        known = [one for one in self._bound[node.name].values() if self._knew(bind.process, seen.pods, one)]
        sent = f"{bind.process} sent a bind of {pod.name} to {node.name} after it had seen"
        if node.closed and self._knew(bind.process, seen.nodes, node):
            yield ROOM_GONE, f"{sent} the node {node.closed}"
        elif not _fits(pod, node, known):
            yield ROOM_GONE, f"{sent} the node filled by {', '.join(one.name for one in known)}"

    def _pod(self, pod: Pod) -> Iterator[tuple[str, str]]:
        self._created.setdefault(pod.name, pod.revision)
        old = self.pods.pop(pod.name, None)
        if pod.deleted:
            self._bound[old.node if old else ""].pop(pod.name, None)
            return
        self.pods[pod.name] = pod
        if not pod.node:
            return
        if not (old and old.node) and not self.fits(pod, self.nodes[pod.node]):
            yield from self._overcommit(pod, self.nodes[pod.node])
        self._bound[pod.node][pod.name] = pod

    def _overcommit(self, pod: Pod, node: Node) -> Iterator[tuple[str, str]]:
        """Blame Berth if its pod does not fit beside its other pods and those of the rival that it had seen."""
        senders = self._senders[pod.name, node.name]  # Any of these requests may be the one that landed.
        known = [
            one
            for one in self._bound[node.name].values()
            if one.role != RIVAL or (senders and all(self._knew(name, seen.pods, one) for name, seen in senders))
        ]
        if pod.role == RIVAL or _fits(pod, node, known):
            self.races += 1
        else:
            beside = ", ".join(one.name for one in known)
            yield OVERCOMMIT, f"{pod.name} {pod.requests} was bound to {node.name} {node.capacity} beside {beside}"

    def _knew(self, process: str, seen: int, change: Node | Pod) -> bool:
        return change.revision <= seen and not self._sightings.missed(process, change.revision)


def _fits(pod: Pod, node: Node, others: Collection[Pod]) -> bool:
    """Return whether the pod fits beside the others. A resource that it does not request may be overcommitted."""
    return all(
        amount + sum(other.requests.get(name, 0) for other in others) <= node.capacity.get(name, 0)
        for name, amount in pod.requests.items()
        if amount
    )
