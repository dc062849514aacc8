"""Loads files or a live cluster into a Volcano profile in memory, for commands that explain it."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING

from scheduler.assembly.configuration import all_plugins
from scheduler.assembly.errors import ManifestError
from scheduler.config.features import FeatureGates
from scheduler.config.load import default_config
from scheduler.simulate.admission import AdmissionError
from scheduler.simulate.inputs.live import read_cluster, read_kinds
from scheduler.simulate.inputs.live_described import add_described
from scheduler.simulate.inputs.manifests import Manifests, read_manifests
from scheduler.simulate.volcano.inputs import check_objects, with_volcano_kinds
from scheduler.simulate.volcano.simulation import VolcanoSimulation
from scheduler.simulate.whatif.scale import make_missing_pods
from scheduler.simulate.world import ChangeError, World
from scheduler.volcano.model.task import job_key

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from scheduler.config.volcano.types import VolcanoConf


def load_simulation(
    conf: VolcanoConf,
    name: str,
    *,
    paths: Sequence[str] = (),
    cluster: tuple[str, str] | None = None,
    note: Callable[[str], object] = lambda _text: None,
) -> VolcanoSimulation:
    """Return a synced simulation that has run no session, but already has the pods of its Jobs. Raises ManifestError.

    `cluster` is a kubeconfig and a context. `note` receives remarks on the input, such as kinds that were skipped.
    """
    manifests, kinds = Manifests(), with_volcano_kinds(())
    if cluster is not None:
        live = asyncio.run(read_cluster(*cluster, finished_members=True, creation=bool(paths)))
        custom, notes = asyncio.run(read_kinds(*cluster, kinds))
        manifests.notes += [*live.notes, *notes]
        for item in (*live.objects, *custom):
            manifests.add("the cluster", item)
        for workload in live.workloads:
            manifests.add_workload(workload)
        manifests.namespace = live.namespace
    read_manifests(paths, over=manifests)
    if cluster is not None and paths:
        add_described(manifests, *cluster)
    manifests.declare(kinds)
    check_objects(manifests, name)
    world = World(manifests.objects, manifests.workloads.values())
    gates = FeatureGates()
    try:
        manifests.notes += make_missing_pods(world)
        simulation = VolcanoSimulation(
            world.objects(),
            default_config(feature_gates=gates),
            conf=conf,
            name=name,
            workloads=world.workloads,
            world=world,
            registry=all_plugins(),
            gates=gates,
            seed=0,
        )
    except (AdmissionError, ChangeError) as exc:
        raise ManifestError(str(exc)) from exc
    for remark in (*manifests.notes, *manifests.findings, *world.findings):
        note(str(remark))
    for workload in world.rollouts.values():
        note(f"{workload.kind} {workload.namespace}/{workload.name}: its rollout is not simulated; use berth simulate")
    simulation.cluster.sync()
    simulation.create_job_pods(before_enqueue=True)
    withheld = simulation.jobs.uncreated(simulation.cluster, before_enqueue=True)
    for text in dict.fromkeys(f"Pods of {job_key(pod)} are not created: {reason}." for pod, reason in withheld):
        note(text)
    return simulation
