"""Port forwarding to a pod through the API server. It needs only the pods/portforward permission.

The connection is a WebSocket with the subprotocol v4.channel.k8s.io, which every API server proxies to the kubelet and
the container runtime (k8s.io/cri-streaming/pkg/streaming/portforward/websocket.go). The first byte of each binary
message is its channel: 0 for data and 1 for errors. The first message on each channel repeats the port number.
"""

from __future__ import annotations

import asyncio
from contextlib import asynccontextmanager, suppress
from typing import TYPE_CHECKING, Final
from urllib.parse import quote

import aiohttp
from yarl import URL

from scheduler.client.errors import ApiError, TransportError
from scheduler.client.transport.aiohttp_session import aiohttp_session
from scheduler.client.transport.session import Session

if TYPE_CHECKING:
    from collections.abc import AsyncIterator

    from scheduler.client.auth import Connection

__all__ = ["Forward", "ForwardError", "forward"]

_PROTOCOL: Final = "v4.channel.k8s.io"
_DATA, _ERROR = 0, 1
_PORT_SIZE: Final = 2
_CHUNK_SIZE: Final = 2**15
_MAX_MESSAGE_SIZE: Final = 2**24
_BAD_REQUEST: Final = 400
_CLOSE_TIME: Final = 1.0
"""Seconds to wait for the peer to confirm a close. A node that has failed never does."""


class ForwardError(Exception):
    """The port is unreachable or the connection broke. The message includes the peer's error, if any."""


class Forward:
    """A forwarded connection to a pod's port."""

    def __init__(self, socket: aiohttp.ClientWebSocketResponse[bool]) -> None:
        self._socket = socket
        self._unread = {_DATA: _PORT_SIZE, _ERROR: _PORT_SIZE}

    async def send(self, data: bytes) -> None:
        """Send bytes. Raises ForwardError."""
        try:
            for start in range(0, len(data), _CHUNK_SIZE):
                await self._socket.send_bytes(bytes((_DATA,)) + data[start : start + _CHUNK_SIZE])
        except (aiohttp.ClientError, OSError) as exc:
            raise ForwardError(f"port forwarding ended: {exc}") from exc

    async def receive(self) -> bytes:
        """Return the next bytes, or b"" at the end. Raises ForwardError with the peer's error message."""
        while True:
            message = await self._socket.receive()
            if message.type is aiohttp.WSMsgType.BINARY:
                if data := self._payload(message.data):
                    return data
            elif message.type in (aiohttp.WSMsgType.CLOSE, aiohttp.WSMsgType.CLOSING, aiohttp.WSMsgType.CLOSED):
                return b""
            else:
                raise ForwardError(f"port forwarding failed: {message.data or message.type.name}")

    def _payload(self, message: bytes) -> bytes:
        """Return the payload of a data message. Raises ForwardError for an error message or an unknown channel."""
        channel = message[0] if message else _DATA
        if channel not in self._unread:
            raise ForwardError(f"port forwarding failed: there is no channel {channel}")
        port = self._unread[channel]
        content = message[1 + port :]
        self._unread[channel] = max(0, port - (len(message) - 1))
        if channel == _ERROR and content:
            raise ForwardError(content.decode(errors="replace").strip())
        return content


@asynccontextmanager
async def forward(
    connection: Connection, namespace: str, pod: str, port: int, *, within: float = 15.0
) -> AsyncIterator[Forward]:
    """Connect to a pod's port `within` seconds, and yield the connection.

    Raises ApiError if the API server rejects the request, TransportError if it is unreachable, else ForwardError.
    """
    path = f"/api/v1/namespaces/{quote(namespace, safe='')}/pods/{quote(pod, safe='')}/portforward?ports={port}"
    url = URL(connection.base_url + path, encoded=True)
    async with aiohttp_session(connection) as http:
        try:
            async with asyncio.timeout(within):
                socket = await http.ws_connect(url, protocols=(_PROTOCOL,), max_msg_size=_MAX_MESSAGE_SIZE)
        except aiohttp.WSServerHandshakeError as exc:
            raise await _handshake_error(connection, path, exc) from exc
        except (aiohttp.ClientError, OSError, TimeoutError) as exc:
            message = str(exc) or type(exc).__name__
            raise TransportError(f"no connection to {connection.base_url}: {message}") from exc
        try:
            if socket.protocol != _PROTOCOL:
                raise ForwardError(f"the API server does not support {_PROTOCOL}")
            yield Forward(socket)
        finally:
            with suppress(TimeoutError):
                await asyncio.wait_for(socket.close(), _CLOSE_TIME)


async def _handshake_error(connection: Connection, path: str, error: aiohttp.WSServerHandshakeError) -> Exception:
    """Return the error for a failed handshake. aiohttp drops the body, so repeat the request without an upgrade."""
    async with Session(connection, qps=0) as session:
        try:
            await session.request("GET", path, within=10.0)
        except ApiError as exc:
            if exc.status != _BAD_REQUEST:
                return exc
        except TransportError:
            pass
    return ForwardError(f"the API server responded with status {error.status} ({error.message})")
