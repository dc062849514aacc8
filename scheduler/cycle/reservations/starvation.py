"""Chooses the nodes to reserve for pods and gangs that have lost room: those on which room should free up first."""

from __future__ import annotations

import math
import random
from bisect import bisect_left
from dataclasses import dataclass, field
from functools import partial
from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.api.times import parse_time
from scheduler.concurrency.suspension import checkpoint
from scheduler.cycle.reservations.holds import STARVATION, Request
from scheduler.cycle.reservations.losses import Losses, places_needed, profile_of, queue_order
from scheduler.cycle.reservations.room import could_use, own_plugins
from scheduler.cycle.rivals.contention import needs_devices, places_on
from scheduler.framework.explain.removal import is_of_node

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.reservations.holds import Holder
    from scheduler.cycle.reservations.losses import Loser
    from scheduler.cycle.scheduler import Scheduler

_SAMPLE: Final = 128
"""The most nodes that one search looks at, besides those on which a pod is terminating or room was lost."""
_MOST_EVALUATIONS: Final = 512
"""Once an update has evaluated this many nodes, the remaining holders keep their choices until the next."""
_SEARCH_PERIOD: Final = 1.0
_RECHECK_PERIOD: Final = 5.0
_TERMINATING, _FINITE, _ENDLESS = range(3)

Prospect = tuple[int, bool, float]
"""How soon a pod should end, lowest first: its class (terminating, run to completion, other), whether it is as
important as the holder, and its start. The pods that the holder loses to are known to come and go."""
_FREE: Final[Prospect] = (_TERMINATING, False, -math.inf)


class _Choice(NamedTuple):
    """A node for a holder. `prospect` is that of the last of the `leaving` pods, and `residents` are all its pods."""

    prospect: Prospect
    node: str
    leaving: frozenset[str]
    residents: frozenset[str]
    checked_at: float


@dataclass(slots=True)
class _Starved:
    """A holder that has lost room. It gets a node for each place that it needs, and one more for each further loss."""

    loser: Loser
    losses: int = 0
    search_at: float = 0.0
    choices: dict[str, _Choice] = field(default_factory=dict)


