"""Keep scheduler replicas running as a kubelet would, and record how each one ends."""

from __future__ import annotations

import asyncio
import http.client
import itertools
import math
import os
import re
import signal
import time
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from e2e import berth
from e2e.chaos.deployment import RENEW_DEADLINE
from e2e.chaos.history import Audit, Exit, Unhandled
from e2e.chaos.logpipe import LogPipe
from e2e.controlplane.process import Process, free_port

if TYPE_CHECKING:
    from e2e.chaos.deployment import Deployment
    from e2e.chaos.history import History
    from e2e.chaos.proxy import Proxy

TERMINATION_GRACE = 30.0
_UNHANDLED = re.compile(r"^(?:F\d{4} |.*exception was never retrieved|.*Exception in callback).*", re.MULTILINE)
_CACHE_SIZE = re.compile(r'^scheduler_cache_size\{type="(\w+)"\} (\d+)', re.MULTILINE)
_PENDING = re.compile(r"^scheduler_pending_pods\{.*\} (\d+)", re.MULTILINE)
_POLL = 0.2
_STALL = 1.0
"""Seconds by which a timer of the harness must be late to show that the machine is overloaded."""
_STARVED = 0.7 * _POLL
"""Seconds of one poll that a replica must spend waiting for a CPU to show the same."""


@dataclass
class Replica:
    """One scheduler process. `started` is set once it has passed its readiness probe."""

    name: str
    process: Process
    port: int
    pipe: LogPipe
    started: bool = False
    terminated_by: int = 0
    kill_at: float = math.inf

    def send(self, number: signal.Signals) -> None:
        """Send a signal if the process still runs. After SIGTERM it has the chart's grace period to exit."""
        if self.process.running:
            os.kill(self.process.pid, number)
            if number in (signal.SIGTERM, signal.SIGKILL):
                self.terminated_by = number
                self.kill_at = time.monotonic() + TERMINATION_GRACE

    def cpu_wait(self) -> float:
        """Return the seconds that the main thread has waited for a CPU, or 0 if the kernel does not report them."""
        try:
            return int(Path(f"/proc/{self.process.pid}/schedstat").read_text().split()[1]) / 1e9
        except OSError:
            return 0.0


class Replicas:
    """The running replicas, by name. Every start gets a new name. No replica starts while `outage` is held."""

    def __init__(self, deployment: Deployment, proxy: Proxy, history: History) -> None:
        self.running: dict[str, Replica] = {}
        self.outage = asyncio.Lock()
        self._deployment = deployment
        self._proxy = proxy
        self._history = history
        self._numbers = itertools.count(1)

    @property
    def leader(self) -> Replica | None:
        """The running replica that last updated the lease."""
        return self.running.get(self._proxy.lease.holder)

    def ready(self) -> bool:
        """Return whether there are a leader and a standby."""
        healthy = [replica for replica in self.running.values() if replica.started and not replica.terminated_by]
        return len(healthy) == 2 and self.leader is not None

    async def supervise(self) -> None:
        """Run one replica and replace it whenever it exits, until cancelled."""
        while True:
            async with self.outage:
                name, port = f"berth-{next(self._numbers)}", free_port()
            pipe = LogPipe(self._deployment.directory / f"{name}.log")
            with closing(await self._proxy.listen(name)) as server:
                process = self._deployment.start(name, server.sockets[0].getsockname()[1], port, pipe.path)
                self.running[name] = Replica(name, process, port, pipe)
                try:
                    await self._monitor(self.running[name])
                finally:
                    del self.running[name]
                    process.kill()
                    pipe.close()
                    for line in _UNHANDLED.findall(pipe.log.read_text(errors="replace")):
                        self._history.append(Unhandled(time.monotonic(), name, line))
                    # asyncio leaks a connection that it has accepted but not yet set up when the server closes.
                    for _ in range(10):
                        await asyncio.sleep(0.01)

    async def audit(self) -> Audit:
        """Read the leader's cache and queue sizes from its metrics."""
        leader = self.leader
        if leader is None or not (metrics := await self._get(leader, "/metrics")):
            return Audit(time.monotonic(), "", {})
        gauges = {name: int(value) for name, value in _CACHE_SIZE.findall(metrics)}
        return Audit(time.monotonic(), leader.name, {**gauges, "pending": sum(map(int, _PENDING.findall(metrics)))})

    async def _monitor(self, replica: Replica) -> None:
        last_renewal = 0.0
        while replica.process.running and time.monotonic() < replica.kill_at:
            replica.started = replica.started or bool(await self._get(replica, "/readyz"))
            before, waited = time.monotonic(), replica.cpu_wait()
            await asyncio.sleep(_POLL)
            if time.monotonic() - before > _POLL + _STALL or replica.cpu_wait() - waited > _STARVED:
                self._proxy.disturb_lease(replica.name)
            if replica is self.leader:
                last_renewal = self._proxy.lease.time
        disturbed = self._proxy.lease_disturbed[replica.name] > last_renewal - RENEW_DEADLINE
        code = replica.process.kill()
        self._history.append(Exit(time.monotonic(), replica.name, code, replica.terminated_by, disturbed))

    async def _get(self, replica: Replica, path: str) -> str:
        """Return the body of an endpoint, or an empty string if the request fails."""
        admin = [self._deployment.directory / name for name in ("admin.crt", "admin.key")]
        try:
            status, body = await asyncio.to_thread(berth.get, replica.port, path, certificate=admin)
        except (OSError, http.client.HTTPException):
            return ""
        return body if status == http.client.OK else ""
