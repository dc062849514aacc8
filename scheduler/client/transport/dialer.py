"""Opens connections to a server, directly or through a proxy, with the current TLS context."""

from __future__ import annotations

import asyncio
import socket
from contextlib import closing, suppress
from http import HTTPStatus
from typing import TYPE_CHECKING, Any, Final, TypeVar

import aiohttp
from python_socks import ProxyError, ProxyType
from yarl import URL

from scheduler.client.errors import ConnectError
from scheduler.client.tls import verifying_context
from scheduler.client.transport.http1 import MalformedResponseError, ResponseReader

if TYPE_CHECKING:
    import ssl
    from collections.abc import Callable

    from scheduler.client.auth import Connection

__all__ = ["Dialer"]

_CONNECT_TIMEOUT: Final = 10.0
#: Seconds until the next address of a host is tried, if it has several.
_NEXT_ADDRESS: Final = 2.0
_SOCKS_PORT: Final = 1080
_RELAY_CHUNK: Final = 2**16

P = TypeVar("P", bound=asyncio.BaseProtocol)


class Dialer:
    """Opens connections to the server of `connection`.

    An HTTP proxy forwards plain HTTP instead of tunnelling it. Each request target must then start with `origin`, and
    each request must carry `headers`. Both are empty in all other cases.
    """

    def __init__(self, connection: Connection) -> None:
        url = URL(connection.base_url)
        self._connection = connection
        self._host, self._port = url.raw_host or "", url.port or 0
        self._secure = url.scheme == "https"
        self._server_name = connection.server_hostname or self._host
        self._proxy = proxy = URL(connection.proxy) if connection.proxy else None
        self._relays: set[asyncio.Task[None]] = set()
        self.origin = ""
        self.headers: dict[str, str] = {}
        if proxy is not None and not self._secure and proxy.scheme in ("http", "https"):
            self.origin, self.headers = str(url.origin()), _login(proxy)
            self._host = self._server_name = proxy.raw_host or ""
            self._port, self._secure, self._proxy = proxy.port or 0, proxy.scheme == "https", None

    @property
    def generation(self) -> int:
        """The number of certificate rotations. Connections from before a rotation must take no new requests."""
        return 0 if self._connection.tls is None else self._connection.tls.generation

    async def open(self, factory: Callable[[], P], within: float = _CONNECT_TIMEOUT, *, http2: bool = False) -> P:
        """Connect `within` seconds (ten at most) and return the protocol; `http2` offers it. Raises ConnectError."""
        if self._connection.tls is not None:
            self._connection.tls.refresh()
        tls = {"ssl": self._context(http2=http2), "server_hostname": self._server_name} if self._secure else {}
        proxy = self._proxy
        try:
            async with asyncio.timeout(min(within, _CONNECT_TIMEOUT)):
                if proxy is None:
                    return await self._open_directly(factory, tls)
                return await _connect(factory, sock=await self._tunnel(proxy), **tls)
        except (OSError, EOFError, ProxyError, MalformedResponseError, asyncio.LimitOverrunError) as exc:
            reason = f"{type(exc).__name__}: {exc}" if str(exc) else type(exc).__name__
            raise ConnectError(reason if proxy is None else f"{reason} (through proxy {proxy.origin()})") from exc

    def _context(self, *, http2: bool) -> ssl.SSLContext:
        connection = self._connection
        if connection.tls is not None:
            return connection.tls.http2 if http2 else connection.tls.http1
        return (connection.multiplexed if http2 else None) or connection.ssl or verifying_context(None)

    async def _open_directly(self, factory: Callable[[], P], tls: dict[str, Any]) -> P:
        found = await asyncio.get_running_loop().getaddrinfo(self._host, self._port, type=socket.SOCK_STREAM)
        *others, last = [address[0] for *_, address in found]
        for address in others:
            with suppress(OSError):
                async with asyncio.timeout(_NEXT_ADDRESS):
                    return await _connect(factory, host=address, port=self._port, **tls)
        return await _connect(factory, host=last, port=self._port, **tls)

    async def _tunnel(self, proxy: URL) -> socket.socket:
        """Return a socket that leads to the server. The proxy resolves the server's name."""
        if proxy.scheme.startswith("socks5"):
            from python_socks.async_.asyncio import Proxy  # few clusters need it

            address = (proxy.raw_host or "", proxy.port or _SOCKS_PORT)
            socks = Proxy(ProxyType.SOCKS5, *address, proxy.user, proxy.password, rdns=True)
            return await socks.connect(self._host, self._port)
        # python-socks is not used here: it hangs if it is cancelled during the TLS handshake with a proxy.
        tls = self._context(http2=False) if proxy.scheme == "https" else None  # the cluster's CA, as in kubectl
        reader, writer = await asyncio.open_connection(proxy.raw_host, proxy.port, ssl=tls)
        try:
            target = f"[{self._host}]:{self._port}" if ":" in self._host else f"{self._host}:{self._port}"
            login = "".join(f"{name}: {value}\r\n" for name, value in _login(proxy).items())
            writer.write(f"CONNECT {target} HTTP/1.1\r\nHost: {target}\r\n{login}\r\n".encode())
            head, parser = await reader.readuntil(b"\r\n\r\n"), ResponseReader()
            if (parser.feed(head) or parser).status != HTTPStatus.OK:
                raise ProxyError(f"CONNECT was rejected with {head.splitlines()[0].decode('latin-1')!r}")
        except BaseException:
            writer.transport.abort()
            raise
        if tls is None:
            with closing(writer):
                plain: socket.socket = writer.get_extra_info("socket").dup()
                return plain
        # loop.start_tls() can deliver data before the protocol has its transport, so the inner TLS gets its own socket.
        near, far = socket.socketpair()
        relay = asyncio.create_task(_relay(far, reader, writer), name="proxy relay")
        self._relays.add(relay)
        relay.add_done_callback(self._relays.discard)
        return near


def _login(proxy: URL) -> dict[str, str]:
    return {"Proxy-Authorization": aiohttp.encode_basic_auth(proxy.user, proxy.password or "")} if proxy.user else {}


async def _connect(factory: Callable[[], P], **options: Any) -> P:
    _, protocol = await asyncio.get_running_loop().create_connection(factory, **options)
    return protocol


async def _relay(local: socket.socket, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    """Copy bytes between a socket and a stream until either one ends."""
    try:
        local_reader, local_writer = await asyncio.open_connection(sock=local)
        await asyncio.gather(_copy(reader, local_writer), _copy(local_reader, writer))
    finally:
        writer.transport.abort()


async def _copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    try:
        with suppress(OSError):
            while (data := await reader.read(_RELAY_CHUNK)) and not writer.is_closing():
                writer.write(data)
                await writer.drain()
    finally:
        writer.close()
