"""The checks of Berth's reservation taint, and of the preemptors that depend on it."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from e2e.chaos.history import PREEMPTOR, RIVAL, Audit, Exit, Lease, Node, Pod

if TYPE_CHECKING:
    from collections.abc import Iterator

    from e2e.chaos.history import Record
    from e2e.chaos.room_checker import RoomReplay

LEFTOVER_TAINT = "leftover taint"
LOST_TAINT = "lost taint"
NODE_CHANGED = "node changed"
UNRESERVED_ROOM = "unreserved room"
UNBOUND_PREEMPTOR = "preemptor never bound"
LIFT_WITHIN = 40.0
"""Seconds of one leader's term. A lost event takes two reconcile periods to repair, and faults can follow it."""


@dataclass
class _Debt:
    """Room on a node that Berth has freed for its preemptors. `breach` says how the node was left unreserved.

    It is `paid` once a preemptor is bound there.
    """

    breach: str = ""
    paid: bool = False


class ReservationReplay:
    """The reservations at one point of a history. `room` must have applied each record first.

    `count` is the number of reservations, and `races` that of the overcommits beside a preemptor that are no violation.
    """

    def __init__(self, room: RoomReplay) -> None:
        self.count = 0
        self.races = 0
        self._room = room
        self._nodes: dict[str, Node] = {}
        self._pods: dict[str, Pod] = {}
        self._holders: set[str] = set()
        self._orphaned: dict[str, float] = {}
        self._term = Lease(0.0, 0, "")
        self._debts: dict[str, _Debt] = {}

    def apply(self, record: Record) -> Iterator[tuple[str, str]]:
        """Advance by one record, and yield (check, detail) for each violation."""
        match record:
            case Node():
                yield from self._node(record)
            case Pod():
                yield from self._pod(record)
            case Lease():
                yield from self._renewal(record)
            case Exit() if record.process == self._term.holder:
                self._debts.clear()
            case Audit():
                yield from self._audit()

    def _node(self, node: Node) -> Iterator[tuple[str, str]]:
        old = self._nodes.pop(node.name, node)
        if node.deleted:
            return
        self._nodes[node.name] = node
        by_berth = node.edits <= old.edits
        if by_berth and node.taints != old.taints:
            yield LOST_TAINT, f"Berth changed the other taints of {node.name} from {old.taints} to {node.taints}"
        elif by_berth and node.rest != old.rest:
            yield NODE_CHANGED, f"Berth changed more than its taint in revision {node.revision} of {node.name}"
        if node.reservation != old.reservation:
            self._orphaned.pop(node.name, None)
            self.count += not old.reservation
            if not by_berth:
                self._debts.pop(node.name, None)
            elif not node.reservation and (debt := self._debts.get(node.name)) and not debt.paid:
                debt.breach = debt.breach or "lifted the reservation too early"

    def _pod(self, pod: Pod) -> Iterator[tuple[str, str]]:
        old = self._pods.pop(pod.name, pod)
        if not pod.deleted:
            self._pods[pod.name] = pod
        if pod.deleted or pod.node:
            self._holders.discard(pod.uid[:8])
        else:
            self._holders.add(pod.uid[:8])
        if pod.role == RIVAL and pod.terminating and not old.terminating:
            reserved = pod.node in self._nodes and self._nodes[pod.node].reservation
            self._debts[pod.node] = _Debt("" if reserved else "evicted without a reservation")
        elif pod.role == PREEMPTOR:
            self._preemptor(pod, old)
        if pod.node and not old.node:
            yield from self._bound(pod)

    def _preemptor(self, pod: Pod, old: Pod) -> None:
        if pod.deleted and not pod.node:  # Its nomination may never have been written.
            self._debts.clear()
        elif pod.deleted:
            self._debts.pop(pod.node, None)
        elif old.nominated not in (pod.nominated, pod.node):
            self._debts.pop(old.nominated, None)
        if pod.node in self._debts and not old.node:
            self._debts[pod.node].paid = True

    def _bound(self, pod: Pod) -> Iterator[tuple[str, str]]:
        """Blame Berth for an overcommit beside a preemptor, if it left the room that it had freed open to the rival."""
        if not self._room.overcommitted(pod.node):
            return
        preemptors = [one.name for one in self._pods.values() if one.node == pod.node and one.role == PREEMPTOR]
        if preemptors and (breach := self._debts.get(pod.node, _Debt()).breach):
            yield UNRESERVED_ROOM, f"{pod.node} is overcommitted with {preemptors[0]} after Berth {breach}"
        elif preemptors:
            self.races += 1

    def _renewal(self, lease: Lease) -> Iterator[tuple[str, str]]:
        if lease.holder != self._term.holder:
            self._term = lease
            self._orphaned.clear()
            self._debts.clear()  # A leader that shuts down lifts its reservations, and the next need not adopt any.
        orphans = self._orphans()
        self._orphaned = {node.name: self._orphaned.get(node.name, lease.time) for node in orphans}
        for node in orphans:
            if lease.time - self._orphaned[node.name] > LIFT_WITHIN:
                del self._orphaned[node.name]
                yield LEFTOVER_TAINT, f"{lease.holder} left {node.reservation} on {node.name} for {LIFT_WITHIN:g} s"

    def _audit(self) -> Iterator[tuple[str, str]]:
        for node in self._orphans():
            yield LEFTOVER_TAINT, f"{node.name} has the reservation {node.reservation}, which names no pending pod"
        for pod in self._pods.values():
            if pod.role == PREEMPTOR and not pod.node:
                yield UNBOUND_PREEMPTOR, f"{pod.name} is pending, and nominated to {pod.nominated or 'no node'}"

    def _orphans(self) -> list[Node]:
        """Return the reserved nodes whose holder is bound or gone. A taint's value ends with the start of its UID."""
        reserved = (node for node in self._nodes.values() if node.reservation)
        return [node for node in reserved if node.reservation.partition("_")[2] not in self._holders]
