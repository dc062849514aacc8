"""The last check before a bind: the pod still fits on its node, and no other scheduler is about to take the room."""

from __future__ import annotations

import asyncio
import time
from typing import TYPE_CHECKING, Final

from scheduler.cycle.in_flight_binds import InFlightBinds
from scheduler.cycle.outcome import UNSCHEDULABLE, Failure
from scheduler.cycle.recheck import lost_devices, lost_node, planned_devices
from scheduler.framework.trace import YIELD

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from scheduler.api.objects import Node, Pod
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.concurrency.state_lock import StateLock
    from scheduler.cycle.attempt import Attempt
    from scheduler.cycle.in_flight_binds import Bind, Unit
    from scheduler.cycle.rivals.yielding import Yielding
    from scheduler.metrics.scheduler_metrics import SchedulerMetrics

BIND_ANNOTATIONS: Final = "bind annotations"
"""The key in `cycle.data` of the annotations that the API server adds to the pod as it binds it."""

_POSTPONED: Final = "the bind is postponed until its node has been checked again"
_STOPPING: Final = "the scheduler is stopping"
_ANNOUNCE_AFTER: Final = 0.1
_POLL: Final = 0.005
_POLL_PER_UNIT: Final = 0.0005
"""Seconds between two looks at the rivals. The interval grows with the number of waiters, to bound their CPU time."""


