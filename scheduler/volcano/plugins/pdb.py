"""The pdb plugin. Source: volcano pkg/scheduler/plugins/pdb."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.plugins.defaultpreemption.budgets import KIND, Budgets
from scheduler.volcano.session.plugin import Preemptable, Reclaimable

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.config.volcano.types import PluginOption
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.session.plugin import SessionView


class Pdb(Preemptable, Reclaimable):
    """Keeps each list of victims within the PodDisruptionBudgets.

    As in Volcano, earlier evictions of the session are not counted, and a pod without labels is never a victim.
    """

    def __init__(self, option: PluginOption, session: SessionView) -> None:
        super().__init__(option, session)
        self._budgets: dict[str, list[Budgets]] = {}

    def _budgets_in(self, namespace: str) -> list[Budgets]:
        if namespace not in self._budgets:
            # One snapshot each: Volcano charges a pod to every budget, while kube-scheduler stops at an exhausted one.
            stored = self.session.state.objects.in_namespace(KIND, namespace)
            self._budgets[namespace] = [Budgets([budget], self.session.state.release) for budget in stored]
        return self._budgets[namespace]

    def preemptable(self, preemptor: Task, candidates: Sequence[Task]) -> list[Task]:  # noqa: ARG002
        """Return the tasks that violate no budget if the candidates are evicted in order."""
        pods = [task.pod for task in candidates]
        namespaces = {pod.namespace for pod in pods}
        violations = [budget.violating(pods) for name in namespaces for budget in self._budgets_in(name)]
        return [
            task
            for index, task in enumerate(candidates)
            if task.pod.shape.label_class.labels and not any(violated[index] for violated in violations)
        ]

    def reclaimable(self, reclaimer: Task, candidates: Sequence[Task]) -> list[Task]:
        """Apply the rule for preemption."""
        return self.preemptable(reclaimer, candidates)
