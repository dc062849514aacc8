"""Skips the attempts that cannot succeed when many pods wait for resources.

Every departure requeues all such pods, so an overloaded replay would take quadratic time. Pods of one priority that
have reached the longest backoff and fail one after another stay neighbours in the queue from then on. They are merged
into a line, of which only the last pod remains in the queue. When it is popped, the others are attempted first, in
their order, unless their requests exceed the room on every node that has changed, or an equal pod has just failed.
"""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Final

import numpy as np
import numpy.typing as npt

from scheduler.cache.changes import Change
from scheduler.framework import names

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence

    from scheduler.cycle.scheduler import Scheduler
    from scheduler.queue.entry import QueuedPod

_FOR_ROOM: Final = frozenset((names.NODE_RESOURCES_FIT, names.DYNAMIC_RESOURCES))
_KNOWN: Final = _FOR_ROOM | {names.NODE_AFFINITY, names.TAINT_TOLERATION, names.NODE_NAME, names.NODE_UNSCHEDULABLE}
"""The plugins whose rejections only a departure can end, since a replay's nodes do not change."""
_LONG_QUEUE: Final = 100
"""Pods that might preempt join a line only among this many pending pods. A preemption in the middle of a round
reorders the real queue, which a line does not imitate."""
_POST_FILTERS: Final = frozenset((names.DEFAULT_PREEMPTION, names.DYNAMIC_RESOURCES))


class _Line:
    """Neighbours in the queue. Each has a row in `table`: a number that equal pods share, and then its requests.

    All of them were known not to fit at `position` of the nodes' change log.
    """

    def __init__(self, entry: QueuedPod, table: npt.NDArray[np.int64], position: int) -> None:
        self.entries, self.table, self.position = [entry], table, position
        self.rejectors = entry.unschedulable_plugins

    def extend(self, other: _Line) -> None:
        self.entries += other.entries
        self.table = np.concatenate((self.table, other.table))
        self.position, self.rejectors = min(self.position, other.position), self.rejectors | other.rejectors

    def remove(self, index: int) -> None:
        del self.entries[index]
        self.table = np.delete(self.table, index, axis=0)


