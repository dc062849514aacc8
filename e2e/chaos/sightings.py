"""Prove from a replica's own requests which changes its cache had applied when it sent a bind.

Delivering an event proves nothing: the replica may be frozen, or may defer the event until an attempt ends. But it
applies events in the order in which it reads them. A bind of pod P, the *witness*, therefore proves that the cache has

- every pod event up to P's creation, if P came through the watch and not through a list, and
- every node event up to the version at which the node watch was resumed, if that happened before P was relayed.

The proof holds for the witness itself and for the requests that follow it on its connection. No clock is involved.
"""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass, field
from typing import NamedTuple

from e2e.chaos.history import Bind, Missed, Read


class Seen(NamedTuple):
    """The revisions up to which a cache has applied all events that were not missed."""

    pods: int = 0
    nodes: int = 0


@dataclass
class _Process:
    """One replica. Pods created after revision `watching_from` came through the watch; it is None during a list."""

    listed_at: int = 0
    watching_from: int | None = None
    node_watches: list[Read] = field(default_factory=list)
    missed: set[int] = field(default_factory=set)


class Sightings:
    """What each replica has provably seen, at one point of the proxy's records."""

    def __init__(self) -> None:
        self._processes: defaultdict[str, _Process] = defaultdict(_Process)
        self._connections: dict[int, tuple[int, Seen]] = {}

    def apply(self, record: Read | Missed) -> None:
        """Advance by a list, a watch or a lost event."""
        process = self._processes[record.process]
        match record:
            case Missed():
                process.missed.add(record.revision)
            case Read(resource="nodes", version=version) if version:
                process.node_watches.append(record)
            case Read(resource="pods", version=0):
                process.listed_at, process.watching_from = record.horizon, None
            # A watch from an older version may have been abandoned for the list, and overtaken by it.
            case Read(resource="pods") if process.watching_from is None and record.version > process.listed_at:
                process.watching_from = record.version

    def witness(self, bind: Bind, created: int) -> Seen:
        """Advance by a bind of a pod that was created at this revision, and return what its sender had seen."""
        process = self._processes[bind.process]
        last_stream, earlier = self._connections.get(bind.connection, (0, Seen()))
        watched = process.watching_from is not None and created > process.watching_from
        nodes = next((watch.version for watch in reversed(process.node_watches) if watch.horizon < created), 0)
        seen = Seen(created if watched else 0, nodes)
        if bind.stream >= last_stream:  # Otherwise it was begun earlier, and flow control held its body back.
            seen = Seen(*map(max, seen, earlier))
            self._connections[bind.connection] = (bind.stream, seen)
        return seen

    def missed(self, process: str, revision: int) -> bool:
        """Return whether the proxy withheld the event of this revision from the process."""
        return revision in self._processes[process].missed
