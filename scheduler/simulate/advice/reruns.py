"""Runs a simulation again with edits, within a limit on the total work."""

from __future__ import annotations

import asyncio
import gc
from bisect import bisect_left
from concurrent.futures import ThreadPoolExecutor
from functools import cached_property
from typing import TYPE_CHECKING, Final, NamedTuple, Protocol

from scheduler.assembly.errors import ManifestError
from scheduler.client.kinds import PODS
from scheduler.simulate.admission import AdmissionError
from scheduler.simulate.controllers.removal import Owners
from scheduler.simulate.decisions import DELETED, SCHEDULED
from scheduler.simulate.findings import FindingKind
from scheduler.simulate.world import ChangeError, key_of

if TYPE_CHECKING:
    from collections.abc import Callable, Hashable, Mapping, Sequence

    from scheduler.client.memory import MemoryCluster
    from scheduler.simulate.decisions import PodDecision
    from scheduler.simulate.findings import Finding
    from scheduler.simulate.world import World

_WORK_BUDGET: Final = 120_000
"""The default limit on reruns times their size, in objects. It stands for a few seconds of CPU."""
_FIXED_WORK: Final = 100
_WORK_PER_PENDING_POD: Final = 20


class Runnable(Protocol):
    """A simulation that has not run yet."""

    all_findings: list[Finding]

    @property
    def cluster(self) -> MemoryCluster:
        """Its objects."""

    async def run(self) -> Sequence[PodDecision]:
        """Run it to the end."""


class Edits:
    """Changes to a simulation: `of_input` before admission and controllers, and `later` after the what-if changes."""

    def __init__(self) -> None:
        self.of_input: list[Callable[[World], object]] = []
        self.later: list[Callable[[World], object]] = []


class Outcome(NamedTuple):
    """The end of a rerun. Pods are named "namespace/name", and workloads by their titles.

    `nodes` has each pod that was pending or new, with its node or None. `short` are the workloads that lack a pod, and
    `stuck` those whose rollout stops.
    """

    nodes: Mapping[str, str | None]
    victims: frozenset[str]
    short: frozenset[str]
    stuck: frozenset[str]

    def places(self, pod: str, workload: str = "") -> bool:
        """Return whether a pod runs and its rollout completes, or its workload has replaced it and lacks no pod."""
        if pod in self.nodes:
            return bool(self.nodes[pod]) and workload not in self.stuck
        return bool(workload) and workload not in self.short


class LimitError(Exception):
    """No more reruns are allowed."""


class Reruns:
    """Repeats the simulation of `world`.

    `given` returns a new world of the input as it was read. `prepare` turns such a world into one like `world`, and
    `simulate` makes its simulation. `limit` is the most reruns; by default it shrinks as the world grows.
    """

    def __init__(
        self,
        world: World,
        given: Callable[[], World],
        prepare: Callable[[World], object],
        simulate: Callable[[World], Runnable],
        limit: int | None = None,
    ) -> None:
        self.world = world
        self._given, self._prepare, self._simulate = given, prepare, simulate
        self._limit = limit
        self._outcomes: dict[Hashable, Outcome | None] = {}

    @cached_property
    def given(self) -> World:
        """The input, before admission, controllers and what-if changes. Do not modify it."""
        return self._given()

    @cached_property
    def limit(self) -> int:
        """The most reruns."""
        if self._limit is not None:
            return self._limit
        return _WORK_BUDGET // (_FIXED_WORK + len(self.world.objects()) + _WORK_PER_PENDING_POD * self.demand)

    @cached_property
    def demand(self) -> int:
        """The number of pods that are pending at the start, or that rollouts create."""
        pending = sum(not pod.spec.node_name for pod in self.world.pods.values())
        return pending + sum(workload.replicas for workload in self.world.rollouts.values())

    def outcome(self, key: Hashable, edits: Edits) -> Outcome | None:
        """Return the outcome with the edits that `key` identifies, or None if they are invalid. Raises LimitError."""
        if key not in self._outcomes:
            if len(self._outcomes) >= self.limit:
                raise LimitError
            try:
                self._outcomes[key] = self._run(edits)
            except (AdmissionError, ChangeError, ManifestError):
                self._outcomes[key] = None
            gc.collect(1)  # A simulation is full of cycles, and the command otherwise collects rarely.
        return self._outcomes[key]

    def _run(self, edits: Edits) -> Outcome:
        world = self._given()
        for step in (*edits.of_input, self._prepare, *edits.later):
            step(world)
        simulation = self._simulate(world)
        # The caller's thread is inside the event loop of the first simulation, and loops cannot be nested.
        with ThreadPoolExecutor(1) as thread:
            decisions = thread.submit(asyncio.run, simulation.run()).result()
        nodes = {one.pod: one.node if one.status == SCHEDULED else None for one in decisions if one.status != DELETED}
        waiting = (pod for pod in simulation.cluster.list(PODS) if nodes.get("/".join(key_of(pod)), "bound") is None)
        failures = [finding for finding in simulation.all_findings if finding.is_failure]
        return Outcome(
            nodes,
            victims=frozenset(victim for one in decisions for victim in one.victims),
            short=frozenset((*map(Owners(world).title_of, waiting), *(finding.subject for finding in failures))),
            stuck=frozenset(finding.subject for finding in failures if finding.kind is FindingKind.STUCK_ROLLOUT),
        )


def smallest(largest: int, is_enough: Callable[[int], bool]) -> int | None:
    """Return the smallest size from 1 to `largest` that is enough, or None. Sizes above that one must be enough too."""
    if is_enough(1):
        return 1
    if largest <= 1 or not is_enough(largest):
        return None
    return bisect_left(range(largest), True, lo=2, key=is_enough)
