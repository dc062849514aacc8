"""Defines `Attempt`, the reserved pod that the scheduling cycle passes to the binding cycle."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle import outcome
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.runtime.profile import Profile
    from scheduler.queue.entry import QueuedPod


class Attempt(msgspec.Struct, frozen=True):
    """A pod assumed on a node. `placed` is its record in the cluster state; `start` is when the attempt began."""

    profile: Profile
    cycle: Cycle
    entry: QueuedPod
    placed: PodInfo
    node: str
    start: float
    on_result: Callable[[Attempt, outcome.Failure | None], None] | None = None
    """If set, receives the result of the binding cycle, and is responsible for the rollback after a failure."""
