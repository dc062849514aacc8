"""Replay a history and report safety violations. The checker shares no code with the scheduler."""

from __future__ import annotations

import signal
from collections import defaultdict
from typing import TYPE_CHECKING, NamedTuple

from e2e.chaos.device_checker import DOUBLE_ALLOCATION, MISSING_DEVICE, DeviceReplay
from e2e.chaos.history import RIVAL, Audit, Exit, Gang, Lease, Pod, Queue, TaskFailed, Unhandled, Write
from e2e.chaos.reservation_checker import (
    LEFTOVER_TAINT,
    LOST_TAINT,
    NODE_CHANGED,
    UNBOUND_PREEMPTOR,
    UNRESERVED_ROOM,
    ReservationReplay,
)
from e2e.chaos.room_checker import OVERCOMMIT, ROOM_GONE, RoomReplay
from e2e.chaos.share_checker import DOUBLE_SHARE, WRONG_SHARE, ShareReplay

if TYPE_CHECKING:
    from collections.abc import Iterator

    from e2e.chaos.history import History, Record

DEPOSED_WRITE = "write after deposition"
LOST_POD = "lost pod"
STALLED = "stalled by a tenant"
LEAKED_ASSUMPTION = "leaked assumption"
STALE_CACHE = "stale cache"
STALE_CONDITION = "stale condition"
NO_LEADER = "no leader"
CRASH = "crash"
FAILED_TASK = "background task failed"
PARTIAL_GANG = "partial gang"
OVERTAKEN_GANG = "overtaken gang"
BLOCKED_GANGS = "gangs block each other"
OVER_CAPABILITY = "queue above capability"
CHECKS = (
    OVERCOMMIT,
    ROOM_GONE,
    DEPOSED_WRITE,
    LOST_POD,
    STALLED,
    LEAKED_ASSUMPTION,
    STALE_CACHE,
    STALE_CONDITION,
    NO_LEADER,
    CRASH,
    FAILED_TASK,
    PARTIAL_GANG,
    OVERTAKEN_GANG,
    BLOCKED_GANGS,
    OVER_CAPABILITY,
    DOUBLE_ALLOCATION,
    MISSING_DEVICE,
    DOUBLE_SHARE,
    WRONG_SHARE,
    LEFTOVER_TAINT,
    LOST_TAINT,
    NODE_CHANGED,
    UNRESERVED_ROOM,
    UNBOUND_PREEMPTOR,
)


class Violation(NamedTuple):
    """A failed check."""

    time: float
    check: str
    detail: str


class Checker:
    """Follows a growing history, and reads each record once.

    It shares an event loop with the proxy. Replaying a long history would hold up the leader's renewals for seconds.
    """

    def __init__(self, history: History) -> None:
        self.room = RoomReplay()
        self.reservations = ReservationReplay(self.room)
        devices = DeviceReplay()
        others = (_Replay(devices, self.room), _GangReplay(), ShareReplay(), self.reservations)
        self._replays = (devices, self.room, *others)
        self._history = history
        self._position = 0
        self._violations: list[Violation] = []

    def advance(self) -> list[Violation]:
        """Read the new records, and return all violations so far, oldest first."""
        for record in self._history[self._position :]:
            self._violations += self._apply(record)
        self._position = len(self._history)
        return list(self._violations)

    def preview(self, audit: Audit) -> list[Violation]:
        """Return the violations that this audit would add to the history. An audit changes no replay."""
        self.advance()
        return self._apply(audit)

    def _apply(self, record: Record) -> list[Violation]:
        return [_violation(record, *found) for replay in self._replays for found in replay.apply(record)]


def check(history: History) -> list[Violation]:
    """Return all violations in the history, oldest first."""
    return Checker(history).advance()


def count_races(history: History) -> int:
    """Count the overcommits that came from a race with the rival, and are no violation."""
    room = RoomReplay()
    for record in history:
        list(room.apply(record))
    return room.races


def _violation(record: Record, name: str, detail: str) -> Violation:
    if name == LOST_POD and isinstance(record, Audit) and record.misbehavior:
        return Violation(record.time, STALLED, f"{detail}, during {', '.join(record.misbehavior)}")
    return Violation(record.time, name, detail)


