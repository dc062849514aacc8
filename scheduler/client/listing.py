"""Paginated list requests."""

from __future__ import annotations

from typing import TYPE_CHECKING, Generic
from urllib.parse import urlencode

from scheduler.client.kinds import T
from scheduler.client.transport.session import JSON
from scheduler.client.wire import ObjectReader

if TYPE_CHECKING:
    from collections.abc import AsyncIterator, Mapping

    from scheduler.client.kinds import Resource, Selection
    from scheduler.client.transport.session import Session
    from scheduler.client.wire import Page

__all__ = ["Lister"]


class Lister(Generic[T]):
    """Lists the selected objects of one resource."""

    def __init__(self, session: Session, resource: Resource[T], selection: Selection[T]) -> None:
        self._session = session
        self._path = resource.path(selection.namespace)
        self._selectors = {"fieldSelector": selection.field, "labelSelector": selection.label}
        self._reader = ObjectReader(resource)

    def path(self, query: Mapping[str, str | int]) -> str:
        """Return the collection's path with ``query`` and the selectors, omitting empty and zero values."""
        parameters = {name: value for name, value in {**query, **self._selectors}.items() if value}
        return f"{self._path}?{urlencode(parameters)}"

    async def pages(self, limit: int, *, within: float, accept: str = JSON) -> AsyncIterator[Page]:
        """Yield the pages of a consistent list; a ``limit`` of 0 requests a single page.

        Raises ApiError, StreamError, or TransportError if a page does not arrive ``within`` that many seconds.
        """
        token = ""
        while True:
            path = self.path({"limit": limit, "continue": token})
            page = self._reader.page(await self._session.request("GET", path, within=within, accept=accept))
            yield page
            token = page.next_token
            if not token:
                return
