"""An HTTPS client that runs TLS and HTTP/1.1 over any byte stream."""

from __future__ import annotations

import asyncio
import hashlib
import hmac
import ssl
from typing import TYPE_CHECKING, Final, Protocol, TypeVar

from scheduler.client.errors import TransportError
from scheduler.client.transport.http1 import MalformedResponseError, ResponseReader
from scheduler.version import __version__

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from scheduler.client.transport.http1 import HttpResponse

__all__ = ["Carrier", "StreamCarrier", "Tunnel", "UnexpectedPeerError", "fingerprint", "tls_without_names"]

_CHUNK_SIZE: Final = 2**16

T = TypeVar("T")


class Carrier(Protocol):
    """A bidirectional byte stream."""

    async def send(self, data: bytes) -> None:
        """Send bytes."""

    async def receive(self) -> bytes:
        """Return the next bytes, or b"" at the end."""
        ...


class StreamCarrier:
    """A Carrier over a TCP connection."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._reader = reader
        self._writer = writer

    async def send(self, data: bytes) -> None:
        """Send bytes."""
        self._writer.write(data)
        await self._writer.drain()

    async def receive(self) -> bytes:
        """Return the next bytes, or b"" at the end."""
        return await self._reader.read(_CHUNK_SIZE)


class UnexpectedPeerError(Exception):
    """The server's certificate does not match the pinned fingerprint. No request was sent."""


def fingerprint(certificate: bytes) -> str:
    """Return the fingerprint of a DER certificate: "sha256:" and the hex digest."""
    return f"sha256:{hashlib.sha256(certificate).hexdigest()}"


def tls_without_names(client_certificate: tuple[str, str | None] | None) -> ssl.SSLContext:
    """Return a TLS context that does not verify the server. The caller must authenticate it (see `Tunnel`).

    `client_certificate` names the certificate and key files. The key is never sent to the server.
    """
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    if client_certificate is not None:
        context.load_cert_chain(*client_certificate)
    return context


class Tunnel:
    """Sends sequential requests over one connection. `pin`, if set, is the required certificate fingerprint."""

    def __init__(self, carrier: Carrier, tls: ssl.SSLContext, *, pin: str = "", host: str = "localhost") -> None:
        self._carrier = carrier
        self._incoming, self._outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._tls = tls.wrap_bio(self._incoming, self._outgoing, server_hostname=host)
        self._pin = pin
        self._host = host
        self._reader = ResponseReader()
        self._lock = asyncio.Lock()
        self._handshake_done = False

    async def get(self, path: str, headers: Mapping[str, str], *, within: float = 30.0) -> HttpResponse:
        """Send a GET request, and return the complete response `within` seconds.

        Raises UnexpectedPeerError, TransportError or the carrier's exceptions.
        """
        lines = {"Host": self._host, "User-Agent": f"berth/{__version__}", "Accept": "application/json", **headers}
        request = f"GET {path} HTTP/1.1\r\n" + "".join(f"{name}: {value}\r\n" for name, value in lines.items()) + "\r\n"
        if not all(text.isprintable() for text in (path, *lines.values())) or " " in path:
            raise ValueError("a path or header contains invalid characters")
        async with self._lock:
            try:
                async with asyncio.timeout(within):
                    await self._handshake()
                    await self._run(lambda: self._tls.write(request.encode()))
                    return await self._read_response()
            except TimeoutError:
                raise TransportError(f"no response within {within:g} s") from None
            except (OSError, MalformedResponseError) as exc:
                raise TransportError(str(exc)) from exc

    async def _handshake(self) -> None:
        if self._handshake_done:
            return
        await self._run(self._tls.do_handshake)
        served = self._tls.getpeercert(binary_form=True) or b""
        if self._pin and not hmac.compare_digest(fingerprint(served), self._pin):
            raise UnexpectedPeerError(f"the certificate's fingerprint is {fingerprint(served)}, expected {self._pin}")
        self._handshake_done = True

    async def _read_response(self) -> HttpResponse:
        if not self._reader.reusable:
            raise TransportError("the connection has ended")
        while True:
            try:
                data = await self._run(lambda: self._tls.read(_CHUNK_SIZE))
            except (ssl.SSLZeroReturnError, ssl.SSLEOFError):
                data = b""
            response = self._reader.feed(data) if data else self._reader.end()
            if response is not None:
                return response
            if not data:
                raise TransportError("the connection was closed before the response was complete")

    async def _run(self, step: Callable[[], T]) -> T:
        """Run a TLS operation, exchanging bytes with the carrier until it completes."""
        while True:
            try:
                result = step()
            except ssl.SSLWantReadError:
                await self._flush()
                if data := await self._carrier.receive():
                    self._incoming.write(data)
                else:
                    self._incoming.write_eof()
            else:
                await self._flush()
                return result

    async def _flush(self) -> None:
        if data := self._outgoing.read():
            await self._carrier.send(data)
