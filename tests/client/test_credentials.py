"""Impersonation, proxies and certificate rotation hold on every path to the API server."""

import pytest

from scheduler.client.auth import AuthError, connect, known_credentials
from scheduler.client.portforward import forward
from scheduler.client.transport.aiohttp_session import aiohttp_session
from scheduler.client.transport.session import Session
from tests.fakes.kubeconfigs import FILES, IMPERSONATED, IMPERSONATING, config, write_config
from tests.fakes.network import client_certificate, identity_server, proxy_server, server_context


async def by_request(connection, session):
    await session.request("POST", "/tokenreviews", body=b"{}")


async def by_watch(connection, session):
    async with session.stream("/watch", total=30, idle=30):
        pass


async def by_port_forward(connection, session):
    async with forward(connection, "shop", "web", 80):
        pass


async def by_aiohttp(connection, session):
    async with aiohttp_session(connection) as http, http.get(connection.base_url, raise_for_status=True):
        pass


def rotate(directory):
    for name, text in zip(FILES.values(), client_certificate("rotated"), strict=True):
        (directory / name).write_text(text)


@pytest.mark.parametrize("scheme", ["", "http", "https", "socks5"])
@pytest.mark.parametrize("send", [by_request, by_watch, by_port_forward, by_aiohttp])
async def test_every_path(tmp_path, send, scheme):
    valid = "jane"
    async with (
        identity_server(server_context(), accepts=lambda identity: identity["certificate"] == valid) as server,
        proxy_server(scheme, server.port) as proxy,
    ):
        content = config(FILES | IMPERSONATING, {"proxy-url": scheme and proxy.url})
        connection = await connect(write_config(tmp_path, content, SERVER=server.url))
        async with Session(connection) as session:
            await send(connection, session)
            rotate(tmp_path)
            valid = "rotated"
            await send(connection, session)
    assert server.seen[0] == IMPERSONATED | {"certificate": "jane"}
    assert server.seen[-1] == IMPERSONATED | {"certificate": "rotated"}
    assert bool(proxy.seen) == bool(scheme)


async def test_an_open_connection_is_replaced_within_a_minute_of_rotation(tmp_path):
    now = 0.0
    async with identity_server(server_context()) as server:
        connection = await connect(write_config(tmp_path, config(FILES), SERVER=server.url), clock=lambda: now)
        async with Session(connection) as session:
            await by_request(connection, session)
            rotate(tmp_path)
            now = 60.0
            assert known_credentials(connection.authorize)() is None
            await by_request(connection, session)
    assert server.seen == [{"certificate": "jane"}, {"certificate": "rotated"}]


async def test_requests_that_do_not_wait_are_impersonated_too(tmp_path):
    connection = await connect(write_config(tmp_path, config(IMPERSONATING), SERVER="https://a.invalid"))
    assert list(known_credentials(connection.authorize)().values()) == ["jürgen", "7", "g", "h,i", "1", "2"]


async def test_a_line_break_in_an_impersonated_name_is_rejected(tmp_path):
    with pytest.raises(AuthError, match="line break"):
        await connect(write_config(tmp_path, config({"as": "a\nb"}), SERVER="https://a.invalid"))
