"""Binds the members of a pod group, and returns those that fail to the queue."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.concurrency.suspension import with_checkpoints
from scheduler.cycle.group.binding import GangBinding

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.cycle.binding import Attempt
    from scheduler.cycle.binding_progress import Progress
    from scheduler.cycle.outcome import Failure

_HELD_FAILURES: Final = 6
"""For this many failed binds in a row, a member's node is held. A pod that can never be bound then starves no other."""


class PodGroupBinding(GangBinding):
    """A member whose bind failed is nominated to its node, so that its partly bound gang can be completed."""

    def roll_back(self, attempts: Sequence[Attempt], failure: Failure, *, nominated: bool = False) -> None:
        """Undo the reservations of members and requeue them."""
        for attempt in with_checkpoints(attempts):
            self._cycle.stop_waiting(attempt)
            self._cycle.undo(replace(attempt, on_result=None), failure, nominated=nominated)

    def _abandon(self, group: str, attempts: list[Attempt], failure: Failure, progress: Progress) -> None:
        del group
        for attempt in attempts:
            self._scheduler.lock.call(partial(self.roll_back, [attempt], failure, nominated=progress.nominated))

    def _on_result(self, group: str, attempt: Attempt, failure: Failure | None) -> None:
        del group
        if failure is not None:
            held = attempt.node if attempt.entry.errors < _HELD_FAILURES and not failure.room_lost else ""
            self.roll_back([attempt], replace(failure, nominated_node=held))
