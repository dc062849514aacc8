"""Finds the leading scheduler through a kubeconfig and opens a tunnel to it.

Only the user's RBAC permissions are used: the Lease names the leader's pod, the API server forwards its port, and each
request carries the user's token or client certificate.

The scheduler's self-signed certificate has no verifiable name. The leader therefore writes its fingerprint to the
Lease, and nothing is sent to a server with another certificate. Without a Lease (leader election is off), the API
server is trusted to forward to the right pod. A leader on this machine, outside the cluster, is reached on loopback
with the same fingerprint check.
"""

from __future__ import annotations

import asyncio
import random
import socket
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from typing import TYPE_CHECKING, Final, Protocol
from urllib.parse import quote

import msgspec

from scheduler.client.errors import ApiError, TransportError
from scheduler.client.portforward import ForwardError, forward
from scheduler.client.transport.http1 import GZIP
from scheduler.client.transport.session import Session
from scheduler.client.transport.tunnel import Carrier, StreamCarrier, Tunnel, UnexpectedPeerError, tls_without_names

if TYPE_CHECKING:
    from collections.abc import AsyncIterator

    from scheduler.client.auth import Connection
    from scheduler.client.transport.http1 import HttpResponse

SERVING_CERTIFICATE: Final = "explain.berth.dev/serving-certificate"
"""The annotation of the Lease that holds the fingerprint of the leader's serving certificate."""
PORT: Final = 10259
SELECTOR: Final = "app.kubernetes.io/name=berth,app.kubernetes.io/component=scheduler"

_PORT_NAME: Final = "https"
_UNAUTHORIZED, _FORBIDDEN = 401, 403
_RECENT: Final = timedelta(minutes=2)
"""A Lease that has not been renewed for longer is abandoned. This allows for a failover and for clock skew."""
_HANDOVER: Final = timedelta(seconds=20)
"""For this long after a Lease is released, the next leader is expected. Later, leader election may be off."""


class ReachError(Exception):
    """The scheduler cannot be reached. The message says why, and which permission or flag is missing.

    `transient` is true if a failover can cause the error, so that a new connection may succeed shortly.
    """

    def __init__(self, *args: object, transient: bool = False) -> None:
        super().__init__(*args)
        self.transient = transient


class NoSchedulerError(ReachError):
    """No scheduler was found at the given location."""


class Requests(Protocol):
    """Sends requests to the scheduler."""

    async def get(self, path: str, *, known: str = "") -> HttpResponse:
        """GET a path without decompressing the response; 304 if its ETag is `known`. Raises ReachError."""
        ...


def conditions(known: str) -> dict[str, str]:
    """Return request headers that accept gzip, with If-None-Match if the ETag `known` is set."""
    return {"Accept-Encoding": GZIP} | ({"If-None-Match": known} if known else {})


@dataclass(frozen=True, slots=True, kw_only=True)
class Place:
    """Where to look for the scheduler. `port` 0 means the pod's port named https, or else 10259."""

    namespace: str = "kube-system"
    lease: str = "berth"
    selector: str = SELECTOR
    port: int = 0


@dataclass(frozen=True, slots=True, kw_only=True)
class Found:
    """A scheduler's pod. `pin` is its certificate's fingerprint, or "" if none is published."""

    namespace: str
    pod: str
    port: int = PORT
    pin: str = ""
    #: The scheduler is a process on this machine instead of a pod.
    local: bool = False
    #: The Lease was renewed recently, so a failure to reach this pod may be a failover.
    active: bool = False

    def __str__(self) -> str:
        """Name the scheduler for messages."""
        return "the scheduler on this machine" if self.local else f"pod {self.namespace}/{self.pod}"


class _Meta(msgspec.Struct, rename="camel"):
    name: str = ""
    annotations: dict[str, str] | None = None
    deletion_timestamp: str | None = None


class _LeaseSpec(msgspec.Struct, rename="camel"):
    holder_identity: str | None = None
    renew_time: datetime | None = None


class _Lease(msgspec.Struct):
    metadata: _Meta = msgspec.field(default_factory=_Meta)
    spec: _LeaseSpec = msgspec.field(default_factory=_LeaseSpec)


class _Port(msgspec.Struct, rename="camel"):
    container_port: int
    name: str = ""


class _Container(msgspec.Struct):
    ports: list[_Port] | None = None


class _PodSpec(msgspec.Struct, rename="camel"):
    containers: list[_Container] = []
    node_name: str = ""
    hostname: str = ""


class _PodStatus(msgspec.Struct):
    phase: str = ""


class _Pod(msgspec.Struct):
    metadata: _Meta = msgspec.field(default_factory=_Meta)
    spec: _PodSpec = msgspec.field(default_factory=_PodSpec)
    status: _PodStatus = msgspec.field(default_factory=_PodStatus)


