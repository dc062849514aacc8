"""Passes decisions to shadow profiles."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from scheduler.cycle.algorithm import Decision
    from scheduler.cycle.outcome import Failure
    from scheduler.framework.cycle import Cycle

ShadowHook = Callable[["Cycle", "Decision", "Failure | None", str], None]
"""Called before the state changes with (cycle, decision, failure if no node fits, chosen node or "")."""


def run_shadow(
    shadow: ShadowHook | None, cycle: Cycle, decision: Decision | None, failure: Failure | None, node: str
) -> float:
    """Pass a completed decision to a profile's shadow, if it has one. Return the CPU seconds spent."""
    if shadow is None or decision is None or not decision.begun or (failure is not None and not failure.rejected):
        return 0.0
    start = time.thread_time()
    shadow(cycle, decision, failure, node)
    return time.thread_time() - start