class _Replay:
    """The cluster at one point of a history. Methods yield (check, detail) for each violation."""

    def __init__(self, devices: DeviceReplay, room: RoomReplay) -> None:
        self._devices = devices
        self._room = room
        self._lease = Lease(0.0, 0, "")
        self._leaders: set[str] = set()

    def apply(self, record: Record) -> Iterator[tuple[str, str]]:
        match record:
            case Pod(unschedulable=True, deleted=False) if record.node and record.role != RIVAL:
                yield STALE_CONDITION, f"{record.name} is bound and has PodScheduled=False"
            case Lease():
                self._leaders.add(record.holder)
                self._lease = max(self._lease, record, key=lambda lease: lease.revision)
            case Write() if record.process != self._lease.holder:
                yield DEPOSED_WRITE, f"{record.process} sent {record.request}; holder: {self._lease.holder or 'none'}"
            case Audit() if not record.gauges:
                yield NO_LEADER, "no replica holds the lease and serves metrics"
            case Audit():
                yield from self._audit(record)
            case Exit() if not self._expected(record):
                yield CRASH, f"{record.process} exited with code {record.code}"
            case Unhandled():
                yield CRASH, f"{record.process} logged: {record.line}"
            case TaskFailed():
                yield FAILED_TASK, f"{record.process} logged: {record.line}"

    def _audit(self, audit: Audit) -> Iterator[tuple[str, str]]:
        room = self._room
        nodes = [node for node in room.nodes.values() if not node.deleted]
        usable = [node for node in nodes if not node.closed and not node.dedicated]
        pending = [pod for pod in room.pods.values() if not pod.node and not pod.gang and not pod.role]
        for pod in filter(self._devices.can_serve, pending):
            if fitting := [node.name for node in usable if room.fits(pod, node)]:
                yield LOST_POD, f"{pod.name} is pending although it fits on {fitting[0]}"
        if audit.misbehavior:  # The tenant's pods move between the queue and the cache.
            return
        for name, gauge, expected in (
            (LOST_POD if audit.gauges["pending"] < len(pending) else STALE_CACHE, "pending", len(pending)),
            (LEAKED_ASSUMPTION, "assumed_pods", 0),
            (STALE_CACHE, "pods", sum(bool(pod.node) for pod in room.pods.values())),
            (STALE_CACHE, "nodes", len(nodes)),
        ):
            if audit.gauges[gauge] != expected:
                yield name, f"{audit.process} reports {gauge}={audit.gauges[gauge]}, expected {expected}"

    def _expected(self, ended: Exit) -> bool:
        if ended.code == 1:
            return ended.lease_disturbed and ended.process in self._leaders
        return (ended.signal, ended.code) in ((signal.SIGTERM, 0), (signal.SIGKILL, -signal.SIGKILL))


class _GangReplay:
    """The gangs and queues at one point of a history. It assumes that only its queue can hold a gang back.

    An arena counts as a queue that promises no order. Its bound gangs are deleted during an audit, so none may be left.
    """

    def __init__(self) -> None:
        self._queues: dict[str, Queue] = {}
        self._gangs: dict[str, Gang] = {}
        self._members: dict[str, Pod] = {}
        self._ever_bound: defaultdict[str, set[str]] = defaultdict(set)

    def apply(self, record: Record) -> Iterator[tuple[str, str]]:
        match record:
            case Queue():
                self._queues[record.name] = record
            case Gang():
                self._gangs[record.name] = record
            case Pod(deleted=True) | Pod(terminating=True):  # As in Volcano, its share of the queue is free.
                self._members.pop(record.name, None)
            case Pod() if record.gang:
                yield from self._member(record)
            case Audit():
                for gang in self._gangs.values():
                    yield from self._audit(gang)
                for queue in self._queues.values():
                    yield from self._blocked(queue)

    def _member(self, pod: Pod) -> Iterator[tuple[str, str]]:
        if pod.node and pod.name not in self._ever_bound[pod.gang]:
            self._ever_bound[pod.gang].add(pod.name)
            queue = self._queues[self._gangs[pod.gang].queue]
            if not self._admits(queue, [pod]):
                yield OVER_CAPABILITY, f"binding {pod.name} took queue {queue.name} above {queue.capability}"
            elif len(self._ever_bound[pod.gang]) == 1 and not queue.arena:
                yield from self._gang_started(pod.gang, queue)
        self._members[pod.name] = pod

    def _gang_started(self, gang: str, queue: Queue) -> Iterator[tuple[str, str]]:
        owed = [pod for pod in self._pods_of(queue) if not pod.node and self._ever_bound[pod.gang]]
        if (others := {pod.gang for pod in owed} - {gang}) and not self._admits(queue, owed):
            yield OVERTAKEN_GANG, f"{gang} took the room in queue {queue.name} that partly bound {min(others)} needs"

    def _pods_of(self, queue: Queue) -> list[Pod]:
        return [pod for pod in self._members.values() if self._gangs[pod.gang].queue == queue.name]

    def _admits(self, queue: Queue, pods: list[Pod]) -> bool:
        bound = [pod for pod in self._pods_of(queue) if pod.node]
        return all(sum(pod.requests[name] for pod in bound + pods) <= limit for name, limit in queue.capability.items())

    def _audit(self, gang: Gang) -> Iterator[tuple[str, str]]:
        queue, bound = self._queues[gang.queue], len(self._ever_bound[gang.name])
        pending = [pod for pod in self._members.values() if pod.gang == gang.name and not pod.node]
        if 0 < bound < gang.min_member:
            yield PARTIAL_GANG, f"{gang.name} has {bound} of {gang.min_member} members bound"
        elif len(pending) == gang.min_member and self._admits(queue, pending):
            yield LOST_POD, f"gang {gang.name} is pending although queue {gang.queue} has room"
        elif pending and queue.arena:
            yield LOST_POD, f"gang {gang.name} is still pending in arena {queue.name}"

    def _blocked(self, queue: Queue) -> Iterator[tuple[str, str]]:
        """Report partly bound gangs that hold all that is used of a queue, if none of them has room to complete."""
        pods = self._pods_of(queue)
        holders = sorted({pod.gang for pod in pods if pod.node})
        missing = [[pod for pod in pods if pod.gang == gang and not pod.node] for gang in holders]
        if len(holders) > 1 and all(each and not self._admits(queue, each) for each in missing):
            yield BLOCKED_GANGS, f"{', '.join(holders)} hold parts of {queue.name}, and none can complete"
