"""Asks for the nodes that pods are nominated to, until those pods are bound."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.cycle.reservations.holds import PREEMPTION, Request, holder_of
from scheduler.cycle.rivals.contention import admits

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.cycle.reservations.holds import Holder
    from scheduler.cycle.scheduler import Scheduler


class NominatedNodes:
    """The `Source` for preemptors. Every kind of preemption nominates, and a new leader reads the same nominations."""

    cause = PREEMPTION
    speculative = False

    def __init__(self, scheduler: Scheduler, timeout: float) -> None:
        self._scheduler = scheduler
        self._state = scheduler.state
        self.timeout = timeout
        self._last: list[Request] = []

    @property
    def idle(self) -> bool:
        """Whether no pod is nominated, or was until it got its node."""
        return not self._last and not len(self._state.nominations)

    def requests(self, limit: int) -> list[Request]:
        """Return a request for each pod that can still use its node."""
        del limit
        state, nominations = self._state, self._state.nominations
        found = {pod.uid: Request(pod, node) for node in nominations.nodes() for pod in nominations.on_node(node)}
        for request in self._last:
            placed = state.assumed.get(request.pod.uid)
            if placed is not None and placed.node_name == request.node:
                found.setdefault(placed.uid, request)
        holders = {holder_of(self._scheduler, request.pod) for request in found.values()}
        for request in self._peers():
            if holder_of(self._scheduler, request.pod) in holders:
                found.setdefault(request.pod.uid, request)
        self._last = list(filter(self._is_usable, found.values()))
        return self._last

    def expired(self, holder: Holder) -> None:
        """Do nothing: the pod keeps its nomination."""
        del holder

    def _peers(self) -> Iterator[Request]:
        """Yield the requests that stand as long as another member of their gang is nominated.

        No other scheduler sees a member that waits at Permit. It loses its place there, and its nomination, whenever a
        member fails whose victims have not ended yet.
        """
        yield from (Request(waiting.pod, waiting.pod.node_name) for waiting in self._scheduler.waiting)
        yield from (request for request in self._last if not self._state.is_assumed(request.pod.uid))

    def _is_usable(self, request: Request) -> bool:
        pod, row = self._state.pending.get(request.pod.uid), self._state.nodes.rows.get(request.node)
        return pod is not None and not pod.terminating and row is not None and admits(self._state.nodes.node(row), pod)
