"""Decides whether evictions could bring a group to its quorum. scheduler-plugins lets every member preempt."""

from __future__ import annotations

from functools import partial
from time import perf_counter
from typing import TYPE_CHECKING, Final

from scheduler.contrib.coscheduling.gangs import Prospect
from scheduler.sdk.groups import set_timer
from scheduler.sdk.preemption import most_placeable

if TYPE_CHECKING:
    from scheduler.contrib.coscheduling.gangs import Gang
    from scheduler.contrib.coscheduling.pod_group import GroupKey
    from scheduler.sdk import Cycle, Handle

_LIFETIME: Final = 10.0
"""Seconds for which the other members may use the result of a search."""
_SLOW: Final = 0.25
"""Seconds from which a search that refused the group is not repeated in the next round.

They are read from the handle's clock, so that the result of a simulation does not depend on the machine's speed.
"""
_PAUSE: Final = 10.0
"""Such a result stands for this many times the duration of the search."""


class Prospects:
    """Searches once for each round of a group's attempts: a member that comes again starts the next round."""

    def __init__(self, handle: Handle) -> None:
        self._handle = handle

    def why_hopeless(self, cycle: Cycle, key: GroupKey, gang: Gang, quorum: int) -> str:
        """Return why the group would lack its quorum even after all possible evictions, or ""."""
        uid, known = cycle.pod.uid, gang.prospect
        if cycle.recorder is None:  # Explanations also get here, with hypothetical states.
            return self._search(cycle, key, gang, quorum)
        if known is None or not (known.stands or (uid not in known.used_by and self._handle.clock() < known.until)):
            start, before = perf_counter(), self._handle.clock()
            reason = self._search(cycle, key, gang, quorum)
            seconds, now = perf_counter() - start, self._handle.clock()
            known = gang.prospect = Prospect(reason, now + _LIFETIME)
            if reason and now - before >= _SLOW:
                known.stands = True
                self._handle.spawn(set_timer(_PAUSE * seconds, partial(self._expire, gang, known)))
        known.asked_again |= uid in known.used_by
        known.used_by.add(uid)
        return known.reason

    def _search(self, cycle: Cycle, key: GroupKey, gang: Gang, quorum: int) -> str:
        placed = cycle.state.pods.among(gang.placed)
        missing = quorum - len(placed)
        uids = gang.members.keys() - placed - gang.gated - {cycle.pod.uid}
        others = {pod.uid: pod for pod in self._handle.pod_index.known() if pod.uid in uids}
        unknown = len(uids) - len(others)  # Pending members of another scheduler may fit anywhere.
        most = unknown + most_placeable(cycle, [cycle.pod, *others.values()], max(missing - unknown, 0))
        if most >= missing:
            return ""
        return (
            f"PodGroup {'/'.join(key)} needs nodes for {missing} more pods, "
            f"and at most {most} would fit after all possible evictions."
        )

    def _expire(self, gang: Gang, prospect: Prospect) -> None:
        """End a standing result, and retry the group if it missed a round."""
        prospect.stands, prospect.until = False, 0.0
        if prospect.asked_again:
            self._handle.activate(gang.pending())
