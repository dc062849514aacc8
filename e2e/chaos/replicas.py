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
from e2e.chaos.history import Audit, Exit, Hindrance, LeaseLost, TaskFailed, Unhandled
from e2e.chaos.lease_losses import HARNESS_BUSY, HARNESS_STARVED, REPLICA_BUSY, REPLICA_STARVED
from e2e.chaos.logpipe import LogPipe
from e2e.controlplane.process import Process, free_port

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from e2e.chaos.deployment import Deployment
    from e2e.chaos.history import History, Record
    from e2e.chaos.proxy import Proxy

TERMINATION_GRACE = 30.0
_UNHANDLED = re.compile(r"^F\d{4} |exception was never retrieved|Exception in callback")
_TASK_FAILED = re.compile(r"A background .+ failed|background task .* (?:failed|ended unexpectedly)")
_CACHE_SIZE = re.compile(r'^scheduler_cache_size\{type="(\w+)"\} (\d+)', re.MULTILINE)
_PENDING = re.compile(r"^scheduler_pending_pods\{.*\} (\d+)", re.MULTILINE)
_POLL = 0.2
_STALL = 0.5
"""Seconds by which a timer of the harness must be late to show that the proxy stood still."""
_MOSTLY = 0.7 * _POLL
"""Seconds of one poll that a replica must spend on a CPU, or waiting for one, to count as busy or starved."""


def read_log(process: str, lines: Iterable[str]) -> Iterator[Record]:
    """Yield a record for each line of a replica's log that the history needs."""
    for line in lines:
        if _TASK_FAILED.search(line):
            yield TaskFailed(time.monotonic(), process, line)
        elif _UNHANDLED.search(line):
            yield Unhandled(time.monotonic(), process, line)
        elif line.endswith("] leaderelection lost"):
            yield LeaseLost(time.monotonic(), process)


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

    def cpu_times(self) -> tuple[float, float]:
        """Return the seconds that the main thread has run and has waited for a CPU, or zeros if they are unknown."""
        try:
            ran, waited, _ = Path(f"/proc/{self.process.pid}/schedstat").read_text().split()
        except OSError:
            return 0.0, 0.0
        return int(ran) / 1e9, int(waited) / 1e9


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
                    self._history.extend(read_log(name, pipe.take_lines()))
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
            await self._watch_load(replica)
            self._history.extend(read_log(replica.name, replica.pipe.take_lines()))
            if replica is self.leader:
                last_renewal = self._proxy.lease.time
        disturbed = self._proxy.lease_disturbed[replica.name] > last_renewal - RENEW_DEADLINE
        code = replica.process.kill()
        self._history.append(Exit(time.monotonic(), replica.name, code, replica.terminated_by, disturbed))

    async def _watch_load(self, replica: Replica) -> None:
        """Sleep for one poll, and record it if the harness or the replica was busy or had to wait for a CPU."""
        start, worked, before = time.monotonic(), time.thread_time(), replica.cpu_times()
        await asyncio.sleep(_POLL)
        seconds, worked = time.monotonic() - start, time.thread_time() - worked
        ran, waited = (new - old for old, new in zip(before, replica.cpu_times(), strict=True))
        if seconds > _POLL + _STALL:
            self._proxy.disturb_lease(replica.name, HARNESS_BUSY if worked > seconds / 2 else HARNESS_STARVED, start)
        elif waited > _MOSTLY:
            self._proxy.disturb_lease(replica.name, REPLICA_STARVED, start)
        elif ran + waited > _MOSTLY and replica is self.leader:  # This is no excuse.
            self._history.append(Hindrance(start, replica.name, REPLICA_BUSY, seconds))

    async def _get(self, replica: Replica, path: str) -> str:
        """Return the body of an endpoint, or an empty string if the request fails."""
        admin = [self._deployment.directory / name for name in ("admin.crt", "admin.key")]
        try:
            status, body = await asyncio.to_thread(berth.get, replica.port, path, certificate=admin)
        except (OSError, http.client.HTTPException):
            return ""
        return body if status == http.client.OK else ""
