"""Turns the sources' requests into reservations, and ends each when its purpose is over."""

from __future__ import annotations

import asyncio
import logging
import math
import time
from contextlib import suppress
from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.api.reservation import is_held_by, taint_for
from scheduler.api.times import format_time
from scheduler.concurrency.suspension import checkpoint
from scheduler.cycle.reservations.holds import Entry, Hold, holder_of
from scheduler.cycle.reservations.limits import Limits
from scheduler.cycle.reservations.nominated import NominatedNodes
from scheduler.cycle.reservations.offers import Offers
from scheduler.cycle.reservations.reports import Reports
from scheduler.cycle.reservations.rivalry import has_rival, has_spare_room, is_replaced_by_rival
from scheduler.cycle.reservations.starvation import StarvedPods
from scheduler.cycle.reservations.taints import NodeTaints
from scheduler.cycle.reserver import Reservation, Reserver
from scheduler.cycle.rivals.contention import tolerates_reservation
from scheduler.cycle.rivals.pending import REACTION

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Sequence

    from scheduler.api.objects import Taint
    from scheduler.cache.pods import PodInfo
    from scheduler.client.objectwriter import ObjectWriter
    from scheduler.cycle.reservations.holds import Holder, Source
    from scheduler.cycle.rivals.yielding import Yielding
    from scheduler.cycle.scheduler import Scheduler

log = logging.getLogger(__name__)

SETTLE: Final = 0.1
"""Seconds that other schedulers get to see a taint before the first eviction."""
LINGER: Final = REACTION
"""Seconds for which a taint outlasts its request, so that other schedulers see the bind before they see it go."""
ADOPTION: Final = 3.0
"""Seconds for which a new leader keeps taints that nothing asks for: a Volcano gang asks only after a session."""
PATIENCE: Final = 30.0
"""Seconds for which evictions wait for their reservation."""

_PERIOD: Final = 0.1
_REST: Final = 9
_LONGEST_REST: Final = 2.0
"""An update is followed by a pause of `_REST` times its CPU time, up to this many seconds."""

_NOT_RESERVED: Final = "its nodes could not be reserved against other schedulers in time"
_NOT_NEEDED: Final = "it no longer waits for that node"
_STOPPING: Final = "the scheduler is stopping"


_EPOCH_OFFSET: Final = time.time() - time.monotonic()


def _steady_time() -> float:
    """Return the seconds since the epoch, by a clock that nobody can set back and so prolong a reservation."""
    return time.monotonic() + _EPOCH_OFFSET


class _Waiter(NamedTuple):
    """Evictions that wait. `nodes` are those of their victims that the holder has asked for."""

    holder: Holder
    pod: PodInfo
    victims: Sequence[PodInfo]
    deadline: float
    result: asyncio.Future[str]
    nodes: set[str]


