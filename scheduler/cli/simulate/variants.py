"""Builds the variants to simulate: one, or two for a comparison."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Any

import msgspec

from scheduler.cli.errors import warn
from scheduler.cli.simulate.inputs import Given, apply_changes, base_world, input_world, read_config

if TYPE_CHECKING:
    import argparse
    from collections.abc import Callable, Mapping

    from scheduler.config.features import FeatureGates
    from scheduler.cycle.scheduler import DecisionHook
    from scheduler.framework.handle import Factory
    from scheduler.simulate.advice.reruns import Reruns
    from scheduler.simulate.inputs.manifests import Manifests
    from scheduler.simulate.simulation import Simulation
    from scheduler.simulate.world import World

AS_IT_IS = "as it is"
CHANGED = "changed"


class Setting(msgspec.Struct, frozen=True):
    """The flags, input, plugins and feature gates that all simulations of one command share."""

    namespace: Any
    manifests: Manifests
    registry: Mapping[str, Factory]
    gates: FeatureGates
    self_check_failures: list[str] = []

    def of_world(self, world: World, given: Given, **options: Any) -> Simulation:
        """Return a simulation of a world. `options` are those of `simulation`."""
        return self.simulation(world.objects(), given, world=world, **options)

    def simulation(
        self,
        objects: list[Any],
        given: Given,
        *,
        details: bool = False,
        scores: bool = False,
        observe: DecisionHook | None = None,
        world: World | None = None,
    ) -> Simulation:
        """Build a simulation. Raises ManifestError for pods that an API server would reject, and ConfigError."""
        from scheduler.simulate.admission import AdmissionError
        from scheduler.simulate.inputs.manifests import ManifestError
        from scheduler.simulate.simulation import Simulation
        from scheduler.simulate.tuning import tune_for_batch

        build: Callable[..., Simulation] = Simulation
        if given.volcano is not None:
            from scheduler.simulate.volcano.simulation import VolcanoSimulation

            name, workloads = self.namespace.volcano_scheduler_name, self.manifests.workloads.values()
            build = partial(VolcanoSimulation, conf=given.volcano, name=name, workloads=workloads)
        try:
            simulation = build(
                objects,
                given.config,
                registry=self.registry,
                gates=self.gates,
                source=given.source,
                takes_all=given.takes_all,
                details=details,
                scores=scores,
                observe=observe,
                world=world,
                seed=self.namespace.seed,
                checked=checker(wanted=self.namespace.self_check, failures=self.self_check_failures),
            )
        except AdmissionError as exc:
            raise ManifestError(f"{self.manifests.place_of(exc.pod) or 'cluster'}: {exc}") from exc
        tune_for_batch(simulation.scheduler)
        return simulation

    def reruns(self, world: World, given: Given) -> Reruns:
        """Return the means to simulate `world` again with a changed input."""
        from scheduler.simulate.advice.reruns import Reruns
        from scheduler.simulate.whatif.scale import make_missing_pods

        def prepare(edited: World) -> None:
            make_missing_pods(edited)
            apply_changes(self.namespace, self.manifests, edited)

        simulate = partial(msgspec.structs.replace(self, self_check_failures=[]).of_world, given=given)
        return Reruns(world, partial(input_world, self.manifests), prepare, simulate, self.namespace.max_reruns)

    def configs(self) -> list[Given]:
        """Return one configuration, or two to compare, and print warnings. Raises ConfigError and ManifestError."""
        namespace: argparse.Namespace = self.namespace
        paths = namespace.configs or [""]
        settings = [namespace.settings] * len(paths)
        if namespace.compare:
            paths, settings = paths * 2, [[], namespace.settings]
        configs = [
            read_config(path, self.manifests, each, self.registry, self.gates)
            for path, each in zip(paths, settings, strict=True)
        ]
        for warning in dict.fromkeys(warning for given in configs for warning in given.warnings):
            warn(warning)
        return configs

    def sides(self, changed: World, configs: list[Given]) -> tuple[tuple[str, str], tuple[_Side, _Side]]:
        """Return the names of the two sides, and a simulation factory for each."""
        first, second = configs
        if not self.namespace.compare:
            confs = self.namespace.volcano_confs
            names = (confs[0], confs[1]) if len(confs) == 2 else (first.source, second.source)
            return names, (_Side(self, changed, first), _Side(self, changed, second))
        before = base_world(self.manifests)[0]
        return (AS_IT_IS, CHANGED), (_Side(self, before, first), _Side(self, changed, second))


class _Side(msgspec.Struct, frozen=True):
    setting: Setting
    world: World
    given: Given

    def __call__(self, watch: DecisionHook | None) -> Simulation:
        return self.setting.of_world(self.world, self.given, scores=watch is not None, observe=watch)


def checker(*, wanted: bool, failures: list[str] | None = None) -> Callable[..., None] | None:
    """Return the self-check hook, if wanted. It appends to `failures`, since the scheduler catches its errors."""
    if not wanted:
        return None
    from scheduler.cycle.self_check import check

    if failures is None:
        return check

    def recorded(*arguments: Any) -> None:
        try:
            check(*arguments)
        except Exception as exc:
            failures.append(str(exc))
            raise

    return recorded
