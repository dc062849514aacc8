"""Fetches JSON from Prometheus or a load-watcher, keeping credentials out of every message."""

from __future__ import annotations

import asyncio
import base64
import os
import ssl
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final, TypeVar
from urllib.parse import unquote, urlsplit

import msgspec

from scheduler.sdk.background import FeedError, proxy_for

if TYPE_CHECKING:
    import aiohttp

    from scheduler.sdk.background import Secret

T = TypeVar("T")

MAX_BYTES: Final = 64 << 20
SERVICE_ACCOUNT_CA: Final = "/var/run/secrets/kubernetes.io/serviceaccount/ca.crt"


@dataclass(frozen=True)
class Endpoint:
    """A server. `field` is the argument that holds its address."""

    field: str
    address: Secret
    token: Secret | None = None
    verify: bool = True

    async def get(self, path: str, type_: type[T], **query: str) -> T:
        """Return the decoded response. Raises FeedError, which never quotes the response."""
        import aiohttp  # slow to import, and simulations do not need it

        url = urlsplit(self.address.reveal())
        target = f"{url.scheme}://{url.netloc.rpartition('@')[2]}{url.path.rstrip('/')}{path}"
        try:
            tls = await asyncio.to_thread(self._tls) if url.scheme == "https" else True
            async with (
                aiohttp.ClientSession(headers=self._headers()) as session,
                session.get(target, params=query, ssl=tls, proxy=proxy_for(target)) as response,
            ):
                body = await self._read(response)
        except aiohttp.ClientConnectorCertificateError:
            raise FeedError("its certificate is not trusted: point SSL_CERT_FILE at its CA") from None
        except (aiohttp.ClientError, OSError, ValueError) as exc:
            raise FeedError(f"the request failed ({type(exc).__name__}): check the server and {self.field}") from None
        try:
            return await asyncio.to_thread(msgspec.json.decode, body, type=type_)
        except (msgspec.DecodeError, RecursionError, UnicodeDecodeError):
            raise FeedError(f"the response is malformed: check {self.field}") from None

    async def _read(self, response: aiohttp.ClientResponse) -> bytearray:
        if response.status in (401, 403):
            fix = "metricProvider.token" if self.field.startswith("metricProvider") else self.field
            raise FeedError(f"access was denied with status {response.status}: check {fix}")
        if response.status != 200:
            raise FeedError(f"the response has status {response.status}: check the server and {self.field}")
        body = bytearray()
        async for chunk in response.content.iter_any():
            body += chunk
            if len(body) > MAX_BYTES:
                raise FeedError(f"the response is too large: check {self.field}")
        return body

    def _headers(self) -> dict[str, str]:
        url = urlsplit(self.address.reveal())
        if url.username:
            pair = f"{unquote(url.username)}:{unquote(url.password or '')}"
            return {"Authorization": f"Basic {base64.b64encode(pair.encode()).decode()}"}
        return {} if self.token is None else {"Authorization": f"Bearer {self.token.reveal()}"}

    def _tls(self) -> ssl.SSLContext | bool:
        if "ENABLE_OPENSHIFT_AUTH" not in os.environ:
            return ssl.create_default_context() if self.verify else False
        try:
            return ssl.create_default_context(cafile=SERVICE_ACCOUNT_CA)
        except OSError as exc:
            raise FeedError(f"ENABLE_OPENSHIFT_AUTH is set, but {SERVICE_ACCOUNT_CA} is unusable: {exc}") from exc