class StarvedPods:
    """The `Source` for pods that another scheduler's pods overtake. Report those schedulers' binds to `losses`."""

    cause = STARVATION
    speculative = True

    def __init__(self, scheduler: Scheduler, timeout: float, clock: Callable[[], float]) -> None:
        self._scheduler = scheduler
        self._state = scheduler.state
        self._clock = clock
        self.timeout = timeout
        self.losses = Losses(scheduler, clock)
        self._starved: dict[Holder, _Starved] = {}
        self._touched: set[str] | None = None
        self._evaluated: dict[tuple[object, str, str], _Choice | None] = {}
        """For one call of `requests`, by shape, scheduler name and node."""

    @property
    def idle(self) -> bool:
        """Whether no holder is starved, and no bind waits for its review."""
        return not self._starved and not self.losses.due

    def requests(self, limit: int) -> list[Request]:
        """Update the choices of all holders, at most `limit` in each namespace, and return them."""
        for loser in self.losses.review():
            starved = self._starved.setdefault(loser.holder, _Starved(loser))
            starved.loser, starved.losses, starved.search_at = loser, starved.losses + 1, 0.0
        self._starved = {holder: one for holder, one in self._starved.items() if self._still_waits(one.loser)}
        emptying = self._nodes_with_terminating_pods()
        tenants: dict[str, list[_Starved]] = {}
        for starved in sorted(self._starved.values(), key=lambda one: queue_order(one.loser.pod)):
            tenants.setdefault(starved.loser.pod.namespace, []).append(starved)
        sample = self._sample() if tenants else ()
        for holders in random.sample(list(tenants.values()), len(tenants)):
            self._plan(holders, limit, emptying, sample)
        self._evaluated.clear()
        return [
            Request(starved.loser.pod, choice.node, choice.leaving)
            for starved in self._starved.values()
            for choice in starved.choices.values()
        ]

    def expired(self, holder: Holder) -> None:
        """Forget a holder's losses, so that it gets no node until it loses room again."""
        self._starved.pop(holder, None)

    def _still_waits(self, loser: Loser) -> bool:
        state, uid = self._state, loser.pod.uid
        pod = state.pending.get(uid)
        if pod is None or pod.terminating or state.nominations.node_of(uid):
            return False
        return state.is_assumed(uid) or places_needed(self._scheduler, loser.holder, pod) > 0

    def _nodes_with_terminating_pods(self) -> list[str]:
        """Return those among the nodes whose pods have changed since the last call."""
        if not self._starved or self._touched is None:
            self._touched = self._state.pods.follow() if self._starved else None
            return []
        touched = list(self._touched)
        self._touched.clear()
        return [node for node in touched if any(pod.terminating for pod in self._state.pods.on_node(node))][:_SAMPLE]

    def _plan(self, holders: list[_Starved], limit: int, emptying: list[str], sample: Sequence[str]) -> None:
        """Give the holders of one namespace distinct nodes."""
        taken = {node for starved in holders for node in starved.choices}
        for starved, count in zip(holders, _shares(holders, limit), strict=True):
            checkpoint()
            if self._state.is_assumed(starved.loser.pod.uid) or len(self._evaluated) >= _MOST_EVALUATIONS:
                continue
            taken -= starved.choices.keys()
            choices = list(filter(None, (self._revised(starved.loser, old) for old in starved.choices.values())))
            candidates = emptying if count else []
            if len(choices) < count and self._clock() >= starved.search_at:
                starved.search_at = self._clock() + _SEARCH_PERIOD
                candidates = [*candidates, *starved.loser.nodes, *sample]
            new = dict.fromkeys(node for node in candidates if node not in taken and node not in starved.choices)
            choices = sorted([*choices, *self._choices(starved.loser, new)], key=lambda choice: choice[:2])[:count]
            starved.choices = {one.node: one for one in choices} if self._suffice(starved.loser, choices) else {}
            taken |= starved.choices.keys()

    def _sample(self) -> Sequence[str]:
        nodes = list(self._state.nodes.rows)
        return nodes if len(nodes) <= _SAMPLE else random.sample(nodes, _SAMPLE)

    def _suffice(self, loser: Loser, choices: list[_Choice]) -> bool:
        """Return whether the nodes could ever hold a whole gang. If not, their room would stay idle for nothing."""
        if len(choices) >= loser.places:
            return True
        state = self._state
        rows = {one.node: state.nodes.rows[one.node] for one in choices}
        most = (places_on(state, loser.pod, row, without=self._movable(node)) for node, row in rows.items())
        return sum(most) >= loser.places

    def _revised(self, loser: Loser, choice: _Choice) -> _Choice | None:
        """Return a choice as it stands now, or None if the node is of no use or another pod has got its room."""
        state = self._state
        pods = state.pods.on_node(choice.node)
        arrived = any(pod.uid not in choice.residents and not state.is_assumed(pod.uid) for pod in pods)
        if choice.node in state.nodes and not arrived and self._clock() < choice.checked_at + _RECHECK_PERIOD:
            return choice
        new = self._evaluate(loser, choice.node)
        return None if new is None or (arrived and new.prospect > choice.prospect) else new

    def _choices(self, loser: Loser, nodes: Iterable[str]) -> Iterator[_Choice]:
        return filter(None, (self._evaluate(loser, node) for node in nodes))

    def _evaluate(self, loser: Loser, node: str) -> _Choice | None:
        key = loser.pod.shape.shared, loser.pod.scheduler_name, node
        if key not in self._evaluated:
            checkpoint()
            self._evaluated[key] = self._choice(loser, node) if node in self._state.nodes else None
        return self._evaluated[key]

    def _choice(self, loser: Loser, node: str) -> _Choice | None:
        state, pod = self._state, loser.pod
        profile, prospect_of = profile_of(self._scheduler, loser.holder, pod), partial(_prospect, holder=pod)
        movable = sorted(self._movable(node), key=prospect_of)
        needed = self._first_to_leave(pod, node, movable)
        if needed is None:
            return None
        for leaving in (needed, movable) if len(needed) < len(movable) else (needed,):
            if could_use(state, profile, pod, node, leaving=leaving, by=own_plugins(profile)):
                residents = frozenset(one.uid for one in state.pods.on_node(node) if not state.is_assumed(one.uid))
                prospect = max(map(prospect_of, leaving), default=_FREE)
                return _Choice(prospect, node, frozenset(one.uid for one in leaving), residents, self._clock())
        return None

    def _movable(self, node: str) -> list[PodInfo]:
        return [pod for pod in self._state.pods.on_node(node) if not is_of_node(pod)]

    def _first_to_leave(self, pod: PodInfo, node: str, movable: list[PodInfo]) -> list[PodInfo] | None:
        """Return the first pods that free enough resources, and devices if it needs any. None if all are too few."""
        state, row = self._state, self._state.nodes.rows[node]
        if places_on(state, pod, row, without=movable) <= 0:
            return None
        least = 0
        if needs_devices(state, pod):
            users = (count for count, other in enumerate(movable, 1) if needs_devices(state, other))
            if not (least := next(users, 0)):
                return None
        counts = range(len(movable) + 1)
        count = bisect_left(counts, 1, lo=least, key=lambda first: places_on(state, pod, row, without=movable[:first]))
        return movable[:count]


def _shares(holders: list[_Starved], limit: int) -> list[int]:
    """Divide `limit` nodes: first what each holder needs, in their order, and then one more for each further loss."""
    shares = []
    for starved in holders:
        shares.append(min(starved.loser.places, limit))
        limit -= shares[-1]
    for index, starved in enumerate(holders):
        extra = min(starved.losses - 1, limit)
        shares[index] += extra
        limit -= extra
    return shares


def _prospect(pod: PodInfo, holder: PodInfo) -> Prospect:
    finite = pod.shape.pod.spec.restart_policy in ("Never", "OnFailure")
    started = pod.start_time
    if started is None:
        bound = pod.scheduled_condition and pod.scheduled_condition.last_transition_time
        started = parse_time(bound) if bound else pod.created
    return (
        _TERMINATING if pod.terminating else _FINITE if finite else _ENDLESS,
        pod.priority >= holder.priority,
        started,
    )
