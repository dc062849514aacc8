"""Connections through each kind of proxy, on both event loops."""

import asyncio
import socket

import pytest
import trustme
import uvloop

from scheduler.client.auth import Connection
from scheduler.client.errors import ConnectError
from scheduler.client.tls import ClientTls
from scheduler.client.transport.dialer import Dialer
from tests.fakes.network import CA, PROXIED_HOST, identity_server, proxy_server, server_context

GREETING = bytes(range(256)) * 4096


@pytest.fixture
def tls(tmp_path):
    CA.cert_pem.write_to_path(tmp_path / "ca")
    return ClientTls(str(tmp_path / "ca"))


class Greeter(asyncio.Protocol):
    """Sends first, as an HTTP/2 server does."""

    def connection_made(self, transport):
        transport.write(GREETING)


class Listener(asyncio.Protocol):
    def connection_made(self, transport):
        self.transport, self.reader = transport, asyncio.StreamReader()

    def data_received(self, data):
        self.reader.feed_data(data)


@pytest.mark.parametrize("loop", [asyncio.new_event_loop, uvloop.new_event_loop], ids=["asyncio", "uvloop"])
@pytest.mark.parametrize("scheme", ["http", "https", "socks5"])
def test_a_proxy_tunnels_http2_with_a_login_and_resolves_the_name(tls, scheme, loop):
    async def main():
        context = server_context()
        context.set_alpn_protocols(["h2"])
        server = await asyncio.get_running_loop().create_server(Greeter, "127.0.0.1", 0, ssl=context)
        async with server, proxy_server(scheme, server.sockets[0].getsockname()[1]) as proxy:
            connection = Connection(f"https://{PROXIED_HOST}", proxy=proxy.url.replace("//", "//me:p%40ss@"), tls=tls)
            listener = await Dialer(connection).open(Listener, http2=True)
            assert listener.transport.get_extra_info("ssl_object").selected_alpn_protocol() == "h2"
            assert await listener.reader.readexactly(len(GREETING)) == GREETING
            listener.transport.abort()
        assert proxy.seen == [(PROXIED_HOST, "me:p@ss")]

    with asyncio.Runner(loop_factory=loop) as runner:
        runner.run(main())


@pytest.mark.parametrize("scheme", ["http", "https", "socks5"])
async def test_the_server_is_verified_behind_a_proxy(tls, scheme):
    async with identity_server(server_context(trustme.CA())) as server, proxy_server(scheme, server.port) as proxy:
        with pytest.raises(ConnectError, match="CERTIFICATE_VERIFY_FAILED"):
            await Dialer(Connection(server.url, proxy=proxy.url, tls=tls)).open(Listener)


@pytest.mark.parametrize("scheme", ["http", "https", "socks5"])
async def test_a_silent_proxy_times_out_and_is_named_without_its_password(tls, scheme):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        address = f"127.0.0.1:{silent.getsockname()[1]}"
        dialer = Dialer(Connection(f"https://{PROXIED_HOST}", proxy=f"{scheme}://me:secret@{address}", tls=tls))
        with pytest.raises(ConnectError) as raised:
            await dialer.open(Listener, 0.1)
    assert str(raised.value) == f"TimeoutError (through proxy {scheme}://{address})"


async def test_a_rotated_ca_replaces_the_old_one_at_the_next_connection(tls, tmp_path):
    successor = trustme.CA()
    successor.cert_pem.write_to_path(tmp_path / "ca")
    async with identity_server(server_context(successor)) as new, identity_server(server_context()) as old:
        (await Dialer(Connection(new.url, tls=tls)).open(Listener)).transport.abort()
        with pytest.raises(ConnectError, match="CERTIFICATE_VERIFY_FAILED"):
            await Dialer(Connection(old.url, tls=tls)).open(Listener)


@pytest.mark.parametrize("scheme", ["http", "socks5"])
@pytest.mark.parametrize(
    "reply", [b"", b"\r\n\r\n", b"SSH 200\r\n\r\n", b"HTTP/1.1 407 Log in\r\n\r\n", GREETING], ids=len
)
async def test_any_bad_reply_of_a_proxy_is_a_connect_error(tls, scheme, reply):
    async def handle(reader, writer):
        await reader.read(1)
        writer.write(reply)
        writer.transport.abort()

    async with await asyncio.start_server(handle, "127.0.0.1", 0) as server:
        proxy = f"{scheme}://127.0.0.1:{server.sockets[0].getsockname()[1]}"
        with pytest.raises(ConnectError, match="through proxy"):
            await Dialer(Connection(f"https://{PROXIED_HOST}", proxy=proxy, tls=tls)).open(Listener)
