"""Connects to a scheduler at a known address, verifying its certificate."""

from __future__ import annotations

import ssl
from contextlib import asynccontextmanager
from ipaddress import ip_address
from typing import TYPE_CHECKING

from yarl import URL

from scheduler.client.errors import TransportError
from scheduler.client.tls import verifying_context
from scheduler.client.transport.pool import ConnectionPool
from scheduler.client.transport.tunnel import tls_without_names
from scheduler.remote.leader import ReachError, conditions
from scheduler.version import __version__

if TYPE_CHECKING:
    from collections.abc import AsyncIterator

    from scheduler.client.auth import Connection
    from scheduler.client.transport.http1 import HttpResponse
    from scheduler.remote.leader import Requests


@asynccontextmanager
async def at_address(
    connection: Connection, server: str, *, authority: str = "", unverified: bool = False
) -> AsyncIterator[Requests]:
    """Yield a client for `server` (https://host:port) that uses the credentials of `connection`.

    The certificate is verified against the `authority` file, or else the system's trust store. `unverified` disables
    verification and is allowed only on loopback. Raises ReachError.
    """
    url = URL(server)
    if url.scheme != "https" or not url.host:
        raise ReachError(f"--server {server}: not of the form https://HOST:PORT")
    if unverified and not _is_loopback(url.host):
        raise ReachError(
            f"--insecure-skip-tls-verify is allowed only for a scheduler on this machine, because {url.host} would get "
            "your credentials without being verified: use --certificate-authority FILE"
        )
    pool = ConnectionPool(
        str(url.origin()),
        _tls(await connection.current_certificate(), authority, unverified=unverified),
        headers={"User-Agent": f"berth/{__version__}", "Accept": "application/json"},
        limit=4,
    )
    try:
        yield _Direct(connection, server, pool)
    finally:
        await pool.close()


def _tls(certificate: tuple[str, str | None] | None, authority: str, *, unverified: bool) -> ssl.SSLContext:
    if unverified:
        return tls_without_names(certificate)
    try:
        tls = verifying_context(authority or None)
    except (OSError, ssl.SSLError) as exc:
        raise ReachError(f"--certificate-authority {authority}: {exc}") from exc
    if certificate is not None:
        tls.load_cert_chain(*certificate)
    return tls


def _is_loopback(host: str) -> bool:
    try:
        return ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"


class _Direct:
    def __init__(self, connection: Connection, server: str, pool: ConnectionPool) -> None:
        self._connection = connection
        self._server = server
        self._pool = pool

    async def get(self, path: str, *, known: str = "") -> HttpResponse:
        """Send a GET request and return the response. Raises ReachError."""
        headers = {**await self._connection.authorize(), **conditions(known)}
        try:
            return await self._pool.send("GET", path, headers=headers, body=None, within=30.0)
        except (TransportError, TimeoutError) as exc:
            message = str(exc) or "no response within 30 s"
            advice = ""
            if "CERTIFICATE_VERIFY_FAILED" in message:
                advice = "\nits certificate may be self-signed: use --certificate-authority FILE"
            raise ReachError(f"--server {self._server}: {message}{advice}") from exc
