"""The faults that can end a leader. Each returns whether it took effect."""

from __future__ import annotations

import asyncio
import signal
import time
from functools import partial
from typing import TYPE_CHECKING

from e2e.chaos.deployment import RENEW_DEADLINE
from e2e.chaos.proxy import Rule
from e2e.chaos.replicas import TERMINATION_GRACE
from e2e.chaos.tasks import FAULT, eventually, installed

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable
    from random import Random

    from e2e.chaos.connections import Request
    from e2e.chaos.replicas import Replica
    from e2e.chaos.world import World

_TAKEOVER = 60.0
_EXIT = 6.0


async def deny_lease(action: Callable[[World, Random, Request], Awaitable[None]], world: World, rng: Random) -> bool:
    """Apply an action to the leader's lease requests until the standby leads."""
    if (leader := world.replicas.leader) is None:
        return False
    rule = Rule(lambda one: one.is_lease and one.connection.process == leader.name, partial(action, world, rng))
    with installed(world.proxy.rules, rule):
        await asyncio.sleep(rng.uniform(0.3, 0.7) * RENEW_DEADLINE)
        await _busy_leader(world, rng)
        return await _takeover(world, leader) and rule.hits > 0


async def suspend(world: World, rng: Random) -> bool:
    """Freeze the leader until the standby leads."""
    if (leader := await _busy_leader(world, rng)) is None:
        return False
    start = time.monotonic()
    leader.send(signal.SIGSTOP)
    deposed = await _takeover(world, leader)
    await asyncio.sleep(rng.uniform(0, 1))
    world.proxy.disturb_lease(leader.name, FAULT.get(), start)
    leader.send(signal.SIGCONT)
    await eventually(lambda: not leader.process.running, _EXIT)
    return deposed


async def terminate(world: World, rng: Random) -> bool:
    """Shut the leader down."""
    return await _end(signal.SIGTERM, world, rng)


async def kill(world: World, rng: Random) -> bool:
    """Kill the leader."""
    return await _end(signal.SIGKILL, world, rng)


async def restart_apiserver(world: World, rng: Random) -> bool:
    """Kill the API server and start it again."""
    await _busy_leader(world, rng)
    async with world.replicas.outage:
        start, running = time.monotonic(), list(world.replicas.running)
        await asyncio.to_thread(world.cluster.restart_apiserver)
    for name in running:
        world.proxy.disturb_lease(name, FAULT.get(), start)
    return True


async def _end(number: signal.Signals, world: World, rng: Random) -> bool:
    if (leader := await _busy_leader(world, rng)) is None:
        return False
    leader.send(number)
    await eventually(lambda: not leader.process.running, TERMINATION_GRACE)
    return leader.terminated_by == number


async def _busy_leader(world: World, rng: Random) -> Replica | None:
    """Replace most pods, so that binds queue at the rate limiter, and return the leader."""
    world.gangs.finish_all()
    await asyncio.gather(*(arena.finish_bound() for arena in world.arenas))
    await world.workload.finish_pods(rng.randint(40, 80))
    await asyncio.sleep(rng.uniform(0.2, 0.8))
    return world.replicas.leader


async def _takeover(world: World, leader: Replica) -> bool:
    return await eventually(lambda: world.replicas.leader not in (leader, None), _TAKEOVER)
