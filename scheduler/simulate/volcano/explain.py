"""Explains the groups, queues and pods of a simulation that has not run."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.assembly.errors import ManifestError
from scheduler.explain.explanation import SIMULATED, explain
from scheduler.explain.pod_view import find_pod, pod_view
from scheduler.explain.steps import in_one_go
from scheduler.framework.explain.wording import listed
from scheduler.volcano.explain.explainer import GroupExplainer
from scheduler.volcano.explain.pods import GroupPods

if TYPE_CHECKING:
    from scheduler.explain.explanation import PodExplanation
    from scheduler.explain.views import GroupExplanation, QueueList
    from scheduler.simulate.volcano.simulation import VolcanoSimulation

_SEARCH_SECONDS: Final = 60.0


class LocalGroups:
    """Computes what a running scheduler would respond. Methods raise ManifestError for an unknown name."""

    def __init__(self, simulation: VolcanoSimulation) -> None:
        self._scheduler, self._runner = simulation.scheduler, simulation.runner
        self._explainer = GroupExplainer(self._scheduler, self._runner, seconds=_SEARCH_SECONDS)

    def queues(self) -> QueueList:
        """Return all queues."""
        return self._explainer.queues()

    def group(self, namespace: str, name: str) -> GroupExplanation:
        """Explain a group."""
        view = in_one_go(self._explainer.group(f"{namespace}/{name}"))
        if view is None:
            cache = self._runner.cache
            known = listed(sorted(key for key, job in cache.jobs.items() if cache.is_ours(job)))
            raise ManifestError(f"scheduler {cache.name} has no PodGroup {namespace}/{name}; it has {known}")
        return replace(view, source=SIMULATED)

    def pod(self, namespace: str, name: str) -> PodExplanation:
        """Explain a pod of the Volcano profile."""
        pods = GroupPods(self._scheduler.state, self._runner)
        pod = pods.find(namespace, name) or find_pod(self._scheduler, namespace, name)
        if pod is None:
            raise ManifestError(f"pod {namespace}/{name} is neither pending nor running")
        evaluation = in_one_go(self._explainer.evaluate(pod))
        view = replace(pods.pod(pod_view(self._scheduler, None, namespace, name)), queue="")
        return explain(view, time=evaluation.time, evaluation=evaluation, source=SIMULATED)
