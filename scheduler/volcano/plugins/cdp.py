"""The cdp plugin (cooldown protection). Source: volcano pkg/scheduler/plugins/cdp."""

from __future__ import annotations

import math
from functools import lru_cache
from typing import TYPE_CHECKING

from scheduler.api.times import parse_time
from scheduler.api.volcano import COOLDOWN_TIME
from scheduler.config.duration import Duration
from scheduler.volcano.session.plugin import Preemptable, Reclaimable

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.volcano.model.task import Task


class Cooldown(Preemptable, Reclaimable):
    """Protects a running pod from eviction until its cooldown time has passed since it was scheduled."""

    def preemptable(self, preemptor: Task, candidates: Sequence[Task]) -> list[Task]:
        """Return the tasks that are not cooling down, and request a session for when the first of the others ends."""
        del preemptor
        victims, result = [], self.session.result
        for task in candidates:
            if (end := _cooldown_end(task)) <= self.session.now:
                victims.append(task)
            elif end < (result.wake_at or math.inf):
                result.wake_at = end
        return victims

    def reclaimable(self, reclaimer: Task, candidates: Sequence[Task]) -> list[Task]:
        """Apply the rule for preemption."""
        return self.preemptable(reclaimer, candidates)


def _cooldown_end(task: Task) -> float:
    """Return when a task's protection ends, or minus infinity if it has none. A label overrides the annotation."""
    pod, condition = task.pod, task.pod.scheduled_condition
    text = pod.shape.label_class.labels.get(COOLDOWN_TIME, task.annotation(COOLDOWN_TIME))
    if not text or pod.phase != "Running" or condition is None or condition.status != "True":
        return -math.inf
    return _end(condition.last_transition_time or "", text)


@lru_cache(maxsize=256)
def _end(start: str, duration: str) -> float:
    try:
        return parse_time(start) + Duration.parse(duration).seconds
    except ValueError:
        return -math.inf
