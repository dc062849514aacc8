"""Replays of small workloads."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, Any

from scheduler.config.load import load_config
from scheduler.simulate.inputs.collection import Manifests
from scheduler.simulate.replay.csv_file import CsvFile
from scheduler.simulate.replay.player import Player
from scheduler.simulate.replay.trace import Trace
from scheduler.simulate.simulation import Simulation
from scheduler.simulate.world import World
from tests.builders import node
from tests.simulate.simulating import BARE, GATES, REGISTRY

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from scheduler.api.objects import Pod


class Replay(Player):
    """A finished replay of a CSV text on nodes with these numbers of cores. `starts` has each pod's last start."""

    def __init__(
        self, text: str, cores: Sequence[int], on_start: Callable[[Replay], None] = lambda _: None, **options: Any
    ) -> None:
        config = load_config(BARE, source="test", feature_gates=GATES)
        super().__init__(Trace(CsvFile("t.csv", text, Manifests()).arrivals()), config, **options)
        self.starts: dict[str, float] = {}
        self.attempts, self._on_start = 0, on_start
        nodes = (node(f"n{at}").capacity(cpu=str(each), memory="64Gi").build() for at, each in enumerate(cores))
        world = World(nodes)
        simulation = Simulation(
            world.objects(), config, registry=REGISTRY, gates=GATES, seed=0, world=world, observe=self._attempted
        )
        simulation.timeline = self
        self.outcome = self.result("test", asyncio.run(simulation.run()))

    def started(self, pod: Pod) -> None:
        super().started(pod)
        self.starts[pod.metadata.name] = self.pods.departures.now
        self._on_start(self)

    def _attempted(self, *_: object) -> None:
        self.attempts += 1
