"""Evaluates one pod locally, from the cluster objects that the user can read. Writes nothing."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.assembly.configuration import all_plugins
from scheduler.config.features import FeatureGates
from scheduler.config.load import default_config
from scheduler.explain.evaluate import Evaluator
from scheduler.explain.explanation import SIMULATED, explain
from scheduler.explain.places import ALONE
from scheduler.explain.pod_view import find_pod, pod_view
from scheduler.simulate.inputs.manifests import ManifestError
from scheduler.simulate.simulation import Simulation

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.api.meta import Model
    from scheduler.explain.explanation import PodExplanation


def evaluate_here(objects: Iterable[Model], namespace: str, name: str, *, asked: Sequence[str] = ()) -> PodExplanation:
    """Explain how the default profile would schedule a pod, regardless of its scheduler name.

    A bound pod is evaluated as if it were pending. Raises ManifestError if there is no such pod.
    """
    gates = FeatureGates()
    config = default_config(feature_gates=gates)
    simulation = Simulation(objects, config, registry=all_plugins(), gates=gates, takes_all=True)
    simulation.cluster.sync()
    scheduler = simulation.scheduler
    pod = find_pod(scheduler, namespace, name)
    if pod is None:
        raise ManifestError(
            f"the cluster has no pending or running pod {namespace}/{name}: set its namespace with -n NAMESPACE"
        )
    evaluation = Evaluator(scheduler).explain(pod)
    if pod.group:
        # ALONE comes first, because the explanation recognizes a group's member by that prefix.
        hint = f"see the conditions of PodGroup {pod.namespace}/{pod.group}"
        note = "; ".join(filter(None, (ALONE, evaluation.decision.incomplete, hint)))
        evaluation = replace(evaluation, decision=replace(evaluation.decision, incomplete=note))
    # The pod's queue history comes from this simulation, not from the real cluster, so drop it.
    view = replace(pod_view(scheduler, None, namespace, name), history=(), added="", queue="")
    return explain(view, time=evaluation.time, evaluation=evaluation, asked=asked, source=SIMULATED)
