"""Budgets the time of expensive attempts, so that one tenant's pods cannot stall those of the others.

Attempts run one at a time and cannot be interleaved, so a pod waits for the attempt that is running when it arrives.
The throttle makes sure that this is the only expensive one it waits for, and that most pods meet none. It measures
wall-clock time, whatever used it: selectors, a device search, preemption, a pod group or an extender.
"""

from __future__ import annotations

import logging
import math
import time
from typing import TYPE_CHECKING, Final

from scheduler.concurrency.allowance import Allowance

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Container

    from scheduler.cache.pods import PodInfo

log = logging.getLogger(__name__)

Account = tuple[str, bool]
"""A namespace, and whether the pods have ResourceClaims. Costly claims do not hold up the namespace's other pods."""

EXPENSIVE: Final = 0.05
"""Seconds from which an attempt is charged to its account."""
GRACE: Final = 0.5
"""Seconds of delay that other pods tolerate. An account may use this much at once without becoming costly."""
REST_FACTOR: Final = 2.0
"""Seconds that other pods get for each second of an expensive attempt."""
LONGEST_REST: Final = 60.0
MEMORY: Final = 300.0
"""Seconds after its last expensive attempt for which an account without waiting pods stays costly."""
ALONE_AFTER: Final = 3600.0
"""Seconds without any attempt of another account after which costly accounts need no rest."""
_SESSION_DELAY: Final = 1.0


def account_of(pod: PodInfo) -> Account:
    """Return the account that a pod's attempts are charged to."""
    return pod.namespace, bool(pod.shape.body.pod.spec.resource_claims)


class Throttle:
    """Decides when costly accounts get an attempt. It does nothing until `enabled` is set.

    An account is costly once its expensive attempts exceed a third of the time by more than `GRACE`. After an
    expensive attempt of any costly account, all of them are *demoted* below other pods for twice its length. For twice
    the part beyond `GRACE` they also *rest*: they get no attempt even if no other pod is ready, because one may arrive.
    """

    def __init__(self, clock: Callable[[], float] = time.monotonic) -> None:
        self.enabled = False
        self.clock = clock
        self.costly: dict[Account, float] = {}
        """When each costly account was last charged, the earliest first. That is the order of their turns."""
        self.on_charge: Callable[[float], None] = lambda _seconds: None
        """Called with the length of each expensive attempt."""
        self._allowance = Allowance()
        self._paid_at: dict[Account, float] = {}
        self._started = 0.0
        self._demoted_until = self._rest_until = self._sessions_from = self._others_seen = -math.inf

    @property
    def demoted(self) -> bool:
        """Whether costly accounts must let all other ready pods go first."""
        return self.clock() < self._demoted_until

    @property
    def resting(self) -> bool:
        """Whether costly accounts must wait even if no other pod is ready."""
        now = self.clock()
        return now < self._rest_until and now < self._others_seen + ALONE_AFTER

    def next_change(self) -> float | None:
        """Return the seconds until something that waits for the throttle may run, or None if no wait ends."""
        now = self.clock()
        return min((end - now for end in (self._sessions_from, self._rest_until) if end > now), default=None)

    def begin(self, pod: PodInfo) -> None:
        """Start timing an attempt.

        During a rest, a search may take only `GRACE`. If it needs more, its account becomes costly and gets the whole
        timeout in its turn. Otherwise every new costly account would add a whole timeout to the wait of other pods.
        """
        self._started = now = self.clock()
        is_brief = now < self._rest_until and account_of(pod) not in self.costly
        self._allowance.open(GRACE if is_brief else math.inf)

    def end(self, pod: PodInfo, waiting: Container[Account]) -> None:
        """Charge the attempt that `begin` started. `waiting` has the costly accounts whose pods wait for a turn."""
        self._allowance.close()
        now = self.clock()
        seconds = now - self._started
        if seconds < EXPENSIVE and not self.costly:
            self._others_seen = now
            return
        account = account_of(pod)
        if seconds >= EXPENSIVE:
            self._charge(account, pod, seconds, now)
        elif account not in waiting:
            self.costly.pop(account, None)
        if account not in self.costly:
            self._others_seen = now
        oldest = next(iter(self.costly), None)
        if oldest is not None and oldest not in waiting and self.costly[oldest] < now - MEMORY:
            del self.costly[oldest]

    async def run_session(self, take_turn: Callable[[], Awaitable[None]]) -> None:
        """Give a group scheduler its turn, so that a long session and a long attempt never follow each other directly.

        The turn is skipped just after a long attempt. A long session does not count as rest, and starts a short one.
        Sessions rest for their own length, so that short rest ends before the next session.
        """
        if not self.enabled:
            await take_turn()
            return
        start = self._others_seen = self.clock()
        if start < self._sessions_from:
            return
        self._allowance.open()
        try:
            await take_turn()
        finally:
            self._allowance.close()
        now = self.clock()
        if (seconds := now - start) > GRACE:
            self._rest_until = max(self._rest_until + seconds, now + min(seconds / 2, _SESSION_DELAY))

    def _charge(self, account: Account, pod: PodInfo, seconds: float, now: float) -> None:
        self.on_charge(seconds)
        owed = REST_FACTOR * seconds + max(self._paid_at.get(account, -math.inf) - self._started, 0.0)
        self._paid_at = {other: paid_at for other, paid_at in self._paid_at.items() if paid_at > now}
        self._paid_at[account] = now + min(owed, LONGEST_REST)
        if self.costly.pop(account, None) is None:
            if owed < REST_FACTOR * GRACE:
                return
            log.info("Throttling namespace %s: the attempt of pod %s took %.2fs", pod.namespace, pod.key, seconds)
        self.costly[account] = now
        self._demoted_until = max(self._demoted_until, now + min(REST_FACTOR * seconds, LONGEST_REST))
        if (rest := REST_FACTOR * (seconds - GRACE)) > 0:
            self._rest_until = min(max(self._rest_until, now) + rest, now + LONGEST_REST)
            self._sessions_from = now + min(rest / 2, _SESSION_DELAY)