class Backlog:
    """Takes the place of the queue's `pop`.

    `owns` tells by UID which pods may leave the queue: nothing may update or delete them while they are pending.
    `resources` are those of which a pod needs its whole request on one node. `tries` is the number of rejections
    after which the backoff stops growing.
    """

    def __init__(self, scheduler: Scheduler, owns: Callable[[str], bool], resources: Sequence[str], tries: int) -> None:
        self._scheduler, self._queue, self._state = scheduler, scheduler.queue, scheduler.state
        self._owns, self._resources, self._tries = owns, resources, tries
        self._profiles = {
            name
            for name, profile in scheduler.profiles.items()
            if profile.queue_sort[0].name == names.PRIORITY_SORT
            and not profile.extenders
            and _POST_FILTERS.issuperset(plugin.name for plugin in profile.post_filter)
        }
        self._lines: dict[str, _Line] = {}
        """The lines, by the UID of their last pod."""
        self._latest: dict[int, _Line] = {}
        """By priority, the line of the latest failure at this instant."""
        self._lowest: float = math.inf
        """The lowest priority that any pod has had."""
        self._attempts = self._generate()

    def pop(self) -> QueuedPod | None:
        """Return the next pod to attempt, or None. The previous one's attempt must be over."""
        return next(self._attempts)

    def time_passed(self) -> None:
        """Keep later failures apart from the earlier ones, whose backoff ends sooner."""
        self._latest.clear()

    def _generate(self) -> Iterator[QueuedPod | None]:
        self._lowest = min((pod.priority for pod in self._state.pods), default=math.inf)
        while True:
            if (entry := self._queue.pop()) is None:
                yield None
            elif (line := self._lines.pop(entry.pod.uid, None)) is not None:
                yield from self._round(line)
            else:
                self._lowest = min(self._lowest, entry.pod.priority)
                yield entry
                if self._waits_for_room(entry) and not self._needs_exact_order(entry):
                    row = [hash((id(entry.pod.shape), entry.pod.preemption_policy)), *self._requests(entry)]
                    self._keep(_Line(entry, np.array([row], np.int64), self._position(0)))
                elif not self._state.pods.get(entry.pod.uid):
                    self._latest.pop(entry.pod.priority, None)

    def _round(self, line: _Line) -> Iterator[QueuedPod]:
        """Yield the pods of a line that may fit, and then its last pods until one stays in the queue."""
        position, priority = self._position(line.position), line.entries[0].pod.priority
        rows = self._state.nodes.log.rows(line.position, Change.ALL)
        untried = np.ones(len(line.entries), np.bool_)
        untried[-1] = False
        while len(found := np.flatnonzero(untried & self._may_fit(line, rows, priority))):
            entry = self._take(line.entries[index := int(found[0])])
            untried[: index + 1] = False
            yield entry
            if self._waits_for_room(entry):
                self._queue.delete(entry.pod)
                line.rejectors |= entry.unschedulable_plugins
                untried &= line.table[:, 0] != line.table[index, 0]
            else:
                line.remove(index)
                untried = np.delete(untried, index)
        line.position = position
        yield line.entries[-1]
        while not self._waits_for_room(line.entries[-1]):
            line.remove(-1)
            if not line.entries:
                return
            yield self._take(line.entries[-1])
        self._keep(line)

    def _position(self, earlier: int) -> int:
        """Return the end of the change log, unless a nomination holds room that could become free unlogged."""
        return earlier if len(self._state.nominations) else self._state.nodes.log.end

    def _take(self, entry: QueuedPod) -> QueuedPod:
        entry.attempts += 1
        self._queue.in_flight.add(entry)
        return entry

    def _waits_for_room(self, entry: QueuedPod) -> bool:
        pod, rejectors = entry.pod, entry.rejectors
        return (
            entry.rejections >= self._tries
            and rejectors <= _KNOWN
            and not rejectors.isdisjoint(_FOR_ROOM)
            and pod.scheduler_name in self._profiles
            and self._owns(pod.uid)
            and not (pod.group or entry.gated or self._state.nominations.node_of(pod.uid))
            and all(claim.resource_claim_template_name for claim in pod.shape.pod.spec.resource_claims)
            and bool(self._queue.place_of(entry.name))
        )

    def _needs_exact_order(self, entry: QueuedPod) -> bool:
        may_preempt = entry.pod.priority > self._lowest and entry.pod.preemption_policy != "Never"
        return may_preempt and len(self._scheduler.unscheduled) < _LONG_QUEUE

    def _keep(self, line: _Line) -> None:
        """Store a line whose last pod has just failed, merged with the one that failed before it."""
        last = line.entries[-1]
        before = self._latest.get(last.pod.priority)
        if before is not None and before is not line and before.entries:
            other = before.entries[-1]
            is_neighbour = self._queue.place_of(other.name) == self._queue.place_of(last.name) == "unschedulable"
            if is_neighbour and other.pod.scheduler_name == last.pod.scheduler_name:
                del self._lines[other.pod.uid]
                self._queue.delete(other.pod)
                before.extend(line)
                line = before
        self._lines[last.pod.uid] = self._latest[last.pod.priority] = line
        if not line.rejectors & _FOR_ROOM <= last.unschedulable_plugins:  # It has to hear the events of all.
            last.unschedulable_plugins |= line.rejectors
            self._queue.update(last.pod, last.pod, ())

    def _requests(self, entry: QueuedPod) -> list[int]:
        """Return the requests to screen by. A pod with claims has none: a freed device may serve any node."""
        requests = {} if entry.pod.shape.pod.spec.resource_claims else entry.pod.usage.requests
        return [requests.get(name, 0) for name in self._resources]

    def _may_fit(self, line: _Line, rows: npt.NDArray[np.intp] | None, priority: int) -> npt.NDArray[np.bool_]:
        """Return which pods have room on one of the nodes, if all pods of lower priority were preempted."""
        if rows is None:
            return np.ones(len(line.entries), np.bool_)
        table, found = self._state.nodes, np.zeros(len(line.entries), np.bool_)
        indices = [table.lookup(name) for name in self._resources]
        for row in rows.tolist():
            room = table.allocatable[indices, row] - table.requested[indices, row]
            for pod in self._state.pods.on_node(table.name(row)):
                if pod.priority < priority:
                    room += [pod.usage.requests.get(name, 0) for name in self._resources]
            found |= (line.table[:, 1:] <= np.maximum(room, 0)).all(axis=1)
        return found
