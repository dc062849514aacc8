"""Lifts the reservations of a scheduler that no longer runs, with the caller's own credentials."""

from __future__ import annotations

import asyncio
from functools import partial
from typing import TYPE_CHECKING, Final, NamedTuple

import msgspec

from scheduler.api.node import Taint  # noqa: TC001 (msgspec reads the annotation)
from scheduler.api.reservation import is_owned_by
from scheduler.client.auth import AuthError
from scheduler.client.errors import ApiError, StreamError, TransportError
from scheduler.client.kinds import NODES, Selection
from scheduler.client.listing import Lister
from scheduler.client.objectwriter import ObjectWriter
from scheduler.client.reservation_taint import write_reservation
from scheduler.client.transport.session import MERGE_PATCH, Session
from scheduler.remote.leader import ReachError

if TYPE_CHECKING:
    from collections.abc import Callable, Collection

    from scheduler.client.auth import Connection
    from scheduler.client.objectwriter import Manifest, ObjectRequest

_ERRORS: Final = (ApiError, AuthError, StreamError, TransportError, msgspec.DecodeError)
_PAGE_SIZE: Final = 100
_PAGE_TIMEOUT: Final = 30.0
_WRITERS: Final = 8


class Outcome(NamedTuple):
    """A node whose reservation was lifted, or the reason why it was not."""

    node: str
    problem: str = ""


class _Metadata(msgspec.Struct):
    name: str


class _Spec(msgspec.Struct):
    taints: list[Taint] | None = None


class _Node(msgspec.Struct):
    """Only these fields are decoded, so a node that the scheduler cannot read is released too."""

    metadata: _Metadata
    spec: _Spec = msgspec.field(default_factory=_Spec)


async def lift_reservations(
    connection: Connection, scheduler_names: Collection[str], report: Callable[[Outcome], None]
) -> None:
    """Remove the reservations of these schedulers, and report each. A failure on one node does not stop the others.

    Raises ReachError if the nodes cannot be listed.
    """
    async with Session(connection, qps=0) as session:
        nodes = iter(await _reserved_nodes(session, scheduler_names))
        writer = ObjectWriter(partial(_send, session))

        async def work() -> None:
            for node in nodes:
                try:
                    lifted = await write_reservation(writer, node, None, scheduler_names)
                except _ERRORS as exc:
                    # The writer adds advice for plugin authors to the API server's refusal.
                    report(Outcome(node, str(exc.__cause__ if isinstance(exc.__cause__, ApiError) else exc)))
                else:
                    if lifted:
                        report(Outcome(node))

        await asyncio.gather(*(work() for _ in range(_WRITERS)))


async def _reserved_nodes(session: Session, scheduler_names: Collection[str]) -> list[str]:
    names = []
    try:
        async for page in Lister(session, NODES, Selection()).pages(_PAGE_SIZE, within=_PAGE_TIMEOUT):
            for raw in page.items:
                node = msgspec.json.decode(raw, type=_Node)
                if any(is_owned_by(taint, scheduler_names) for taint in node.spec.taints or ()):
                    names.append(node.metadata.name)
    except _ERRORS as exc:
        raise ReachError(f"cannot list the nodes: {exc}") from exc
    return names


async def _send(session: Session, request: ObjectRequest) -> Manifest:
    """Send a GET or a PATCH."""
    body = None if request.body is None else msgspec.json.encode(request.body)
    path = request.resource.path(request.namespace, request.name)
    response = await session.request(request.method, path, body=body, content_type=MERGE_PATCH)
    return msgspec.json.decode(response, type=dict)