class _PodList(msgspec.Struct):
    items: list[_Pod] = []


@asynccontextmanager
async def through_api_server(connection: Connection, place: Place) -> AsyncIterator[Requests]:
    """Open a tunnel to the cluster's scheduler. Raises ReachError, NoSchedulerError or AuthError."""
    async with Session(connection, qps=0) as session:
        found = await find(session, place)
    async with AsyncExitStack() as stack:
        carrier = await (_on_loopback(found, stack) if found.local else _forwarded(connection, found, stack))
        tls = tls_without_names(await connection.current_certificate())
        yield _Tunnelled(connection, found, Tunnel(carrier, tls, pin=found.pin))


async def _forwarded(connection: Connection, found: Found, stack: AsyncExitStack) -> Carrier:
    try:
        return await stack.enter_async_context(forward(connection, found.namespace, found.pod, found.port))
    except ApiError as exc:
        rule = Rule("", "pods/portforward", ("get", "create"), found.namespace)
        error = _refused(f"cannot forward a port of {found}", exc, rule)
        error.transient = found.active and exc.status not in (_UNAUTHORIZED, _FORBIDDEN)
        raise error from exc
    except (TransportError, ForwardError) as exc:
        raise ReachError(f"{found}, port {found.port}: {exc}", transient=found.active) from exc


async def _on_loopback(found: Found, stack: AsyncExitStack) -> Carrier:
    try:
        reader, writer = await asyncio.open_connection("127.0.0.1", found.port)
    except OSError as exc:
        raise NoSchedulerError(
            f"{found} holds the Lease, but nothing listens on 127.0.0.1:{found.port}\n"
            "if it is still running, set --scheduler-port to its --secure-port, or --server to its address"
        ) from exc
    stack.callback(writer.transport.abort)
    return StreamCarrier(reader, writer)


async def find(session: Session, place: Place) -> Found:
    """Return the leader's pod, or any scheduler pod if there is no leader. Raises ReachError or NoSchedulerError."""
    lease = await _lease(session, place) or _Lease()
    renewed = lease.spec.renew_time
    age = timedelta.max if renewed is None else datetime.now(UTC) - renewed.astimezone(UTC)
    active = age < _RECENT
    pin = (lease.metadata.annotations or {}).get(SERVING_CERTIFICATE, "")
    holder = lease.spec.holder_identity or ""
    if host := holder.rpartition("_")[0] or holder:
        return replace(await _holder(session, place, host, pin, active=active), active=active)
    pods = await _labelled(session, place)
    starting = active and all(pod.status.phase == "Pending" for pod in _may_lead(pods))
    if _may_lead(pods) and (starting or abs(age) < _HANDOVER):
        raise NoSchedulerError(f"no replica holds the Lease {place.namespace}/{place.lease} yet", transient=True)
    return replace(_any_running(place, pods), active=active)


async def _holder(session: Session, place: Place, host: str, pin: str, *, active: bool) -> Found:
    """Return the Lease's holder, whose host name is `host`."""
    try:
        body = await session.request("GET", _pods(place) + f"/{quote(host, safe='')}")
        return _found(place, msgspec.json.decode(body, type=_Pod), pin)
    except ApiError as exc:
        if exc.status == _FORBIDDEN:  # permission to forward is enough if the port is the expected one
            return Found(namespace=place.namespace, pod=host, port=place.port or PORT, pin=pin)
        if not exc.is_not_found:
            raise ReachError(f"pod {place.namespace}/{host}: {exc}") from exc
    except TransportError as exc:
        raise ReachError(str(exc)) from exc
    return await _on_host(session, place, host, pin, active=active)


async def _lease(session: Session, place: Place) -> _Lease | None:
    path = f"/apis/coordination.k8s.io/v1/namespaces/{quote(place.namespace, safe='')}/leases"
    try:
        body = await session.request("GET", f"{path}/{quote(place.lease, safe='')}")
        return msgspec.json.decode(body, type=_Lease)
    except ApiError as exc:
        if exc.is_not_found:
            return None
        rule = Rule("coordination.k8s.io", "leases", ("get",), place.namespace, place.lease)
        raise _refused(f"cannot read the Lease {place.namespace}/{place.lease} to find the leader", exc, rule) from exc
    except TransportError as exc:
        raise ReachError(str(exc)) from exc


def _any_running(place: Place, pods: list[_Pod]) -> Found:
    """Return one of the running pods. The choice is random, so that a retry after a standby tries the others."""
    running = [pod for pod in pods if pod.status.phase == "Running"]
    if not running:
        raise NoSchedulerError(
            f"no Berth in namespace {place.namespace}: neither a Lease {place.lease} with a holder, nor a running pod "
            f"labelled {place.selector}\n"
            "set --scheduler-namespace and --lease-name, or --server URL for a scheduler outside the cluster"
        )
    return _found(place, random.choice(_may_lead(running) or running), "")


