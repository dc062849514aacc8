"""Makes the taints on the nodes match the reservations."""

from __future__ import annotations

import asyncio
import logging
import math
from collections import deque
from typing import TYPE_CHECKING, Final, NamedTuple

from msgspec.structs import replace

from scheduler.api.reservation import find_reservation, is_owned_by
from scheduler.api.times import parse_time
from scheduler.client.errors import ApiError, NotLeadingError, TransportError
from scheduler.client.reservation_taint import write_reservation
from scheduler.concurrency.tasks import Tasks

if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Mapping

    from scheduler.api.objects import Node, Taint
    from scheduler.client.objectwriter import ObjectWriter

log = logging.getLogger(__name__)

_RETRY: Final = 1.0
"""Seconds before a write is repeated that has failed, or that the watch has not shown."""
_POLL: Final = 0.02
_DENIAL: Final = 60.0
"""Seconds after a refusal in which no node is reserved."""
_REFUSALS: Final = frozenset({400, 403, 405, 422})
_MOST_WRITES: Final = 16
"""Writes in flight. More would only queue at the rate limiter, in front of other requests."""


class Seen(NamedTuple):
    """One of Berth's taints, and the time since which the watch has shown the node with one."""

    taint: Taint
    since: float

    @property
    def added(self) -> float:
        """When the taint was set, by whichever leader."""
        return min(parse_time(self.taint.time_added), self.since) if self.taint.time_added else self.since


class NodeTaints:
    """Follows and writes the taints of the schedulers named in `own`.

    `on_lifted` is called with a node as it was with its taint, and as it is without.
    """

    def __init__(
        self,
        writer: ObjectWriter,
        own: Collection[str],
        clock: Callable[[], float],
        on_lifted: Callable[[Node, Node], None],
    ) -> None:
        self._writer = writer
        self._own = own
        self._clock = clock
        self._on_lifted = on_lifted
        self.seen: dict[str, Seen] = {}
        self._unconfirmed: set[str] = set()
        """The nodes that a write may have tainted, although the watch has not shown it."""
        self._queue: deque[tuple[str, Taint | None]] = deque()
        self._writing: set[str] = set()
        self._written: dict[str, tuple[Taint | None, float]] = {}
        self._tasks = Tasks("write of a reservation")
        self._denied_until = -math.inf
        self.refused = False
        """Whether the API server has refused the last attempt to set a taint."""

    @property
    def available(self) -> bool:
        """Whether nodes can be reserved. After a refusal, the next attempt is made a minute later."""
        return self._clock() >= self._denied_until

    @property
    def idle(self) -> bool:
        """Whether no node has a taint, or may have."""
        return not self.seen and not self._unconfirmed

    def node_event(self, old: Node | None, new: Node | None) -> None:
        """Handle an informer's event at once."""
        name = (new or old).metadata.name  # type: ignore[union-attr]
        taint = None if new is None else find_reservation(new.spec.taints)
        if taint is not None and is_owned_by(taint, self._own):
            known = self.seen.get(name)
            self.seen[name] = Seen(taint, self._clock() if known is None else known.since)
            self._unconfirmed.discard(name)
        elif (known := self.seen.pop(name, None)) is not None and new is not None:
            self._on_lifted(replace(new, spec=replace(new.spec, taints=(*new.spec.taints, known.taint))), new)

    def age(self, node: str) -> float:
        """Return for how many seconds a node has had the taint. It is negative if it has none, or is losing it."""
        seen, written = self.seen.get(node), self._written.get(node)
        lifting = written is not None and written[0] is None
        return -1.0 if seen is None or lifting else self._clock() - seen.since

    def apply(self, wanted: Mapping[str, Taint], *, limit: int, keep: Collection[str] = ()) -> None:
        """Start the writes that leave only the `wanted` taints and those on the nodes in `keep`.

        A new taint waits for the removal of others if more than `limit` nodes would have one.
        """
        now, tainted = self._clock(), self.seen.keys() | self._unconfirmed
        self._written = {
            node: last for node, last in self._written.items() if node in self._writing or now < last[1] + _RETRY
        }
        changes: dict[str, Taint | None] = dict.fromkeys(node for node in tainted - wanted.keys() if node not in keep)
        room = max(limit, len(wanted)) - len(tainted)
        for node, taint in wanted.items():
            is_new = node not in tainted
            if (self.age(node) < 0 or self.seen[node].taint != taint) and (room > 0 or not is_new):
                room -= is_new
                changes[node] = taint
        self._queue = deque(change for change in changes.items() if self._is_due(*change))
        self._start_writes()

    async def lift_all(self) -> None:
        """Remove every taint, and return when the watch shows that none is left."""
        while not self.idle:
            self.apply({}, limit=0)
            await asyncio.sleep(_POLL)

    async def close(self) -> None:
        """Cancel the writes in flight, and start no more."""
        await self._tasks.close()

    def _is_due(self, node: str, taint: Taint | None) -> bool:
        last = self._written.get(node)
        return node not in self._writing and (last is None or last[0] != taint)

    def _start_writes(self) -> None:
        while self._queue and len(self._writing) < _MOST_WRITES:
            node, taint = self._queue.popleft()
            self._writing.add(node)
            self._written[node] = taint, self._clock()
            if taint is not None and node not in self.seen:
                self._unconfirmed.add(node)
            self._tasks.start(self._write(node, taint))

    async def _write(self, node: str, taint: Taint | None) -> None:
        try:
            await write_reservation(self._writer, node, taint, self._own)
        except NotLeadingError:
            pass
        except (ApiError, TransportError) as exc:
            self._failed(node, taint, exc)
        else:
            if taint is None:
                self._unconfirmed.discard(node)
            else:
                self.refused = False
        finally:
            self._writing.discard(node)
            self._written[node] = taint, self._clock()
        self._start_writes()

    def _failed(self, node: str, taint: Taint | None, error: Exception) -> None:
        if not (isinstance(error, ApiError) and error.status in _REFUSALS):
            log.warning("Cannot %s the reservation of node %s: %s", "set" if taint else "lift", node, error)
            return
        if not self.refused:
            log.warning(
                "Nodes cannot be reserved, so other schedulers can take the room that Berth's pods wait for. "
                "Let Berth patch nodes, as the chart does, or pass --max-reserved-nodes=0: %s",
                error.__cause__ or error,
            )
        self.refused, self._denied_until = True, self._clock() + _DENIAL
        self._unconfirmed.discard(node)
        self._queue.clear()
