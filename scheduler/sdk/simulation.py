"""Runs a simulation from Python."""

from __future__ import annotations

import asyncio
import os
import time
import warnings
from functools import partial
from typing import TYPE_CHECKING, Any

from scheduler.assembly.configuration import all_plugins
from scheduler.assembly.errors import ManifestError
from scheduler.config.features import FeatureGates
from scheduler.config.load import load_config
from scheduler.config.types import API_VERSION, KIND
from scheduler.cycle.self_check import check
from scheduler.simulate.advice.reruns import Reruns
from scheduler.simulate.devices.allocated import with_devices
from scheduler.simulate.inputs.declared import extra_kinds
from scheduler.simulate.inputs.ignored_groups import ignored_groups
from scheduler.simulate.inputs.manifests import Manifests, add_document, read_manifests
from scheduler.simulate.pending_gangs import explain_gangs
from scheduler.simulate.simulation import Simulation
from scheduler.simulate.whatif.scale import make_missing_pods
from scheduler.simulate.world import ChangeError, World

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping

    from scheduler.api.kinds import Kind
    from scheduler.explain.views import GroupExplanation
    from scheduler.framework.handle import Factory
    from scheduler.simulate.decisions import PodDecision
    from scheduler.simulate.findings import Finding
    from scheduler.simulate.group_report import GroupReport
    from scheduler.simulate.outcomes import WorkloadOutcome

_Input = str | os.PathLike[str] | dict[str, Any]


class SimulationResult(dict[str, "PodDecision"]):
    """Decisions by "namespace/name". With a Volcano conf, `volcano` has the groups, queues and evictions."""

    volcano: GroupReport | None = None
    findings: tuple[Finding, ...] = ()
    """Findings such as unsimulated input, rejected pods and stuck rollouts."""
    workloads: tuple[WorkloadOutcome, ...] = ()
    """The desired and available pods of each workload."""
    pod_groups: tuple[GroupExplanation, ...] = ()
    """The explanations of the gangs that still wait."""


def simulate(
    manifests: _Input | Iterable[_Input],
    *,
    config: Mapping[str, Any] | None = None,
    plugins: Mapping[str, Factory] | None = None,
    seed: int = 0,
    self_check: bool = False,
    volcano_conf: str | os.PathLike[str] | None = None,
    volcano_scheduler_name: str = "volcano",
) -> SimulationResult:
    """Schedule all pending pods in memory, and return the last decision for each by "namespace/name".

    - `manifests`: Kubernetes objects as dicts, and paths of manifest files, directories or snapshots.
    - `config`: a KubeSchedulerConfiguration, which needs no `apiVersion` or `kind`. By default, the one among the
      manifests, or else the default profile with `plugins` enabled. A single profile takes every pending pod.
    - `plugins`: factories by plugin name, in addition to the installed ones.
    - `seed` breaks ties. `self_check` repeats each decision without caches and fails the attempt if it differs.
    - `volcano_conf`: the path of a Volcano scheduler.conf, for the pods and Jobs of `volcano_scheduler_name`.

    Raises ManifestError, AdmissionError or ConfigError for invalid input. In a coroutine, use `asyncio.to_thread`.
    """
    inputs = _read([manifests] if isinstance(manifests, str | os.PathLike | dict) else manifests)
    source = "config"
    if inputs.config is not None:
        if config is not None:
            raise ManifestError(f"{inputs.config[0]}: a {KIND}, but the config argument is also given")
        source, config = inputs.config
    if config is None:
        config = {"profiles": [{"plugins": {"multiPoint": {"enabled": [{"name": name} for name in plugins or ()]}}}]}
    registry, gates = {**all_plugins(), **(plugins or {})}, FeatureGates()
    document = {"apiVersion": API_VERSION, "kind": KIND, **config}
    loaded = load_config(document, source=source, known_plugins=registry, feature_gates=gates)
    kinds = extra_kinds([(loaded, source)], registry, gates)
    build: Callable[..., Simulation] = Simulation
    if volcano_conf is None:
        inputs.declare(kinds)
    elif self_check:
        raise ValueError("self_check cannot be used with volcano_conf: it checks only ordinary profiles")
    else:
        build = _with_volcano(inputs, kinds, os.fspath(volcano_conf), volcano_scheduler_name)
    if warning := ignored_groups(inputs, inputs.objects, None if volcano_conf is None else volcano_scheduler_name):
        warnings.warn(warning, stacklevel=2)
    given = partial(World, inputs.objects, inputs.workloads.values(), now=time.time())
    world = given()
    try:
        make_missing_pods(world)
    except ChangeError as exc:
        raise ManifestError(str(exc)) from exc

    def simulation_of(world: World, **options: Any) -> Simulation:
        shared = {"registry": registry, "gates": gates, "source": source, "seed": seed, "world": world}
        return build(world.objects(), loaded, takes_all=len(loaded.profiles) == 1, **shared, **options)

    async def run() -> SimulationResult:
        simulation = simulation_of(world, details=True, checked=check if self_check else None)
        simulation.reruns = Reruns(world, given, make_missing_pods, simulation_of)
        gangs = explain_gangs(simulation, await simulation.run(), world, partial(simulation_of, world))
        decisions = with_devices(simulation.cluster, gangs.decisions)
        result = SimulationResult({decision.pod: decision for decision in decisions})
        result.workloads = tuple(simulation.workloads())
        result.pod_groups = gangs.explanations
        result.volcano = simulation.volcano
        result.findings = tuple(dict.fromkeys([*inputs.findings, *simulation.all_findings]))
        return result

    return asyncio.run(run())


def _with_volcano(inputs: Manifests, kinds: list[Kind[Any]], path: str, name: str) -> Callable[..., Simulation]:
    """Read the conf and the Volcano objects, and return the constructor of their simulation."""
    from scheduler.config.volcano.load import load_conf
    from scheduler.simulate.volcano.inputs import check_objects, with_volcano_kinds
    from scheduler.simulate.volcano.simulation import VolcanoSimulation

    conf = load_conf(path)
    inputs.declare(with_volcano_kinds(kinds, [conf]))
    check_objects(inputs, name, [conf])
    for warning in (*conf.warnings, *inputs.notes):
        warnings.warn(warning, stacklevel=3)
    return partial(VolcanoSimulation, conf=conf, name=name, workloads=inputs.workloads.values())


def _read(items: Iterable[_Input]) -> Manifests:
    inputs = Manifests()
    for index, item in enumerate(items):
        if isinstance(item, str | os.PathLike):
            read_manifests([os.fspath(item)], over=inputs)
            inputs.begin("manifests")
        else:
            add_document(inputs, f"manifests[{index}]", item)
    inputs.check_anonymized()
    return inputs
