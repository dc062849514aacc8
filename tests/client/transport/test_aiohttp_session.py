"""The aiohttp session renews credentials and reports errors as aiohttp does."""

import aiohttp
import pytest

from scheduler.client.auth import Connection
from scheduler.client.transport.aiohttp_session import aiohttp_session
from tests.fakes.network import PROXIED_HOST, identity_server, server_context


async def test_rejected_credentials_are_renewed_once():
    async def authorize(*, renew=False):
        return {"Authorization": "new" if renew else "old"}

    async with (
        identity_server(None, accepts=lambda _: False) as server,
        aiohttp_session(Connection(server.url, authorize=authorize)) as session,
        session.get(server.url) as response,
    ):
        assert response.status == 401
    assert server.seen == [{"authorization": ["old"]}, {"authorization": ["new"]}]


async def test_an_http_proxy_forwards_plain_http():
    url = f"http://{PROXIED_HOST}"
    async with (
        identity_server(None) as proxy,
        aiohttp_session(Connection(url, proxy=proxy.url.replace("//", "//a:b@"))) as session,
        session.get(f"{url}/api") as response,
    ):
        assert await response.json() == {"target": f"{url}/api", "proxy-authorization": ["Basic YTpi"]}


async def test_a_failed_connection_raises_the_error_that_kopf_retries():
    async with identity_server(server_context()) as server, aiohttp_session(Connection(server.url)) as session:
        with pytest.raises(aiohttp.ClientConnectionError, match="CERTIFICATE_VERIFY_FAILED"):
            await session.get(server.url)
