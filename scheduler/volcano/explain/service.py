"""Runs the Volcano profile's explanations beside a running scheduler."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.explain import groups
from scheduler.explain.steps import exclusively, with_lock
from scheduler.volcano.explain.explainer import GroupExplainer
from scheduler.volcano.explain.pods import GroupPods
from scheduler.volcano.runner import runner_of

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.explain.views import Evaluation, GroupExplanation, QueueList


class GroupService:
    """Explains groups, pods and queues. Each dry run holds the state lock, and scheduling continues between them."""

    def __init__(self, scheduler: Scheduler, clock: Callable[[], float]) -> None:
        runner = runner_of(scheduler)
        assert runner is not None
        self.runner = runner
        self.pods = GroupPods(scheduler.state, runner, clock)
        self._scheduler = scheduler
        self._explainer = GroupExplainer(scheduler, runner, clock, groups.LIVE_SECONDS)

    async def queues(self) -> QueueList:
        """Return all queues."""
        return await exclusively(self._scheduler.lock, self._explainer.queues)

    async def group(self, key: str) -> GroupExplanation | None:
        """Explain the group namespace/name, or return None if it is unknown."""
        return await with_lock(self._scheduler, self._explainer.group(key))

    async def evaluate(self, pod: PodInfo) -> Evaluation:
        """Explain one of the profile's pods."""
        return await with_lock(self._scheduler, self._explainer.evaluate(pod))
