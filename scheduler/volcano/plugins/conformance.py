"""The conformance plugin. Source: volcano pkg/scheduler/plugins/conformance."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.volcano.session.plugin import GangEvictable, Preemptable, Reclaimable

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.task import Task

_CRITICAL_CLASSES: Final = ("system-cluster-critical", "system-node-critical")


class Conformance(Preemptable, Reclaimable, GangEvictable):
    """Protects critical pods from eviction."""

    def preemptable(self, preemptor: Task, candidates: Sequence[Task]) -> list[Task]:  # noqa: ARG002
        """Return the tasks that are neither in kube-system nor of a system priority class."""
        return _uncritical(candidates)

    def reclaimable(self, reclaimer: Task, candidates: Sequence[Task]) -> list[Task]:
        """Apply the rule for preemption."""
        return self.preemptable(reclaimer, candidates)

    def gang_evictable(self, job: Job, candidates: Sequence[Task], *, reclaim: bool) -> list[Task]:
        """Apply the rule for preemption."""
        del job, reclaim
        return _uncritical(candidates)


def _uncritical(tasks: Sequence[Task]) -> list[Task]:
    return [
        task for task in tasks if task.pod.namespace != "kube-system" and task.priority_class not in _CRITICAL_CLASSES
    ]
