"""Stores and queries the records of recent attempts, within count and memory limits."""

from __future__ import annotations

import time
from collections import OrderedDict, deque
from typing import TYPE_CHECKING

from scheduler.cache.versions import Ledger
from scheduler.config.recording import BYTES, RECORDS
from scheduler.explain.recording.capture import details
from scheduler.explain.recording.packing import Packer
from scheduler.explain.recording.stored_attempt import Record
from scheduler.explain.views import SummaryPage

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from scheduler.cycle.journal import Attempted
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.explain.recording.stored_nodes import Details
    from scheduler.explain.views import Decision
    from scheduler.framework.runtime.profile import Profile
    from scheduler.queue.history import HistoryEntry


class RecordStore:
    """Stores the last `limit` attempts in at most `max_bytes`, plus the last attempt of every pending pod.

    When memory runs out, the oldest records lose their nodes and scores first. Once the stripped records take half of
    the memory, they are evicted. Records of pending pods may be stripped but are never evicted.
    """

    def __init__(self, limit: int = RECORDS, max_bytes: int = BYTES, *, clock: Callable[[], float] = time.time) -> None:
        self._limit = limit
        self._max_bytes = max_bytes
        self._clock = clock
        self._ledger = Ledger()
        self._packer = Packer(self._ledger)
        self._own_bytes = 0
        self._next_id = 1
        self._ring: deque[Record] = deque()
        self._stripped = 0
        """The number of records at the start of the ring whose details were dropped."""
        self._latest: dict[tuple[str, str], Record] = {}
        self._outside: OrderedDict[tuple[str, str], Record] = OrderedDict()
        """The last attempts of pending pods that have left the ring."""
        self._detailed_outside: OrderedDict[tuple[str, str], Record] = OrderedDict()
        """The subset that still has nodes and scores."""
        self._profiles: dict[str, Profile] = {}
        self._is_pending: Callable[[str], bool] = lambda _uid: False

    def watch(self, scheduler: Scheduler) -> None:
        """Use this scheduler to look up pending pods, and report the store's size in its metrics."""
        self._is_pending = lambda uid: scheduler.unscheduled.get(uid) is not None
        scheduler.metrics.decision_records.read(lambda: {(): len(self)})
        scheduler.metrics.decision_records_bytes.read(lambda: {(): self.bytes})

    # reading

    @property
    def bytes(self) -> int:
        """The memory used by the records, in bytes."""
        return self._own_bytes + self._ledger.bytes

    def __len__(self) -> int:
        """Return the number of stored records."""
        return len(self._ring) + len(self._outside)

    def recent(
        self,
        limit: int = 100,
        *,
        before: int | None = None,
        pod: str = "",
        node: str = "",
        result: str = "",
        plugin: str = "",
    ) -> SummaryPage:
        """Return the newest attempts with an id below `before`; see `Records.recent`."""
        found: list[Record] = []
        for record in self._newest_first(before):
            if (
                (not pod or pod in f"{record.namespace}/{record.name}")
                and (not node or node in (record.node, record.nominated_node))
                and (not result or result == record.result)
                and (not plugin or record.was_rejected_by(plugin))
            ):
                if len(found) == limit:
                    return _page(found, found[-1].id if found else before)
                found.append(record)
        return _page(found, None)

    def get(self, id: int) -> Decision | None:  # noqa: A002 (the field's name)
        """Return an attempt in full, or None if it is no longer stored."""
        record = self._find(id)
        return None if record is None else record.view()

    def latest(self, namespace: str, name: str) -> Decision | None:
        """Return a pod's latest attempt in full, or None if none is stored."""
        record = self._latest.get((namespace, name))
        return None if record is None else record.view()

    def history(self, namespace: str, name: str) -> list[HistoryEntry]:
        """Return the queue history of the pod last attempted under this name; empty if none is stored."""
        record = self._latest.get((namespace, name))
        return [] if record is None or record.history is None else list(record.history.entries)

    def _find(self, number: int) -> Record | None:
        if self._ring and number >= (first := self._ring[0].id):
            index = number - first
            return self._ring[index] if index < len(self._ring) else None
        return next((record for record in self._outside.values() if record.id == number), None)

    def _newest_first(self, before: int | None) -> Iterator[Record]:
        for record in reversed(self._ring):
            if before is None or record.id < before:
                yield record
        outside = sorted(self._outside.values(), key=lambda record: -record.id)
        yield from (record for record in outside if before is None or record.id < before)

    # writing

    def attempted(self, attempt: Attempted) -> None:
        """Record a decided attempt."""
        decision, trace, profile = attempt.decision, attempt.cycle.trace, attempt.profile
        assert trace is not None
        captured: Details | None = None
        if decision is not None:
            trace.begin_with(decision.timings)
            if decision.begun:
                if self._profiles.get(profile.name) is not profile:
                    self._change_profile(profile)
                captured = details(attempt, decision, self._ledger, self._packer)
                self._own_bytes += captured.bytes
            trace.forget_scores()
        pod = attempt.cycle.pod
        key = (pod.namespace, pod.name)
        previous = self._latest.get(key)
        record = Record(self._next_id, self._clock(), attempt, captured)
        if attempt.failure is not None:
            trace.end((attempt.failure.rejected, attempt.failure.message))
        self._next_id += 1
        self._own_bytes += record.bytes
        self._latest[key] = record
        if previous is not None and self._outside.pop(key, None) is not None:
            self._drop(previous)
        self._ring.append(record)
        if len(self._ring) > self._limit:
            self._evict()
        if self.bytes > self._max_bytes:
            self._shrink()

    def _change_profile(self, profile: Profile) -> None:
        """Release the caches of a replaced profile, which are no longer updated."""
        former = self._profiles.get(profile.name)
        self._profiles[profile.name] = profile
        if former is not None:
            former.caches.close()

    def _evict(self) -> None:
        """Evict the oldest record from the ring. If it is a pending pod's latest attempt, keep it outside the ring."""
        record = self._ring.popleft()
        self._stripped = max(self._stripped - 1, 0)
        key = record.key
        if self._latest.get(key) is record:
            if self._is_pending(record.uid):
                self._outside[key] = record
                if record.details is not None:
                    self._detailed_outside[key] = record
                self._sweep()
                return
            del self._latest[key]
        self._drop(record)

    def _sweep(self) -> None:
        """Check the two oldest records of pending pods: evict each or move it to the end, so that all get checked."""
        for _ in range(min(2, len(self._outside))):
            key, record = self._outside.popitem(last=False)
            if self._is_pending(record.uid):
                self._outside[key] = record
            else:
                del self._latest[key]
                self._drop(record)

    def _drop(self, record: Record) -> None:
        if self._detailed_outside.get(record.key) is record:
            del self._detailed_outside[record.key]
        self._own_bytes -= record.bytes
        if record.details is not None:
            self._own_bytes -= record.details.bytes
            record.details = None

    def _shrink(self) -> None:
        """Strip or evict the oldest records until the store is within its memory limit."""
        while self.bytes > self._max_bytes:
            if self._detailed_outside:
                self._strip(self._detailed_outside.popitem(last=False)[1])
            elif self._stripped and self._ring and self._stripped * self._ring[0].bytes > self._max_bytes // 2:
                self._evict()
            elif self._stripped < len(self._ring):
                self._strip(self._ring[self._stripped])
                self._stripped += 1
                if self._stripped == len(self._ring):
                    self._packer.clear()
            elif len(self._ring) > 1:
                self._evict()
            else:
                return

    def _strip(self, record: Record) -> None:
        if record.details is not None:
            self._own_bytes -= record.details.bytes
            record.details = None
            record.shed = True


def _page(records: list[Record], before: int | None) -> SummaryPage:
    return SummaryPage(items=tuple(record.summary() for record in records), before=before)
