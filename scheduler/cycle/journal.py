"""The interface through which the scheduler records attempts."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple, Protocol

if TYPE_CHECKING:
    from scheduler.cycle.decision import Decision
    from scheduler.cycle.outcome import Failure
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.runtime.profile import Profile
    from scheduler.queue.entry import QueuedPod


class Attempted(NamedTuple):
    """An attempt whose scheduling cycle has just ended.

    `decision` may be partial, and is None if the algorithm did not start. `node` is the chosen node, or "". `seconds`
    is the time since the pod was popped. The binding cycle adds its steps to `cycle.trace` later.
    """

    profile: Profile
    cycle: Cycle
    entry: QueuedPod
    decision: Decision | None
    failure: Failure | None
    node: str
    seconds: float


class Journal(Protocol):
    """Stores records of attempts."""

    def attempted(self, attempt: Attempted) -> None:
        """Record an attempt right after its scheduling cycle, when only its own reservation has changed the state."""
