"""Start and connect the parts of a chaos run."""

from __future__ import annotations

import socket
import weakref
from contextlib import asynccontextmanager
from dataclasses import dataclass
from typing import TYPE_CHECKING

import aiohttp

from e2e.chaos.arenas import API_VERSIONS, Arena
from e2e.chaos.checker import Checker
from e2e.chaos.deployment import Deployment
from e2e.chaos.extender import Extender
from e2e.chaos.full_pool import FullPool
from e2e.chaos.gangs import Gangs
from e2e.chaos.proxy import Proxy
from e2e.chaos.replicas import Replicas
from e2e.chaos.rival import Rival
from e2e.chaos.shares import VGPU, ShareArena
from e2e.chaos.store import Store
from e2e.chaos.tasks import Tasks, eventually
from e2e.chaos.tenant import Tenant, hanging_webhook
from e2e.chaos.workload import Workload

if TYPE_CHECKING:
    import random
    from collections.abc import AsyncIterator

    from e2e.chaos.history import History
    from e2e.controlplane import ControlPlane

_LONGEST_EVENT = 1 << 24
_TLS_SHUTDOWN = 40.0


@dataclass(frozen=True)
class World:
    """Everything that a fault can act on."""

    cluster: ControlPlane
    history: History
    proxy: Proxy
    replicas: Replicas
    workload: Workload
    gangs: Gangs
    arenas: list[Arena]
    extender: Extender
    store: Store
    rival: Rival
    tenant: Tenant
    pool: FullPool
    checker: Checker


@asynccontextmanager
async def running(
    cluster: ControlPlane, history: History, rng: random.Random, sabotage: tuple[str, ...], *, short_lease: bool
) -> AsyncIterator[World]:
    """Run two replicas behind the proxy and append what happens to the history."""
    extender, store = Extender(), Store(history)
    async with (
        _session() as session,
        extender.serve() as extender_config,
        hanging_webhook() as webhook,
        Tasks() as tasks,
    ):
        proxy = Proxy(cluster, session, history, tasks)
        deployment = Deployment(cluster, extender_config, tuple({*sabotage} - {"groups"}), short_lease=short_lease)
        replicas = Replicas(deployment, proxy, history)
        workload = Workload(cluster.api, store, rng)
        tasks.start(store.follow(cluster, session))
        await workload.set_up()
        gangs = Gangs(cluster.api, workload, store, history, rng)
        await gangs.set_up()
        grouped = "groups" not in sabotage
        arenas = [Arena(kind, cluster.api, workload, store, history, grouped=grouped) for kind in API_VERSIONS]
        arenas.append(shares := ShareArena(VGPU, cluster.api, workload, store, history, grouped=True))
        tasks.start(shares.release_locks())
        for arena in arenas:
            await arena.set_up()
        tenant = Tenant(cluster, workload, store, history, webhook)
        await tenant.set_up()
        pool = FullPool(cluster, workload, store, rng)
        await pool.set_up()
        tasks.start(pool.end_victims())
        for _ in range(2):
            tasks.start(replicas.supervise())
        rival = Rival(cluster.api, workload)
        parts = (proxy, replicas, workload, gangs, arenas, extender, store, rival, tenant, pool)
        yield World(cluster, history, *parts, Checker(history))


@asynccontextmanager
async def _session() -> AsyncIterator[aiohttp.ClientSession]:
    """Yield an HTTP session, then wait for its sockets: aiohttp does not await a cancelled watch's TLS shutdown."""
    sockets: weakref.WeakSet[socket.socket] = weakref.WeakSet()

    def new_socket(address: aiohttp.AddrInfoType) -> socket.socket:
        sockets.add(created := socket.socket(*address[:3]))
        return created

    session = aiohttp.ClientSession(
        connector=aiohttp.TCPConnector(limit=0, socket_factory=new_socket),
        timeout=aiohttp.ClientTimeout(),
        read_bufsize=_LONGEST_EVENT,
        skip_auto_headers=["Accept-Encoding"],
    )
    async with session:
        yield session
    await eventually(lambda: all(one.fileno() < 0 for one in sockets), _TLS_SHUTDOWN)
