"""Run rounds of overlapping faults under churn, with an audit after each round."""

from __future__ import annotations

import asyncio
import itertools
import random
import signal
import time
from collections import Counter
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from e2e import devices
from e2e.chaos import arenas
from e2e.chaos.faults import DISRUPTIONS, KINDS, NEIGHBORS, TRANSIENTS
from e2e.chaos.history import Fault, save
from e2e.chaos.store import APISERVER_ARGUMENTS
from e2e.chaos.tasks import FAULT, eventually
from e2e.chaos.world import World, running
from e2e.controlplane import ControlPlane, Options

if TYPE_CHECKING:
    from collections.abc import Iterator
    from pathlib import Path

    from e2e.chaos.faults import Kind
    from e2e.chaos.history import History

_ROUND = 60
_MEAN_GAP = 0.5
_DISRUPTIONS_PER_ROUND = (3, 4, 3, 0)
"""A restart erases leaks, so some rounds leave the leader running from one audit to the next."""
_START_TIMEOUT = 180.0
_IDLE_ROUNDS = 10


@dataclass(frozen=True, kw_only=True)
class Plan:
    """What to run. `recovery` is how many seconds the leader gets to pass an audit.

    `sabotage` names the safeguards to switch off for a negative control: "fence", "holds", "groups", "bind-check",
    "ledger", "reservations" or "precondition".
    """

    faults: int
    seed: int
    kinds: tuple[str, ...] = tuple(KINDS)
    sabotage: tuple[str, ...] = ()
    recovery: float = 120.0


def run(plan: Plan, directory: Path) -> History:
    """Carry out the plan, stopping after the first round with a violation. Logs and history go into the directory."""
    history: History = []
    options = Options(
        directory=directory,
        apiserver_arguments=APISERVER_ARGUMENTS,
        start_timeout=_START_TIMEOUT,
        kube_scheduler=True,
        feature_gates={"GenericWorkload": True},
        runtime_config={arenas.API_VERSIONS[arenas.IN_TREE]: "true"},
        disable_admission=(*Options().disable_admission, "PodGroupProtection"),
        **devices.CONTROL_PLANE,
    )
    with ControlPlane(options) as cluster:
        try:
            asyncio.run(_run(plan, cluster, history))
        finally:
            save(history, directory / "history.jsonl")
    return history


def count_faults(history: History) -> Counter[str]:
    """Count the faults that took effect, by kind."""
    return Counter(record.kind for record in history if isinstance(record, Fault))


def draw(kinds: dict[str, Kind], plan: Plan) -> Iterator[tuple[str, random.Random]]:
    """Yield the plan's faults among `kinds`, each with its own random source, from a repeatedly shuffled deck."""
    rng = random.Random(plan.seed)
    deck = [name for name, kind in kinds.items() if name in plan.kinds for _ in range(kind.weight)]
    while deck:
        rng.shuffle(deck)
        for name in deck:
            yield name, random.Random(rng.random())


async def _run(plan: Plan, cluster: ControlPlane, history: History) -> None:
    short_lease = not set(plan.kinds).issubset(NEIGHBORS)
    async with running(cluster, history, random.Random(plan.seed), plan.sabotage, short_lease=short_lease) as world:
        await eventually(lambda: world.replicas.ready() or world.checker.advance(), _START_TIMEOUT)
        if not world.replicas.ready():
            raise RuntimeError(f"the replicas did not become ready; their logs are in {cluster.directory}")
        rounds = _Rounds(world, plan)
        totals = [0]
        while totals[-1] < plan.faults:
            await rounds.play(plan.faults - totals[-1])
            if world.checker.advance() or not await _audit(world, plan.recovery):
                return
            totals.append(count_faults(history).total())
            print(f"{time.strftime('%X')} audit passed after {totals[-1]} of {plan.faults} faults", flush=True)
            if totals.count(totals[-1]) > _IDLE_ROUNDS:
                raise TimeoutError(f"no fault has taken effect in {_IDLE_ROUNDS} rounds")
        await world.workload.add_spare_node()
        await _audit(world, plan.recovery)


class _Rounds:
    """Injects the plan's faults, one round at a time."""

    def __init__(self, world: World, plan: Plan) -> None:
        self._world = world
        self._disruptions = draw(DISRUPTIONS, plan)
        self._transients = draw(TRANSIENTS, plan)
        self._rng = random.Random(plan.seed)
        self._counts = itertools.cycle(_DISRUPTIONS_PER_ROUND)

    async def play(self, remaining: int) -> None:
        """Run one round under churn. Transient faults continue for as long as the disruptions do."""
        stop = asyncio.Event()
        async with asyncio.TaskGroup() as background:
            background.create_task(self._world.workload.churn(stop))
            background.create_task(self._world.gangs.churn(stop))
            background.create_task(self._world.rival.churn(stop, self._rng))
            background.create_task(self._world.pool.churn(stop))
            for arena in self._world.arenas:
                background.create_task(arena.churn(stop, self._rng))
            async with asyncio.TaskGroup() as faults:
                disrupting = faults.create_task(self._disrupt(min(remaining, next(self._counts))))
                for number, (name, rng) in enumerate(self._transients, 1):
                    await asyncio.sleep(rng.expovariate(1 / _MEAN_GAP))
                    faults.create_task(self._inject(name, rng))
                    if number >= min(remaining, _ROUND) and disrupting.done():
                        break
            stop.set()

    async def _disrupt(self, count: int) -> None:
        for name, rng in itertools.islice(self._disruptions, count):
            if await eventually(self._world.replicas.ready, _START_TIMEOUT):
                await asyncio.sleep(rng.uniform(1, 3))
                await self._inject(name, rng)
                await asyncio.sleep(rng.uniform(2, 4))  # Old and new leader both get pods to compete for.

    async def _inject(self, name: str, rng: random.Random) -> None:
        start = time.monotonic()
        FAULT.set(name)
        if await KINDS[name].inject(self._world, rng):
            self._world.history.append(Fault(time.monotonic(), name, start))


async def _audit(world: World, recovery: float) -> bool:
    """Audit the placements while the tenant still misbehaves, then everything without it. Return whether all passed."""
    if world.tenant.misbehavior:
        if not await _poll(world, recovery):
            return False
        await world.tenant.stop()
    return await _poll(world, recovery)


async def _poll(world: World, recovery: float) -> bool:
    """Poll the leader until its audit passes or time is up. Record the last audit and return whether it passed."""
    deadline = time.monotonic() + recovery
    while True:
        await world.workload.remove_extreme_pods()
        for arena in world.arenas:
            await arena.finish_bound()
        await asyncio.sleep(1)
        audit = replace(await world.replicas.audit(), misbehavior=tuple(world.tenant.misbehavior))
        passed = not world.checker.preview(audit)
        if world.checker.advance():  # Waiting cannot undo this, and a premature audit would add false ones.
            return False
        if passed or audit.time > deadline:
            break
    world.history.append(audit)
    if not passed and (leader := world.replicas.leader):
        leader.send(signal.SIGUSR2)  # Dumps its cache and queue to its log.
        await asyncio.sleep(1)
    return passed