def _may_lead(pods: list[_Pod]) -> list[_Pod]:
    """Return the pods that are neither finished nor being deleted."""
    return [pod for pod in pods if pod.status.phase in ("Pending", "Running") and not pod.metadata.deletion_timestamp]


async def _on_host(session: Session, place: Place, host: str, pin: str, *, active: bool) -> Found:
    """Return a holder that is not named after a pod: a pod on the host network, or a process on this machine."""
    pods = await _labelled(session, place)
    for pod in pods:
        if pod.status.phase == "Running" and host in (pod.spec.node_name, pod.spec.hostname):
            return _found(place, pod, pin)
    if pin and host == socket.gethostname():  # any local user can listen on the port, so the pin is required
        return Found(namespace=place.namespace, pod="", port=place.port or PORT, pin=pin, local=True)
    raise NoSchedulerError(
        f"the Lease {place.namespace}/{place.lease} is held by {host}, which is not a pod in that namespace: "
        "Berth runs outside of the cluster, or has just exited\n"
        f"--server https://{host}:{PORT} connects to it directly",
        transient=active and bool(_may_lead(pods)),
    )


async def _labelled(session: Session, place: Place) -> list[_Pod]:
    try:
        body = await session.request("GET", f"{_pods(place)}?labelSelector={quote(place.selector, safe='')}")
        return msgspec.json.decode(body, type=_PodList).items
    except ApiError as exc:
        rule = Rule("", "pods", ("get", "list"), place.namespace)
        raise _refused(f"cannot list Berth's pods in namespace {place.namespace}", exc, rule) from exc
    except TransportError as exc:
        raise ReachError(str(exc)) from exc


def _found(place: Place, pod: _Pod, pin: str) -> Found:
    ports = [port for container in pod.spec.containers for port in container.ports or ()]
    named = next((port.container_port for port in ports if port.name == _PORT_NAME), PORT)
    return Found(namespace=place.namespace, pod=pod.metadata.name, port=place.port or named, pin=pin)


def _pods(place: Place) -> str:
    return f"/api/v1/namespaces/{quote(place.namespace, safe='')}/pods"


@dataclass(frozen=True, slots=True)
class Rule:
    """An RBAC rule that would allow a forbidden request."""

    group: str
    resource: str
    verbs: tuple[str, ...]
    namespace: str
    name: str = ""

    def __str__(self) -> str:
        """Format the rule as YAML, with the namespace that needs it."""
        parts = [f'apiGroups: ["{self.group}"]', f'resources: ["{self.resource}"]', f"verbs: [{', '.join(self.verbs)}]"]
        if self.name:
            parts.append(f'resourceNames: ["{self.name}"]')
        return (
            f"you need a Role in namespace {self.namespace} with the rule\n"
            f"  {{{', '.join(parts)}}}\n"
            "which the chart creates for rbac.explain.subjects"
        )


def _refused(what: str, problem: ApiError, rule: Rule) -> ReachError:
    return ReachError(f"{what}: {problem}" + (f"\n{rule}" if problem.status == _FORBIDDEN else ""))


class _Tunnelled:
    """Sends requests to the leader through a tunnel, with the user's credentials."""

    def __init__(self, connection: Connection, found: Found, tunnel: Tunnel) -> None:
        self._connection = connection
        self._found = found
        self._tunnel = tunnel
        self._lock = asyncio.Lock()
        self._failure = ""

    async def get(self, path: str, *, known: str = "") -> HttpResponse:
        """Send a GET request and return the response. Raises ReachError, also if a standby responds."""
        found = self._found
        headers = {**await self._connection.authorize(), **conditions(known)}
        async with self._lock:
            # A failed tunnel is not used again: a late response would be taken for that of the next request.
            if self._failure:
                raise ReachError(self._failure, transient=found.active)
            try:
                response = await self._tunnel.get(path, headers)
            except UnexpectedPeerError as exc:
                raise ReachError(
                    f"{found} does not have the certificate that the leader wrote to the Lease: {exc}\n"
                    "nothing was sent to it; it may have just restarted or renewed its certificate",
                    transient=found.active,
                ) from exc
            except (TransportError, ForwardError) as exc:
                self._failure = f"{found}, port {found.port}: {exc}"
                raise ReachError(self._failure, transient=found.active) from exc
        if response.leader == "false":
            raise NoSchedulerError(
                f"{found} is a standby\nif no failover is in progress, check --lease-name and the pod's log",
                transient=True,
            )
        return response
