"""Runs the Volcano profile's explanations beside a running scheduler."""

from __future__ import annotations

import asyncio
from functools import partial
from typing import TYPE_CHECKING, Final, TypeVar, cast

from scheduler.volcano.explain.explainer import GroupExplainer
from scheduler.volcano.explain.pods import GroupPods
from scheduler.volcano.runner import runner_of

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.explain.steps import Steps
    from scheduler.explain.views import Evaluation, GroupExplanation, QueueList

T = TypeVar("T")

_SEARCH_SECONDS: Final = 5.0


class GroupService:
    """Explains groups, pods and queues. Each dry run holds the state lock, and scheduling continues between them."""

    def __init__(self, scheduler: Scheduler, clock: Callable[[], float]) -> None:
        runner = runner_of(scheduler)
        assert runner is not None
        self.runner = runner
        self.pods = GroupPods(scheduler.state, runner, clock)
        self._lock = scheduler.lock
        self._explainer = GroupExplainer(scheduler, runner, clock, _SEARCH_SECONDS)

    async def queues(self) -> QueueList:
        """Return all queues."""
        return await self._exclusively(self._explainer.queues)

    async def group(self, key: str) -> GroupExplanation | None:
        """Explain the group namespace/name, or return None if it is unknown."""
        return await self._run(self._explainer.group(key))

    async def evaluate(self, pod: PodInfo) -> Evaluation:
        """Explain one of the profile's pods."""
        return await self._run(self._explainer.evaluate(pod))

    async def _run(self, steps: Steps[T]) -> T:
        while True:
            if end := await self._exclusively(partial(_advance, steps)):
                return cast("T", end.value)

    async def _exclusively(self, function: Callable[[], T]) -> T:
        # A request handler is resumed only while the lock is free, so another task has to hold it.
        return await asyncio.create_task(self._lock.run_exclusive(function))


def _advance(steps: Steps[T]) -> StopIteration | None:
    try:
        next(steps)
    except StopIteration as end:
        return end
    return None
