"""Leader election with a Lease, compatible with client-go's tools/leaderelection.

Only the local clock is trusted: another candidate's lease expires when no change has been observed for its duration.
"""

from __future__ import annotations

import asyncio
import logging
import random
import socket
import sys
import time
import uuid
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any
from urllib.parse import quote

import msgspec

from scheduler.client.errors import ApiError, TransportError
from scheduler.client.events import micro_time

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Mapping

    from scheduler.client.transport.session import Session

__all__ = ["LeaderElector", "LeaseSettings", "identity"]

log = logging.getLogger(__name__)

_JITTER = 1.2
_DENIED = (401, 403)


def identity() -> str:
    """Return a new candidate identity: the host name and a random suffix, as in kube-scheduler."""
    return f"{socket.gethostname()}_{uuid.uuid4()}"


@dataclass(frozen=True, slots=True)
class LeaseSettings:
    """The ``leaderElection`` section of the configuration; times in seconds.

    Raises ValueError for times that could leave two leaders at once.
    """

    namespace: str = "kube-system"
    name: str = "kube-scheduler"
    lease_duration: float = 15.0
    renew_deadline: float = 10.0
    retry_period: float = 2.0

    def __post_init__(self) -> None:
        """Check the times against one another, as client-go does."""
        if self.lease_duration <= self.renew_deadline:
            raise ValueError("leaseDuration must be greater than renewDeadline")
        if self.renew_deadline <= _JITTER * self.retry_period:
            raise ValueError(f"renewDeadline must be greater than retryPeriod*{_JITTER}")
        if self.lease_duration < 1 or self.retry_period <= 0:
            raise ValueError("leaseDuration must be at least one second and retryPeriod positive")


class _Spec(msgspec.Struct, rename="camel", omit_defaults=True):
    holder_identity: str | None = None
    lease_duration_seconds: int | None = None
    acquire_time: str | None = None
    renew_time: str | None = None
    lease_transitions: int | None = None
    preferred_holder: str | None = None
    strategy: str | None = None


class _Lease(msgspec.Struct, rename="camel"):
    metadata: dict[str, Any]
    spec: _Spec | None = None
    api_version: str = "coordination.k8s.io/v1"
    kind: str = "Lease"


_leases = msgspec.json.Decoder(_Lease)


def _uptime() -> float:
    """Return monotonic seconds. On Linux they include the time for which the host was suspended."""
    return time.clock_gettime(time.CLOCK_BOOTTIME) if sys.platform == "linux" else time.monotonic()


def _denial(error: Exception) -> str:
    """Describe a 401 or 403 response. Return "" for any other error."""
    if isinstance(error, ApiError) and error.status in _DENIED:
        return f"access was denied, which is expected during an uninstall ({error})"
    return ""


class _Stopwatch:
    """Measures the time since its creation, by the event loop's clock or the system's, whichever has advanced more.

    Timers use the loop's clock. Only the system's is read on every call and advances while the host is suspended.
    """

    def __init__(self) -> None:
        self._loop = asyncio.get_running_loop()
        self._loop_start = self._loop.time()
        self._start = _uptime()

    def elapsed(self) -> float:
        return max(self._loop.time() - self._loop_start, _uptime() - self._start)


