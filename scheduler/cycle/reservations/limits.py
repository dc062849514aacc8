"""Decides which requests are granted, so that only a share of the nodes is reserved and no tenant has all of that."""

from __future__ import annotations

import math
from collections import Counter, defaultdict
from typing import TYPE_CHECKING, Final

from scheduler.cycle.reservations.losses import queue_order

if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Iterable

    from scheduler.cycle.reservations.holds import Entry, Hold

_TENANT_SHARE: Final = 0.75


class Limits:
    """Grants up to `percent` of the nodes, and at least one.

    A namespace may have three quarters of those in reservations that cannot be revoked. A gang needs all its nodes at
    once, so one gang at a time may exceed both limits. The next one then waits for as long as that took.
    """

    def __init__(self, percent: int) -> None:
        self._percent = percent
        self._oversized: Hold | None = None
        self._oversized_since = 0.0
        self._pause_until = -math.inf

    def most(self, nodes: int) -> int:
        """Return how many of this many nodes may be reserved."""
        return max(nodes * self._percent // 100, 1)

    def grant(self, holds: Collection[Hold], nodes: int, now: float, is_binding: Callable[[str], bool]) -> None:
        """Set or clear `granted_at` of the entries. A node on which a pod `is_binding` is not taken back."""
        if self._oversized is not None and not self._oversized.keeps_any():
            self._oversized, self._pause_until = None, 2 * now - self._oversized_since
        ledger = _Ledger(self.most(nodes))
        revocable: list[Entry] = []
        for hold in holds:
            for entry in hold.granted():
                if entry.revocable and entry.wanted_at == now and not is_binding(entry.request.node):
                    revocable.append(entry)
                elif hold is not self._oversized:
                    ledger.add(entry)
            revocable += (entry for entry in hold.waiting(now) if entry.revocable)
        self._grant_whole(holds, ledger, now)
        for entry in _in_turns(revocable):
            if ledger.has_room([entry]):
                ledger.add(entry)
                entry.granted_at = now if entry.granted_at is None else entry.granted_at
            else:
                entry.granted_at = None

    def _grant_whole(self, holds: Iterable[Hold], ledger: _Ledger, now: float) -> None:
        """Give holders all their nodes or none, beginning with the namespaces that have the fewest."""
        waiting = {hold: [entry for entry in hold.waiting(now) if not entry.revocable] for hold in holds}
        asking = filter(waiting.get, waiting)
        for hold in sorted(asking, key=lambda one: (ledger.count(one.holder.namespace), queue_order(one.pod))):
            entries = waiting[hold]
            if hold is not self._oversized and ledger.has_room(entries) and ledger.is_within_share(entries):
                for entry in entries:
                    ledger.add(entry)
            elif not self._exceed(hold, len(entries) > ledger.tenant_limit, now):
                continue
            for entry in entries:
                entry.granted_at = now

    def _exceed(self, hold: Hold, too_large: bool, now: float) -> bool:
        """Return whether a holder may exceed the limits. Gangs with some of their nodes could block each other."""
        needs_it = bool(hold.holder.api_group) and (too_large or hold.keeps_any())
        if needs_it and self._oversized is None and now >= self._pause_until:
            self._oversized, self._oversized_since = hold, now
        return hold is self._oversized


class _Ledger:
    """The granted nodes, and those of each namespace that cannot be revoked."""

    def __init__(self, limit: int) -> None:
        self._limit = limit
        self.tenant_limit = max(int(limit * _TENANT_SHARE), 1)
        self._nodes: set[str] = set()
        self._kept: defaultdict[str, set[str]] = defaultdict(set)

    def add(self, entry: Entry) -> None:
        self._nodes.add(entry.request.node)
        if not entry.revocable:
            self._kept[entry.request.pod.namespace].add(entry.request.node)

    def count(self, namespace: str) -> int:
        return len(self._kept[namespace])

    def has_room(self, entries: list[Entry]) -> bool:
        return _fit(entries, self._nodes, self._limit)

    def is_within_share(self, entries: list[Entry]) -> bool:
        return _fit(entries, self._kept[entries[0].request.pod.namespace], self.tenant_limit)


def _fit(entries: list[Entry], nodes: set[str], limit: int) -> bool:
    new = sum(entry.request.node not in nodes for entry in entries)
    return not new or len(nodes) + new <= limit


def _in_turns(entries: list[Entry]) -> list[Entry]:
    """Order entries so that namespaces take turns, each with its pods in the queue's order."""
    turns, seen = {}, Counter[str]()
    entries = sorted(entries, key=lambda entry: (queue_order(entry.request.pod), entry.granted_at is None))
    for entry in entries:
        seen[entry.request.pod.namespace] += 1
        turns[entry] = seen[entry.request.pod.namespace]
    return sorted(entries, key=turns.__getitem__)
