"""Data that plugins need and that cannot be watched: how it is declared and fetched."""

from __future__ import annotations

import abc
import asyncio
from typing import TYPE_CHECKING, Any, ClassVar, Generic, Protocol, TypeVar
from urllib.parse import urlencode

import msgspec

from scheduler.api.decode import DecodeError, decode_as
from scheduler.client.errors import ApiError
from scheduler.client.kinds import RBAC_FIX, resource_for_kind

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from scheduler.api.kinds import Kind

T = TypeVar("T")


class FeedError(Exception):
    """A fetch failed. The message is logged and shown to users, so it names the fix and holds no secret."""


class Feed(abc.ABC, Generic[T]):
    """A source of data that is fetched periodically. Equal feeds share one poll, so use a frozen dataclass."""

    period: ClassVar[float] = 30.0
    """Seconds between a successful fetch and the next one."""

    retry: ClassVar[float] = 5.0
    """Seconds between a failed fetch and the next one."""

    timeout: ClassVar[float] = 30.0
    """Seconds after which a fetch is cancelled and counts as failed."""

    lists: ClassVar[Sequence[Kind[Any]]] = ()
    """The kinds that `fetch` lists, for `berth config rbac`."""

    inputs: ClassVar[Sequence[Kind[Any]]] = ()
    """The kinds that replace the feed in a simulation, where the plugin reads them with `handle.watched`."""

    @property
    @abc.abstractmethod
    def name(self) -> str:
        """The feed's name in logs and metric labels."""

    @abc.abstractmethod
    async def fetch(self, api: ApiReader) -> T:
        """Return the current data without blocking the event loop. Raises FeedError."""

    def expired(self, value: T, now: float) -> bool:
        """Return whether a value is too old to use. It is checked after each fetch, successful or not."""
        del value, now
        return False


class _ListMeta(msgspec.Struct):
    token: str | None = msgspec.field(default=None, name="continue")


class _Page(msgspec.Struct):
    metadata: _ListMeta = msgspec.field(default_factory=_ListMeta)
    items: list[msgspec.Raw] | None = None


class Requester(Protocol):
    """The part of an API session that feeds use."""

    async def request(self, method: str, path: str, /) -> bytes:
        """Return the body of a successful response."""


class ApiReader:
    """Lists objects on the API server with Berth's credentials."""

    def __init__(self, session: Requester) -> None:
        self._session = session

    async def list(self, kind: Kind[T], *, on_invalid: Callable[[str], object]) -> Sequence[T]:
        """Return all objects of a kind, except invalid ones, which are reported to `on_invalid`.

        Raises ApiError, TransportError, or FeedError if the permission is missing or the response is not a list.
        """
        path, token = resource_for_kind(kind).path(), ""
        found: list[T] = []
        while True:
            try:
                body = await self._session.request("GET", f"{path}?{urlencode({'limit': 500, 'continue': token})}")
            except ApiError as exc:
                if exc.status == 403:
                    raise FeedError(f"cannot list {kind}: {RBAC_FIX}") from exc
                raise
            items, problems, token = await asyncio.to_thread(_read_page, kind, body)
            found += items
            for problem in problems:
                on_invalid(problem)
            if not token:
                return found

    async def get(self, path: str) -> bytes:
        """Return the body at a path that is not a list of objects. Raises ApiError, TransportError or FeedError."""
        try:
            return await self._session.request("GET", path)
        except ApiError as exc:
            if exc.status == 403:
                raise FeedError(f"cannot get {path}: {RBAC_FIX}") from exc
            raise


def _read_page(kind: Kind[T], body: bytes) -> tuple[list[T], list[str], str]:
    """Return a page's valid objects, the errors of the others, and the token of the next page."""
    try:
        page = msgspec.json.decode(body, type=_Page)
    except (msgspec.DecodeError, RecursionError, UnicodeDecodeError) as exc:
        raise FeedError(f"the list of {kind} is malformed: {exc}") from exc
    items, problems = [], []
    for raw in page.items or ():
        try:
            items.append(kind.read(decode_as(kind.resource.type, raw)))
        except DecodeError as exc:
            problems.append(str(exc))
    return items, problems, page.metadata.token or ""
