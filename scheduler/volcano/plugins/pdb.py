"""The pdb plugin. Source: volcano pkg/scheduler/plugins/pdb."""

from __future__ import annotations

from functools import cached_property
from typing import TYPE_CHECKING

from scheduler.plugins.defaultpreemption.budgets import KIND, Budgets
from scheduler.volcano.session.plugin import Preemptable, Reclaimable

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.volcano.model.task import Task


class Pdb(Preemptable, Reclaimable):
    """Keeps each list of victims within the PodDisruptionBudgets.

    As in Volcano, earlier evictions of the session are not counted, and a pod without labels is never a victim.
    """

    @cached_property
    def _budgets(self) -> list[Budgets]:
        # One snapshot each: Volcano charges a pod to every budget, while kube-scheduler stops at an exhausted one.
        return [Budgets([budget]) for budget in self.session.state.objects.all(KIND)]

    def preemptable(self, preemptor: Task, candidates: Sequence[Task]) -> list[Task]:  # noqa: ARG002
        """Return the tasks that violate no budget if the candidates are evicted in order."""
        pods = [task.pod for task in candidates]
        violations = [budget.violating(pods) for budget in self._budgets]
        return [
            task
            for index, task in enumerate(candidates)
            if task.pod.shape.label_class.labels and not any(violated[index] for violated in violations)
        ]

    def reclaimable(self, reclaimer: Task, candidates: Sequence[Task]) -> list[Task]:
        """Apply the rule for preemption."""
        return self.preemptable(reclaimer, candidates)