class BindCheck:
    """Stops or delays binds. A pod whose node has not changed and that has no rivals passes without any work.

    Pods yield to other schedulers only if `yielding` is set.
    """

    def __init__(self, state: ClusterState, lock: StateLock, metrics: SchedulerMetrics) -> None:
        self._state = state
        self._lock = lock
        self._metrics = metrics
        self.binds = InFlightBinds(state, lock)
        self.yielding: Yielding | None = None
        self.announce: Callable[[PodInfo, str], None] = lambda _pod, _rival: None
        """Publishes that a pod yields to a scheduler, which tells another Berth release that it may go first."""
        self._waiting = 0
        self._stopping = False

    def node_event(self, old: Node | None, new: Node | None) -> None:
        """Handle an informer's event at once, before the cluster state does."""
        name, nodes = (new or old).metadata.name, self._state.nodes  # type: ignore[union-attr]
        if self.binds.node_event(name, new) and self.yielding is not None and new is not None:
            self.yielding.node_changed(nodes.node(nodes.rows[name]) if name in nodes else None, new)

    def pod_event(self, old: Pod | None, new: Pod | None) -> None:
        """Handle an informer's event at once, before the cluster state does."""
        if new is not None:
            self.binds.pod_event(new)
        if self.yielding is not None:
            self.yielding.pod_event((new or old).metadata.uid, new)  # type: ignore[union-attr]

    def stop(self) -> None:
        """Reject the pods that yield, now and later, so that they do not delay a shutdown."""
        self._stopping = True

    def rival_of(self, uid: str) -> str:
        """Return the name of the scheduler that a pod is yielding to, or ""."""
        bind = self.binds.by_uid.get(uid)
        return "" if bind is None else bind.unit.rival

    def is_clear(self, attempt: Attempt) -> bool:
        """Return whether a pod may be bound now."""
        bind = self.binds.by_uid.get(attempt.placed.uid)
        return bind is None or not (self.obstacle(attempt) or self._must_wait(bind))

    def may_send(self, attempt: Attempt) -> bool:
        """Like `is_clear`, but also true for a bind that the writer has begun, since only the writer can end it."""
        bind = self.binds.by_uid.get(attempt.placed.uid)
        return (bind is not None and (bind.sent or bind.refused)) or self.is_clear(attempt)

    def before_request(self, uid: str) -> str:
        """Return why a bind request must not go to the socket now. If the answer is "", it counts as sent."""
        if (bind := self.binds.by_uid.get(uid)) is None:
            return ""
        bind.refused = not self.is_clear(bind.attempt)
        if bind.refused:
            return self.obstacle(bind.attempt) or _POSTPONED
        bind.sent = bind.unit.started = True
        return ""

    def annotations(self, uid: str) -> Mapping[str, str] | None:
        """Return the annotations for the Binding of a reserved pod, if it has any."""
        bind = self.binds.by_uid.get(uid)
        return None if bind is None else bind.attempt.cycle.data.get(BIND_ANNOTATIONS)

    def was_refused(self, attempt: Attempt) -> bool:
        """Return whether a failed bind was stopped by `before_request`. The pod is then known to be unbound."""
        bind = self.binds.by_uid.get(attempt.placed.uid)
        if bind is None or not bind.refused:
            return False
        bind.refused = bind.sent = False
        return True

    async def wait(self, attempt: Attempt) -> Failure | None:
        """Wait until a pod may be bound, or return the failure if it may not."""
        if (bind := self.binds.by_uid.get(attempt.placed.uid)) is None:
            return None
        unit = bind.unit
        while not (obstacle := self.obstacle(attempt)) and self._must_wait(bind):
            if unit.waiting is None:
                unit.waiting = asyncio.create_task(self._delay(unit), name="delayed bind")
            await asyncio.shield(unit.waiting)
        if not obstacle:
            return None
        self._metrics.binds_aborted.labels().inc()
        return Failure(UNSCHEDULABLE, obstacle, room_lost=True)

    def obstacle(self, attempt: Attempt) -> str:
        """Return why a pod may no longer be bound, or "" if no reason is known yet."""
        if (bind := self.binds.by_uid.get(attempt.placed.uid)) is None:
            return ""
        self._check_nodes(bind.unit)
        self._check_devices(bind)
        return bind.loss or bind.unit.failure

    def _check_nodes(self, unit: Unit) -> None:
        """Filter the changed nodes again. While an attempt is suspended, the state lacks the changes."""
        while unit.changed and not unit.failure and not self._lock.held:
            _, bind = unit.changed.popitem()
            attempt = bind.attempt
            neighbors = self.binds.on_node(attempt.node)
            leaving = [b.uid for b in neighbors if b is not bind and not b.sent and (b.loss or b.unit.failure)]
            self._lose(bind, lost_node(attempt.profile, attempt.cycle, before_bind=True, without=leaving))

    def _check_devices(self, bind: Bind) -> None:
        if not bind.loss:
            self._lose(bind, lost_devices(bind.attempt.profile, bind.attempt.cycle))

    def _lose(self, bind: Bind, reason: str) -> None:
        if reason:
            node, unit = bind.attempt.node, bind.unit
            bind.loss = f'node "{node}" changed before the bind: {reason}'
            if not unit.started and not unit.failure:
                unit.failure = f'node "{node}" of another member of the gang changed before the bind: {reason}'

    def _must_wait(self, bind: Bind) -> bool:
        unit = bind.unit
        if unit.started:
            return bind.uid in unit.changed and self._lock.held
        return unit.waiting is not None or (bool(unit.changed) and self._lock.held) or bool(self._rival(unit, 0.0))

    def _rival(self, unit: Unit, waited: float) -> str:
        """Return a scheduler that any member should wait for, or ""."""
        yielding = self.yielding
        if yielding is None or yielding.idle or unit.started:
            return ""
        if unit.version != yielding.rivals.version:
            unit.version, unit.unchecked = yielding.rivals.version, list(unit.members.values())
        while unit.unchecked:
            bind = unit.unchecked[-1]
            attempt = bind.attempt
            if bind.uid in unit.members and (
                name := yielding.rival_of(
                    attempt.placed,
                    waited=waited,
                    nominated=bind.nominated,
                    unbound=[other.attempt.placed for other in self.binds.on_node(attempt.node)],
                    allocations=planned_devices(attempt.profile, attempt.cycle).values(),
                )
            ):
                return name
            unit.unchecked.pop()
        return ""

    async def _delay(self, unit: Unit) -> None:
        """Wait until the unit's rivals have settled and the state has all changes, then check its nodes."""
        self._waiting += 1
        try:
            seconds = await self._yield(unit)
            check = self._check_all(unit)
            await (self._lock.between_attempts(check) if unit.changed else check)
            if seconds is not None:
                self._account(unit, seconds)
        finally:
            self._waiting -= 1
            unit.waiting, unit.rival = None, ""

    async def _yield(self, unit: Unit) -> float | None:
        """Wait while the unit has a rival. Return the seconds that took, or None if it has none."""
        if self.yielding is None or not (rival := self._rival(unit, 0.0)):
            return None
        clock, began = self.yielding.clock, time.perf_counter()
        start, announced = clock(), False
        while rival and not self._stopping and not unit.failure:
            unit.rival = rival
            await asyncio.sleep(max(_POLL, _POLL_PER_UNIT * self._waiting))
            rival = self._rival(unit, waited := clock() - start)
            if rival and not announced and waited >= _ANNOUNCE_AFTER:
                announced = self._announce(unit, waited)
        if rival and not unit.failure:
            unit.failure = _STOPPING
        for bind in unit.members.values():
            if (trace := bind.attempt.cycle.trace) is not None:
                trace.step(YIELD, time.perf_counter() - began, plugin=unit.rival)
        return clock() - start

    def _announce(self, unit: Unit, waited: float) -> bool:
        """Publish that the members yield, if a rival may be waiting for them in turn. Return whether that was done."""
        assert self.yielding is not None
        attempts = [bind.attempt for bind in unit.members.values()]
        if mutual := bool(attempts) and self.yielding.may_face_berth(attempts[0].node, waited):
            for attempt in attempts:
                self.announce(attempt.placed, unit.rival)
        return mutual

    async def _check_all(self, unit: Unit) -> None:
        self._check_nodes(unit)
        for bind in unit.members.values():
            self._check_devices(bind)
            if unit.gang is not None and self._state.pods.get(bind.uid) is None:
                unit.break_up()

    def _account(self, unit: Unit, seconds: float) -> None:
        assert self.yielding is not None
        for uid in filter(self._state.is_assumed, unit.members):
            expired = self.yielding.spend(uid, seconds, lost=bool(unit.failure))
            self._metrics.yields.labels("lost" if unit.failure else "timeout" if expired else "kept").inc()