class LeaderElector:
    """A candidate for one Lease. Call ``run`` once, and check ``is_leader`` before doing work.

    ``annotations`` returns the holder's annotations for the Lease. Other annotations on it are preserved.
    """

    def __init__(
        self,
        session: Session,
        settings: LeaseSettings,
        *,
        me: str | None = None,
        on_new_leader: Callable[[str], None] | None = None,
        annotations: Callable[[], Mapping[str, str]] = dict,
        now: Callable[[], float] = time.time,
        rng: random.Random | None = None,
    ) -> None:
        self._session = session
        self._settings = settings
        self._identity = me or identity()
        self._on_new_leader = on_new_leader
        self._annotations = annotations
        self._now = now
        self._rng = rng or random.Random()
        self._lease: _Lease | None = None
        self._seen: _Spec | None = None
        self._seen_at = 0.0
        self._since_renewal: _Stopwatch | None = None
        self._duration = int(settings.lease_duration)  # the Lease stores whole seconds
        self._term = min(settings.renew_deadline, self._duration)
        self._reported = ""
        self._denial = ""
        collection = f"/apis/coordination.k8s.io/v1/namespaces/{quote(settings.namespace, safe='')}/leases"
        self._collection = collection
        self._path = f"{collection}/{quote(settings.name, safe='')}"

    @property
    def identity(self) -> str:
        """This candidate's identity."""
        return self._identity

    @property
    def leader(self) -> str:
        """The last holder seen; empty if none."""
        return (self._seen.holder_identity or "") if self._seen else ""

    @property
    def is_leader(self) -> bool:
        """Whether this candidate leads. False once its last renewal is too old by the local monotonic clock."""
        return self._term_left() > 0

    @property
    def write_window(self) -> float:
        """Seconds until another candidate may take the lease; 0 unless this candidate leads."""
        left = self._term_left()
        return left + self._duration - self._term if left > 0 else 0.0

    @property
    def denial(self) -> str:
        """A description of the 401 or 403 response to the latest attempt, or "" if it had none."""
        return self._denial

    async def run(self, on_started: Callable[[], Awaitable[None]], on_lost: Callable[[], None]) -> None:
        """Wait for the lease, call ``on_started``, renew until the lease is lost, call ``on_lost``.

        Cancelling it ends the leadership without ``on_lost``: call ``release`` then, once all work has
        stopped.
        """
        await self._acquire()
        await on_started()
        await self._renew()
        self._since_renewal = None
        on_lost()

    async def release(self) -> bool:
        """Release the lease so that other candidates need not wait. Return False on failure.

        Call it only after all work has stopped.
        """
        self._since_renewal = None
        if self.leader != self._identity:
            return True
        try:
            async with asyncio.timeout(self._settings.renew_deadline):
                while True:
                    try:
                        await self._release_once()
                        return True
                    except ApiError as exc:
                        if not exc.is_conflict:
                            raise
        except (ApiError, TransportError, TimeoutError, msgspec.MsgspecError) as exc:
            reason = _denial(exc) or str(exc) or type(exc).__name__
            log.error("failed to release lease %s, so it expires within %d s: %s", self._name(), self._duration, reason)
            return False

    async def _acquire(self) -> None:
        log.info("attempting to acquire leader lease %s", self._name())
        period = self._settings.retry_period
        while True:
            started = _Stopwatch()
            if await self._attempt(self._term) and started.elapsed() < self._term:
                self._since_renewal = started
                break
            await asyncio.sleep(period * (1.0 + _JITTER * self._rng.random()))
        log.info("successfully acquired lease %s", self._name())

    async def _renew(self) -> None:
        """Renew every retry period, until the term expires or another candidate leads.

        An expired term is never resumed: writes were dropped, and another replica may have led meanwhile.
        """
        clock = asyncio.get_running_loop().time
        period = self._settings.retry_period
        due = clock() + period
        while self.leader == self._identity:
            await asyncio.sleep(min(due - clock(), self._term_left()))
            if not self.is_leader:
                break
            # The term starts before the request, so it is earlier than any other candidate can observe the renewal.
            started, attempted_at = _Stopwatch(), clock()
            if await self._attempt(self._term_left()) and self.is_leader:
                self._since_renewal, due = started, attempted_at + period
            else:
                due = attempted_at + period / 4  # retry sooner, to use the rest of the term
        log.warning("failed to renew lease %s", self._name())

    def _term_left(self) -> float:
        since = self._since_renewal  # read once: other threads call this too
        return 0.0 if since is None else self._term - since.elapsed()

    async def _request(self, method: str, path: str, body: bytes | None = None) -> bytes:
        """Send a request within half the renew deadline, as client-go does, so that there is time for another."""
        limit = self._settings.renew_deadline / 2
        async with asyncio.timeout(limit):
            # The connection's own timer has to fire first, because it closes a connection that hangs.
            return await self._session.request(method, path, body=body, within=0.9 * limit)

    async def _attempt(self, limit: float) -> bool:
        """Try once to acquire or renew the lease within ``limit`` seconds. Return whether that succeeded."""
        try:
            async with asyncio.timeout(limit):
                held = await self._acquire_or_renew()
            self._denial = ""
        except (ApiError, TransportError, TimeoutError, msgspec.MsgspecError) as exc:
            log.warning("lease %s: %s", self._name(), str(exc) or type(exc).__name__)
            held, self._denial = False, _denial(exc)
        self._report()
        return held

    async def _acquire_or_renew(self) -> bool:
        if self.leader == self._identity and self._valid() and self._lease is not None:
            try:
                await self._update(self._record(self._seen))
                return True
            except ApiError as exc:
                log.info("lease %s: the optimistic update failed, reading it: %s", self._name(), exc)
        try:
            body = await self._request("GET", self._path)
        except ApiError as exc:
            if not exc.is_not_found:
                raise
            if self._held_by_another():  # its holder does not know yet that it was deleted
                return False
            await self._create()
            return True
        lease = _leases.decode(body)
        self._lease = lease
        spec = lease.spec or _Spec()
        if spec != self._seen:
            self._observe(spec)
        if self._held_by_another():
            return False
        await self._update(self._record(spec))
        return True

    def _record(self, old: _Spec | None) -> _Spec:
        """Return the spec that acquires or renews the lease now."""
        now = micro_time(self._now())
        spec = _Spec(
            holder_identity=self._identity,
            lease_duration_seconds=self._duration,
            acquire_time=now,
            renew_time=now,
            lease_transitions=0,
        )
        if old is not None:
            transitions = old.lease_transitions or 0
            if old.holder_identity == self._identity:
                spec.acquire_time, spec.lease_transitions = old.acquire_time or now, transitions
            else:
                spec.lease_transitions = transitions + 1
        return spec

    async def _create(self) -> None:
        spec = self._record(None)
        meta = {"name": self._settings.name, "namespace": self._settings.namespace}
        await self._write("POST", self._collection, _Lease(metadata=self._with_annotations(meta), spec=spec), spec)

    async def _update(self, spec: _Spec) -> None:
        """Update the lease at its last known resourceVersion. A concurrent update causes a conflict."""
        if self._lease is None:
            raise RuntimeError("the lease was never read")
        await self._write(
            "PUT", self._path, _Lease(metadata=self._with_annotations(self._lease.metadata), spec=spec), spec
        )

    def _with_annotations(self, meta: dict[str, Any]) -> dict[str, Any]:
        annotations = self._annotations()
        return {**meta, "annotations": {**(meta.get("annotations") or {}), **annotations}} if annotations else meta

    async def _write(self, method: str, path: str, lease: _Lease, spec: _Spec) -> None:
        body = msgspec.json.encode(lease)
        response = await self._request(method, path, body)
        self._lease = _leases.decode(response)
        self._observe(spec)

    async def _release_once(self) -> None:
        body = await self._request("GET", self._path)
        lease = self._lease = _leases.decode(body)
        old = lease.spec or _Spec()
        if old.holder_identity != self._identity:
            self._observe(old)
            return
        now = micro_time(self._now())
        await self._update(
            _Spec(
                holder_identity="",
                lease_duration_seconds=1,
                acquire_time=now,
                renew_time=now,
                lease_transitions=old.lease_transitions or 0,
            )
        )

    def _observe(self, spec: _Spec) -> None:
        self._seen = spec
        self._seen_at = asyncio.get_running_loop().time()

    def _valid(self) -> bool:
        """Return whether the lease is unexpired, counting from its last observed change."""
        if self._seen is None:
            return False
        return asyncio.get_running_loop().time() < self._seen_at + (self._seen.lease_duration_seconds or 0)

    def _held_by_another(self) -> bool:
        return self.leader not in ("", self._identity) and self._valid()

    def _report(self) -> None:
        if self.leader != self._reported:
            self._reported = self.leader
            if self._on_new_leader is not None:
                self._on_new_leader(self.leader)

    def _name(self) -> str:
        return f"{self._settings.namespace}/{self._settings.name}"
