"""Loads files or a live cluster into a simulation that does not run, for commands that explain its gangs and queues."""

from __future__ import annotations

import asyncio
from functools import partial
from typing import TYPE_CHECKING, Any, cast

from scheduler.assembly.configuration import all_plugins
from scheduler.assembly.errors import ManifestError
from scheduler.config.features import FeatureGates
from scheduler.config.load import default_config
from scheduler.simulate.admission import AdmissionError
from scheduler.simulate.inputs.collection import RESERVATIONS_IGNORED
from scheduler.simulate.inputs.live import read_cluster, read_kinds
from scheduler.simulate.inputs.live_described import add_described
from scheduler.simulate.inputs.manifests import Manifests, read_manifests
from scheduler.simulate.local_reservations import apply_reservations
from scheduler.simulate.simulation import Simulation
from scheduler.simulate.volcano.inputs import check_objects, with_volcano_kinds
from scheduler.simulate.volcano.simulation import VolcanoSimulation
from scheduler.simulate.whatif.scale import make_missing_pods
from scheduler.simulate.world import ChangeError, World
from scheduler.version import Release, emulated_for
from scheduler.volcano.model.task import job_key

if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Sequence

    from scheduler.api.kinds import Kind
    from scheduler.config.types import KubeSchedulerConfiguration
    from scheduler.config.volcano.types import VolcanoConf


class LocalInput:
    """The objects of files, or of the cluster of a kubeconfig and a context, or both. Methods raise ManifestError.

    `note` receives remarks on the input, such as kinds that were skipped. A cluster without files is explained as it
    is now, with the reservations of other schedulers. `release` is `emulated`, or else the one that suits the input.
    """

    def __init__(
        self,
        paths: Sequence[str],
        cluster: tuple[str, str] | None,
        note: Callable[[str], object],
        emulated: Release = (),
    ) -> None:
        self._cluster, self._note = cluster, note
        self.manifests = manifests = Manifests()
        if cluster is not None:
            live = asyncio.run(read_cluster(*cluster, finished_members=True, creation=bool(paths), emulated=emulated))
            manifests.set_cluster_version(live.version)
            manifests.notes += live.notes
            for item in live.objects:
                manifests.add("the cluster", item)
            for workload in live.workloads:
                manifests.add_workload(workload)
            manifests.namespace = live.namespace
        read_manifests(paths, over=manifests)
        if cluster is not None and paths:
            add_described(manifests, *cluster)
        self.release = emulated_for(manifests.release, emulated)
        self._reserved = [] if paths else manifests.reserved
        if self._reserved:
            manifests.notes.remove(RESERVATIONS_IGNORED)

    def world(self, kinds: Sequence[Kind[Any]], volcano_name: str, confs: Sequence[VolcanoConf] = ()) -> World:
        """Add the objects of the declared `kinds`, and return a world with the pods of all workloads. Call it once.

        `confs` are the Volcano confs for which the input is checked.
        """
        manifests = self.manifests
        custom, notes = asyncio.run(read_kinds(*self._cluster, kinds)) if self._cluster is not None else ([], [])
        manifests.notes += notes
        manifests.declare(kinds, custom)
        check_objects(manifests, volcano_name, confs)
        world = self.given()
        try:
            manifests.notes += make_missing_pods(world)
        except (AdmissionError, ChangeError) as exc:
            raise ManifestError(str(exc)) from exc
        for remark in (*manifests.notes, *manifests.findings, *world.findings):
            self._note(str(remark))
        for one in world.rollouts.values():
            self._note(f"{one.title}: its rollout is not simulated; use berth simulate")
        return world

    def given(self) -> World:
        """Return a new world of the input, before admission and controllers. Call `world` first."""
        return World(self.manifests.objects, self.manifests.workloads.values())

    def prepared(
        self,
        build: Callable[[World], Simulation],
        world: World,
        scheduler_name: str = "",
        profiles: Collection[str] = (),
    ) -> Simulation:
        """Return a simulation that has its objects, and that will not run.

        See `apply_reservations` for the names. Without a name, every reservation counts as another scheduler's.
        """
        try:
            simulation = build(world)
        except (AdmissionError, ChangeError) as exc:
            raise ManifestError(str(exc)) from exc
        simulation.prepare()
        apply_reservations(simulation.scheduler.state, self._reserved, scheduler_name, profiles)
        if isinstance(simulation, VolcanoSimulation):
            withheld = simulation.jobs.uncreated(simulation.cluster, before_enqueue=True)
            for text in dict.fromkeys(f"Pods of {job_key(pod)} are not created: {reason}." for pod, reason in withheld):
                self._note(text)
        return simulation


def simulation_of(
    config: KubeSchedulerConfiguration,
    gates: FeatureGates,
    conf: VolcanoConf | None,
    volcano_name: str,
    world: World,
    *,
    takes_all: bool = False,
) -> Simulation:
    """Return a simulation of a world, with a Volcano profile if there is a `conf`. Raises AdmissionError."""
    build: Callable[..., Simulation] = Simulation
    if conf is not None:
        build = partial(VolcanoSimulation, conf=conf, name=volcano_name, workloads=world.workloads)
    return build(world.objects(), config, world=world, registry=all_plugins(), gates=gates, takes_all=takes_all, seed=0)


def load_simulation(
    conf: VolcanoConf,
    name: str,
    *,
    paths: Sequence[str] = (),
    cluster: tuple[str, str] | None = None,
    note: Callable[[str], object] = lambda _text: None,
    emulated: Release = (),
) -> VolcanoSimulation:
    """Return a synced simulation that has run no session, but already has the pods of its Jobs. See `LocalInput`."""
    found = LocalInput(paths, cluster, note, emulated)
    gates = FeatureGates(release=found.release)
    world = found.world(with_volcano_kinds((), [conf]), name, [conf])
    build = partial(simulation_of, default_config(feature_gates=gates), gates, conf, name)
    return cast("VolcanoSimulation", found.prepared(build, world, name))
