"""Attribute each lost lease to what hindered the leader's last renewals."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from e2e.chaos.deployment import RENEW_DEADLINE
from e2e.chaos.history import Exit, Hindrance, Lease, LeaseLost

if TYPE_CHECKING:
    from collections.abc import Collection

    from e2e.chaos.history import History, Record

HARNESS_BUSY = "harness busy"
HARNESS_STARVED = "harness starved of CPU"
DEAD_CONNECTION = "dead connection"
API_FAILED = "API server error"
API_SLOW = "API server slow"
REPLICA_STARVED = "replica starved of CPU"
REPLICA_BUSY = "replica busy"
UNEXPLAINED = "unexplained"
_SYMPTOMS = (HARNESS_BUSY, HARNESS_STARVED, DEAD_CONNECTION, API_FAILED, API_SLOW, REPLICA_STARVED, REPLICA_BUSY)
"""In the order in which they explain each other: while the proxy stands still, the API server also seems slow."""
_STEP = 0.05


class Loss(NamedTuple):
    """A lost lease. `seconds` says for how long each cause hindered the last renewals, the longest first."""

    time: float
    process: str
    cause: str
    seconds: dict[str, float]


def explain(history: History, leader_faults: Collection[str]) -> list[Loss]:
    """Return the lost leases. The cause of each is a leader fault if one hit that leader, or else the longest."""
    hindrances = [record for record in history if isinstance(record, Hindrance)]
    renewed: dict[str, float] = {}
    losses: dict[str, Loss] = {}
    for record in history:
        if isinstance(record, Lease):
            renewed[record.holder] = record.time
        elif _shows_loss(record) and record.process in renewed and record.process not in losses:
            own = [one for one in hindrances if one.process == record.process]
            # The last renewal that the API server accepted may have been too late for the leader.
            start = min(_sent_at(renewed[record.process], own), record.time - RENEW_DEADLINE)
            seconds = _shares(own, start, record.time)
            cause = next((name for name in seconds if name in leader_faults), next(iter(seconds), UNEXPLAINED))
            losses[record.process] = Loss(record.time, record.process, cause, seconds)
    return list(losses.values())


def _shows_loss(record: Record) -> bool:
    """Return whether this is the log line, or the exit that follows it. The line is lost if the log is blocked."""
    return isinstance(record, LeaseLost) or (isinstance(record, Exit) and record.code == 1)


def _sent_at(accepted: float, hindrances: list[Hindrance]) -> float:
    """Return when a renewal was sent, which is where its term begins. That differs only for a slow one."""
    slow = (one for one in hindrances if one.cause == API_SLOW)
    return min((one.time for one in slow if one.time < accepted < one.time + one.seconds + _STEP), default=accepted)


def _shares(hindrances: list[Hindrance], start: float, end: float) -> dict[str, float]:
    """Divide a period among its hindrances. Where they overlap, a fault goes first, and then `_SYMPTOMS` decides."""
    seconds: dict[str, float] = {}
    taken: set[int] = set()
    for one in sorted(hindrances, key=lambda one: _SYMPTOMS.index(one.cause) if one.cause in _SYMPTOMS else -1):
        first, last = max(one.time, start), min(one.time + one.seconds, end)
        if first <= last:
            steps = set(range(round(first / _STEP), round(last / _STEP))) - taken
            seconds[one.cause] = seconds.get(one.cause, 0.0) + len(steps) * _STEP
            taken |= steps
    return dict(sorted(seconds.items(), key=lambda item: -item[1]))