class Reservations(Reserver):
    """The reservations of a leader. To reserve nodes for another reason, add a `Source` to `sources`.

    `percent` limits the reserved nodes, and `timeout` is the deadline of the built-in sources. Pass the informer's node
    events to `taints`.
    """

    def __init__(
        self,
        scheduler: Scheduler,
        yielding: Yielding,
        writer: ObjectWriter,
        *,
        percent: int,
        timeout: float,
        clock: Callable[[], float] = _steady_time,
    ) -> None:
        self._scheduler = scheduler
        self._state = scheduler.state
        self._own = scheduler.recorders.keys()
        self._rivals = yielding.rivals
        self._clock = clock
        starved = StarvedPods(scheduler, timeout, clock)
        self.sources: list[Source] = [starved, NominatedNodes(scheduler, timeout)]
        self._losses = starved.losses
        self.taints = NodeTaints(writer, self._own, clock, yielding.node_changed)
        self._enabled = percent > 0
        self._limits = Limits(percent)
        self._offers = Offers(scheduler, yielding)
        self._reports = Reports(scheduler)
        self._holds: dict[Holder, Hold] = {}
        self._closed: dict[str, list[tuple[Hold, Entry]]] = {}
        """The nodes that should have the taint, each with its granted entries."""
        self._reported: dict[Entry, Hold] = {}
        self._waiters: list[_Waiter] = []
        self._wake = asyncio.Event()
        self._inherited: set[str] | None = None
        """The nodes that were tainted when this replica began to lead, until `_adopt_until`."""
        self._adopt_until = self._updated_at = -math.inf
        self._leading = self._stopping = False

    @property
    def active(self) -> bool:
        """Whether nodes get reserved."""
        return self._enabled and self.taints.available

    @property
    def waiting(self) -> int:
        """The number of holders that wait for the limit."""
        return sum(bool(hold.waiting(self._updated_at)) for hold in self._holds.values())

    # for the scheduler

    async def before_evicting(self, preemptor: PodInfo, victims: Sequence[PodInfo]) -> str:
        """Wait for the reservations that evictions need; see `Reserver`."""
        if not self.active or not (self._rivals.exist or any(is_replaced_by_rival(v, self._own) for v in victims)):
            return ""
        if self._stopping:
            return _STOPPING
        holder, result = holder_of(self._scheduler, preemptor), asyncio.get_running_loop().create_future()
        self._waiters.append(_Waiter(holder, preemptor, victims, self._clock() + PATIENCE, result, set()))
        self._wake.set()
        reason: str = await result
        return reason

    def keeps_off(self, node: str, rival: PodInfo) -> bool:
        """Return whether a taint keeps a pod away; see `Reserver`."""
        age = self.taints.age(node)
        return not tolerates_reservation(rival) and any(
            rival.priority <= entry.request.pod.priority and age >= (0 if node in hold.sealed else REACTION)
            for hold, entry in self._staying(node)
        )

    def is_opening(self, node: str) -> bool:
        """Return whether a node's taint is about to go; see `Reserver`."""
        return node in self.taints.seen and not self._staying(node)

    def _staying(self, node: str) -> list[tuple[Hold, Entry]]:
        return [(hold, entry) for hold, entry in self._closed.get(node, ()) if entry.wanted_at >= self._updated_at]

    def rival_bound(self, pod: PodInfo) -> None:
        """Note that another scheduler has bound a pod."""
        if self.active and self._leading:
            self._losses.rival_bound(pod)

    def bind_stopped(self, uid: str) -> None:
        """Note that a pod lost its room while it yielded."""
        self._losses.bind_stopped(uid)

    def on_node(self, node: str) -> list[Reservation]:
        """Return the reservations of a node."""
        return [view for hold in self._holds.values() if node in hold.entries for view in self._views(hold, [node])]

    def of_pod(self, pod: PodInfo) -> list[Reservation]:
        """Return the reservations for a pod, or for its gang."""
        hold = self._holds.get(holder_of(self._scheduler, pod))
        return [] if hold is None else self._views(hold, sorted(hold.entries))

    def _views(self, hold: Hold, nodes: Iterable[str]) -> list[Reservation]:
        views, now, is_gang = [], self._updated_at, bool(hold.holder.api_group)
        for node in nodes:
            entry = hold.entries[node]
            if entry.wanted_at == now and not entry.expired:
                until = min(entry.deadline, now + entry.source.timeout)
                in_place = self._is_in_place(entry, 0.0)
                views.append(Reservation(node, str(hold.holder), is_gang, entry.source.cause, until, in_place))
        return views

    # life

    async def run(self) -> None:
        """Keep the reservations up to date until `stop`. Call it only while leading."""
        self._leading = True
        while not self._stopping:
            self._wake.clear()
            if self._has_work():
                seconds = await self._scheduler.lock.run_exclusive(self._timed_update)
                await asyncio.sleep(min(_REST * seconds, _LONGEST_REST))
            with suppress(TimeoutError):
                await asyncio.wait_for(self._wake.wait(), _PERIOD)

    def stop(self) -> None:
        """Reserve no more nodes, and abandon the evictions that wait."""
        self._stopping = True
        self._closed = {}
        for waiter in self._waiters:
            _resolve(waiter, _STOPPING)

    async def close(self, *, lift: bool) -> None:
        """End all writes; see `Reserver`."""
        try:
            if lift and self._leading and not self.taints.idle:
                await asyncio.sleep(SETTLE)  # Other schedulers see the last binds first.
                await self.taints.lift_all()
        finally:
            await self.taints.close()

    def _has_work(self) -> bool:
        if self._holds or self._waiters or not self.taints.idle:
            return True
        return self.active and (self._rivals.exist or self._losses.due) and not all(one.idle for one in self.sources)

    def _timed_update(self) -> float:
        start = time.thread_time()
        if not self._stopping:
            self.update()
        return time.thread_time() - start

    # one update

    def update(self) -> None:
        """Bring the reservations up to date, start their writes and release evictions. Call it between attempts."""
        now = max(self._clock(), math.nextafter(self._updated_at, math.inf))  # It also identifies this update.
        waiters = list(self._waiters)
        limit = self._limits.most(len(self._state.nodes))
        if self._inherited is None:
            self._inherited, self._adopt_until = set(self.taints.seen), now + ADOPTION
        elif now >= self._adopt_until:
            self._inherited.clear()
        for source in self.sources if self.active else ():
            try:
                self._collect(source, limit, now)
            except Exception:  # Its reservations end, but those of the other sources must not stay forever.
                log.exception("Collecting the requests for reservations failed (%s)", source.cause)
        for waiter in waiters:
            self._note_victims(waiter)
        for hold in list(self._holds.values()):
            self._review(hold, now)
        self._updated_at = now
        self._limits.grant(self._holds.values(), len(self._state.nodes), now, self._is_binding)
        self._close_nodes(now)
        if self._stopping:
            return
        self._inherited -= {node for hold in self._holds.values() for node in hold.entries}
        wanted = {node: self._taint(node, entries) for node, entries in self._closed.items()}
        binding = filter(self._is_binding, self.taints.seen.keys() - wanted.keys())
        self.taints.apply(wanted, limit=limit, keep={*self._inherited, *binding})
        self._report()
        self._release_evictions(waiters, now)

    def _collect(self, source: Source, limit: int, now: float) -> None:
        for request in source.requests(limit):
            checkpoint()
            holder = holder_of(self._scheduler, request.pod)
            hold = self._holds.get(holder) or self._holds.setdefault(holder, Hold(holder, request.pod))
            entry = hold.entries.get(request.node)
            if entry is None or entry.source is not source:
                revocable = source.speculative or (bool(holder.api_group) and has_spare_room(self._state, request))
                entry = hold.entries[request.node] = Entry(request, source, revocable, now)
                if request.node in (self._inherited or ()) and (seen := self.taints.seen.get(request.node)):
                    entry.granted_at, entry.wanted_at = seen.added, now
            entry.request, entry.asked_at = request, now

    def _note_victims(self, waiter: _Waiter) -> None:
        hold = self._holds.get(waiter.holder)
        if hold is not None and not hold.victims.issuperset(pod.uid for pod in waiter.victims):
            hold.victims.update(pod.uid for pod in waiter.victims)
            hold.replaced = hold.replaced or any(is_replaced_by_rival(pod, self._own) for pod in waiter.victims)
            for victim in waiter.victims:
                if (entry := hold.entries.get(victim.node_name)) is not None:
                    entry.expired = False

    def _review(self, hold: Hold, now: float) -> None:
        """Find out which entries need a taint, and end those that no longer do or have reached their deadline."""
        for node, entry in list(hold.entries.items()):
            checkpoint()
            asked = entry.asked_at == now
            if asked and not entry.expired and has_rival(self._state, self._rivals, self._own, hold, entry):
                entry.wanted_at = now
            binding = entry.granted_at is not None and self._is_binding(node)
            in_use = binding or entry.wanted_at == now
            entry.linger_until = math.inf if in_use else min(entry.linger_until, now + LINGER)
            lingers = entry.granted_at is not None and self.active and now < entry.linger_until
            if now >= entry.deadline and not binding:
                entry.expired, entry.granted_at = True, None
                entry.source.expired(hold.holder)
            elif entry.wanted_at != now and not lingers:
                entry.granted_at = None
                hold.sealed.discard(node)
                if not asked:
                    del hold.entries[node]
        if not hold.entries:
            del self._holds[hold.holder]

    def _is_binding(self, node: str) -> bool:
        """Return whether a bind to the node was sent that other schedulers may not have seen yet."""
        binds = self._scheduler.binding_cycle.check.binds.by_uid
        assumed = (pod.uid for pod in self._state.pods.on_node(node) if self._state.is_assumed(pod.uid))
        return any(uid not in binds or binds[uid].sent for uid in assumed)

    def _close_nodes(self, now: float) -> None:
        granted: dict[str, list[tuple[Hold, Entry]]] = {}
        for hold in self._holds.values():
            for entry in hold.granted():
                granted.setdefault(entry.request.node, []).append((hold, entry))
        waiting = {
            node: max((entry.request.pod for _, entry in entries), key=lambda pod: pod.priority)
            for node, entries in granted.items()
            if all(entry.wanted_at == now for _, entry in entries) or node not in self._closed
        }
        for node in self._offers.open_nodes(waiting, now):
            if node not in self._closed or not self._is_binding(node):
                for hold, _ in granted.pop(node):
                    hold.sealed.discard(node)
        self._closed = granted
        for node in filter(self.is_opening, self.taints.seen):
            self._rivals.room_freed(node)

    def _taint(self, node: str, entries: list[tuple[Hold, Entry]]) -> Taint:
        """Return the taint that a node should have: the present one, as long as that names one of its holders."""
        pods, seen = [entry.request.pod for _, entry in entries], self.taints.seen.get(node)
        if seen is not None and any(is_held_by(seen.taint, pod.scheduler_name, pod.uid) for pod in pods):
            return seen.taint
        return taint_for(pods[0].scheduler_name, pods[0].uid, format_time(int(entries[0][1].granted_at or 0)))

    def _is_in_place(self, entry: Entry, seconds: float) -> bool:
        node = entry.request.node
        return entry.granted_at is not None and node in self._closed and self.taints.age(node) >= seconds

    def _report(self) -> None:
        for entry, hold in list(self._reported.items()):
            if entry.granted_at is None or hold.entries.get(entry.request.node) is not entry:
                self._reports.ended(self._reported.pop(entry), entry)
        for hold, entry in (pair for entries in self._closed.values() for pair in entries):
            if entry not in self._reported and self._is_in_place(entry, 0.0):
                self._reported[entry] = hold
                self._reports.began(hold, entry)

    def _release_evictions(self, waiters: list[_Waiter], now: float) -> None:
        ready: dict[Hold, bool] = {}
        for waiter in waiters:
            hold = self._holds.get(waiter.holder)
            entries = {} if hold is None else hold.entries
            asked = {pod.node_name for pod in waiter.victims if pod.node_name in entries}
            asked = {node for node in asked if entries[node].asked_at == now}
            if hold is not None and hold not in ready:
                ready[hold] = self._seal(hold, now)
            if self.active and waiter.nodes - asked:
                _resolve(waiter, _NOT_NEEDED)
            elif hold is None or ready[hold]:
                _resolve(waiter, "")
            elif now >= waiter.deadline:
                _resolve(waiter, _NOT_RESERVED)
            waiter.nodes.update(asked)
        self._waiters = [waiter for waiter in self._waiters if not waiter.result.done()]

    def _seal(self, hold: Hold, now: float) -> bool:
        """Return whether all nodes of a holder that need the taint have it, and if so, record that."""
        wanted = {
            node: one for node, one in hold.entries.items() if one.wanted_at == now and not one.source.speculative
        }
        needed = {node: one for node, one in wanted.items() if not one.revocable or one.granted_at is not None}
        if ready := all(entry.expired or self._is_in_place(entry, SETTLE) for entry in needed.values()):
            hold.sealed.update(needed)
        return ready


def _resolve(waiter: _Waiter, reason: str) -> None:
    if not waiter.result.done():
        waiter.result.set_result(reason)
