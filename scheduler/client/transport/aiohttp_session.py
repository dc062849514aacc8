"""An aiohttp session to the API server, for the code that needs one: WebSockets and kopf."""

from __future__ import annotations

import asyncio
from http import HTTPStatus
from typing import TYPE_CHECKING

import aiohttp
from aiohttp.client_proto import ResponseHandler

from scheduler.client.errors import ConnectError
from scheduler.client.transport.dialer import Dialer
from scheduler.version import __version__

if TYPE_CHECKING:
    from scheduler.client.auth import Connection

__all__ = ["aiohttp_session"]


class _Connector(aiohttp.BaseConnector):
    """Connects through a Dialer. No connection is reused, so each request gets the current certificates."""

    def __init__(self, dialer: Dialer) -> None:
        super().__init__(force_close=True)
        self._dialer = dialer

    async def _create_connection(self, req: object, traces: object, timeout: object) -> ResponseHandler:  # noqa: ARG002, ASYNC109
        try:
            return await self._dialer.open(lambda: ResponseHandler(asyncio.get_running_loop()))
        except ConnectError as exc:
            raise aiohttp.ClientConnectionError(str(exc)) from exc


def aiohttp_session(connection: Connection) -> aiohttp.ClientSession:
    """Return a session with the proxy, TLS and credentials of `connection`. The caller closes it.

    A request that gets 401 is sent once more with renewed credentials.
    """
    dialer = Dialer(connection)

    async def authorize(request: aiohttp.ClientRequest, send: aiohttp.ClientHandlerType) -> aiohttp.ClientResponse:
        async def attempt(*, renew: bool) -> aiohttp.ClientResponse:
            request.headers.update([*(await connection.authorize(renew=renew)).items(), *dialer.headers.items()])
            return await send(request)

        response = await attempt(renew=False)
        if response.status != HTTPStatus.UNAUTHORIZED:
            return response
        response.close()
        return await attempt(renew=True)

    return aiohttp.ClientSession(
        connector=_Connector(dialer),
        cookie_jar=aiohttp.DummyCookieJar(),
        headers={"User-Agent": f"berth/{__version__}"},
        middlewares=(authorize,),
        proxy=connection.proxy if dialer.origin else None,  # only makes the request target absolute
    )
