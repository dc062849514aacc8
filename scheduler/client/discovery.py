"""Lists the resources that an API server serves outside the core group."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, Any, Final
from urllib.parse import quote

import msgspec

from scheduler.client.errors import ApiError, TransportError
from scheduler.client.kinds import Resource

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.client.transport.session import Session

_PARALLEL_REQUESTS: Final = 16


class Served(msgspec.Struct, frozen=True):
    """A resource in one of its served versions, and the lower-case names that kubectl accepts for it."""

    resource: Resource[Any]
    names: frozenset[str]


class Discovery(msgspec.Struct, frozen=True):
    """The served resources, each group's preferred version first, and the error for each unreadable apiVersion."""

    served: list[Served] = []
    failures: dict[str, str] = {}

    def versions_of(self, group: str, kind: str) -> list[Resource[Any]]:
        """Return the resource of a kind in each version that serves it."""
        return [one.resource for one in self.served if (one.resource.group, one.resource.kind) == (group, kind)]


class _Version(msgspec.Struct):
    version: str


class _Group(msgspec.Struct):
    name: str
    versions: list[_Version] | None = None


class _Groups(msgspec.Struct):
    groups: list[_Group] | None = None


class _Entry(msgspec.Struct, rename="camel"):
    name: str
    kind: str
    namespaced: bool = False
    singular_name: str = ""
    short_names: list[str] | None = None


class _Entries(msgspec.Struct):
    resources: list[_Entry] | None = None


async def discover(session: Session, wanted: Callable[[str], bool]) -> Discovery:
    """Return the resources of the API groups that `wanted` accepts. Every authenticated user may read them.

    Raises ApiError, TransportError or msgspec.DecodeError if the list of groups cannot be read.
    """
    try:
        groups = msgspec.json.decode(await session.request("GET", "/apis"), type=_Groups).groups or ()
    except ApiError as exc:
        if exc.is_not_found:
            return Discovery()
        raise
    failures: dict[str, str] = {}
    slots = asyncio.Semaphore(_PARALLEL_REQUESTS)

    async def read(group: str, version: str) -> list[Served]:
        try:
            async with slots:
                body = await session.request("GET", f"/apis/{quote(group, safe='')}/{quote(version, safe='')}")
            entries = msgspec.json.decode(body, type=_Entries).resources or ()
        except (ApiError, TransportError, msgspec.DecodeError) as exc:
            if not (isinstance(exc, ApiError) and exc.is_not_found):  # 404: its CRD was just deleted
                failures[f"{group}/{version}"] = str(exc)
            return []
        return [_served(group, version, entry) for entry in entries if "/" not in entry.name]

    lists = await asyncio.gather(
        *(read(group.name, one.version) for group in groups if wanted(group.name) for one in group.versions or ())
    )
    return Discovery([one for served in lists for one in served], failures)


def _served(group: str, version: str, entry: _Entry) -> Served:
    resource: Resource[Any] = Resource(dict, entry.kind, entry.name, group, version, entry.namespaced)
    names = {entry.name, entry.singular_name, entry.kind.lower(), *(entry.short_names or ())}
    return Served(resource, frozenset(names - {""}))
