"""Evaluates any scheduler's pods locally, from the cluster objects that the user can read. Writes nothing."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING, Any, Final

from msgspec.structs import replace

from scheduler.api.objects import Node, Pod
from scheduler.api.reservation import find_reservation
from scheduler.assembly.configuration import all_plugins
from scheduler.config.features import FeatureGates
from scheduler.config.load import default_config
from scheduler.explain.differences import Differences
from scheduler.explain.evaluate import Evaluator
from scheduler.explain.explanation import SIMULATED, attributed, explain
from scheduler.explain.places import ALONE
from scheduler.explain.pod_view import find_pod, pod_view
from scheduler.explain.text.placement import comparisons
from scheduler.framework.explain.survey import Survey
from scheduler.plugins.taint_toleration.reservations import reservation_facts
from scheduler.simulate.admission import AdmissionError
from scheduler.simulate.inputs.manifests import ManifestError
from scheduler.simulate.local_reservations import apply_reservations
from scheduler.simulate.simulation import Simulation

if TYPE_CHECKING:
    from collections.abc import Collection, Iterable, Sequence

    from scheduler.api.meta import Model
    from scheduler.cache.pods import PodInfo
    from scheduler.config.types import KubeSchedulerConfiguration
    from scheduler.explain.explanation import PodExplanation
    from scheduler.explain.views import Decision, NodeComparison, PendingGroup

_SECONDS: Final = 20.0
"""The time after which no further group of pending pods is evaluated."""


class LocalCluster:
    """A cluster in memory, in which nothing is scheduled.

    A pod is evaluated with the profile that has its scheduler's name, or else with the first one. `schedulers` names
    the schedulers whose pods will be asked about. `config` defaults to kube-scheduler's; `source` is its file.
    Raises ManifestError or ConfigError.
    """

    def __init__(
        self,
        objects: Iterable[Model],
        schedulers: Collection[str],
        config: KubeSchedulerConfiguration | None = None,
        gates: FeatureGates | None = None,
        source: str = "",
    ) -> None:
        gates = gates or FeatureGates()
        config = config or default_config(feature_gates=gates)
        names = [profile.scheduler_name for profile in config.profiles]
        unknown = set(schedulers).difference(names)
        objects = list(objects)
        self._reserved = [item for item in objects if isinstance(item, Node) and find_reservation(item.spec.taints)]
        adopted = (_adopted(item, unknown, names[0]) for item in objects)
        try:
            simulation = Simulation(adopted, config, registry=all_plugins(), gates=gates, source=source)
        except AdmissionError as exc:
            raise ManifestError(str(exc)) from exc
        simulation.cluster.sync()
        self._source = source
        self._scheduler = simulation.scheduler
        self._evaluator = Evaluator(self._scheduler)
        self._plugins = [plugin for each in self._scheduler.profiles.values() for plugin in each.plugins.values()]
        for plugin in self._plugins:
            plugin.begin_simulation()

    def notes(self) -> list[str]:
        """Return what the plugins did not model."""
        notes = (f"{plugin.name}: {note}." for plugin in self._plugins for note in plugin.simulation_notes())
        return list(dict.fromkeys(notes))

    def pod(self, pod: Pod, *, asked: Sequence[str] = ()) -> PodExplanation:
        """Explain a pod. A bound pod is evaluated as if it were pending. Raises ManifestError if it has finished."""
        namespace, name = pod.metadata.namespace, pod.metadata.name
        info = find_pod(self._scheduler, namespace, name)
        if info is None:
            raise ManifestError(f"pod {namespace}/{name} is neither pending nor running")
        self._see_as(pod.spec.scheduler_name)
        evaluation = self._evaluator.explain(info)
        if info.group:
            # ALONE comes first, because the explanation recognizes a group's member by that prefix.
            hint = f"see the conditions of PodGroup {info.namespace}/{info.group}"
            note = "; ".join(filter(None, (ALONE, evaluation.decision.incomplete, hint)))
            evaluation = replace(evaluation, decision=replace(evaluation.decision, incomplete=note))
        # The pod's queue history comes from this simulation, not from the real cluster, so drop it.
        view = replace(pod_view(self._scheduler, None, namespace, name), history=(), added="", queue="")
        compared = self._compared(info, evaluation.decision, asked)
        explanation = explain(view, time=evaluation.time, evaluation=evaluation, compared=compared, source=SIMULATED)
        return attributed(explanation, pod, self._assumed_profile(info))

    def pending(self, groups: Iterable[PendingGroup]) -> list[PendingGroup]:
        """Return the groups with an evaluation of each example pod, as far as the time limit allows."""
        deadline = time.monotonic() + _SECONDS
        return [self._evaluated(group) if time.monotonic() < deadline else group for group in groups]

    def _see_as(self, scheduler_name: str) -> None:
        apply_reservations(self._scheduler.state, self._reserved, scheduler_name, self._scheduler.profiles)

    def _compared(self, pod: PodInfo, decision: Decision, asked: Sequence[str]) -> Sequence[NodeComparison]:
        """Compare the nodes in the state of the evaluation, in which a bound pod is pending."""
        state, profile = self._scheduler.state, self._evaluator.profile_for(pod)
        with state.what_if() as trial:
            if (placed := state.pods.get(pod.uid)) is not None:
                trial.remove(placed)
            return comparisons(decision, asked, Differences(state, profile, pod.on("")).compare)

    def _evaluated(self, group: PendingGroup) -> PendingGroup:
        entry = self._scheduler.queue.get(*group.example.split("/"))
        if entry is None:  # It was bound or deleted after it was listed.
            return group
        self._see_as(group.profile)
        plugins: Iterable[str] = ()
        facts: Sequence[str] = ()
        if entry.gated:
            plugins, message = (entry.gating_plugin,), entry.last_message
        elif (failure := self._evaluator.decide(entry.pod)[1]) is not None:
            plugins, message = failure.unschedulable_plugins | failure.pending_plugins, failure.message
            if self._reserved:
                profile = self._evaluator.profile_for(entry.pod)
                facts = reservation_facts(Survey(self._scheduler.state, profile, entry.pod))
        else:
            message = ""
        assumed = self._assumed_profile(entry.pod)
        return replace(
            group, plugins=tuple(sorted(plugins)), evaluated=message, assumed_profile=assumed, facts=tuple(facts)
        )

    def _assumed_profile(self, pod: PodInfo) -> str:
        if not self._source:
            return "kube-scheduler's default profile"
        return f"profile {self._evaluator.profile_for(pod).name} of {self._source}"


def _adopted(item: Any, schedulers: Collection[str], profile: str) -> Any:
    """Return the object, with `profile` as its scheduler if it is a pending pod of one of `schedulers`."""
    if isinstance(item, Pod) and not item.spec.node_name and item.spec.scheduler_name in schedulers:
        return replace(item, spec=replace(item.spec, scheduler_name=profile))
    return item


def pod_among(objects: Iterable[Model], namespace: str, name: str) -> Pod:
    """Return the pod of that name. Raises ManifestError if there is none."""
    for item in objects:
        if isinstance(item, Pod) and (item.metadata.namespace, item.metadata.name) == (namespace, name):
            return item
    raise ManifestError(
        f"the cluster has no pending or running pod {namespace}/{name}: set its namespace with -n NAMESPACE"
    )


def evaluate_here(objects: Iterable[Model], namespace: str, name: str, *, asked: Sequence[str] = ()) -> PodExplanation:
    """Explain how the default profile would schedule a pod, regardless of its scheduler name.

    A bound pod is evaluated as if it were pending. Raises ManifestError if there is no such pod.
    """
    objects = list(objects)
    pod = pod_among(objects, namespace, name)
    return LocalCluster(objects, {pod.spec.scheduler_name}).pod(pod, asked=asked)
