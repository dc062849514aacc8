"""Loopback servers that record how a client reached them: an HTTPS server, and an HTTP, HTTPS or SOCKS5 proxy."""

from __future__ import annotations

import asyncio
import ssl
from base64 import b64decode
from contextlib import asynccontextmanager, closing, suppress
from dataclasses import dataclass, field

import trustme
from aiohttp import web

CA = trustme.CA()
#: A name that only the proxy knows.
PROXIED_HOST = "api.cluster.invalid"


def server_context(issuer=CA, names=("127.0.0.1", "localhost", PROXIED_HOST)):
    """Return a server context with a certificate from `issuer`, which accepts client certificates from CA."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    issuer.issue_cert(*names).configure_cert(context)
    CA.configure_trust(context)
    context.verify_mode = ssl.CERT_OPTIONAL
    return context


def client_certificate(name):
    """Return a client certificate and its key as PEM text."""
    issued = CA.issue_cert("client.invalid", common_name=name)
    return issued.cert_chain_pems[0].bytes().decode(), issued.private_key_pem.bytes().decode()


@dataclass
class Endpoint:
    url: str = ""
    port: int = 0
    seen: list = field(default_factory=list)


@asynccontextmanager
async def identity_server(tls, accepts=lambda identity: True):
    """Serve each request's identity (certificate name and credential headers) as a line of JSON, or 401."""
    endpoint = Endpoint()

    async def handle(request):
        identity = {
            name.lower(): request.headers.getall(name)
            for name in request.headers
            if name.lower().startswith(("authorization", "proxy-authorization", "impersonate-"))
        }
        if peer := request.get_extra_info("peercert"):
            identity["certificate"] = dict(part[0] for part in peer["subject"])["commonName"]
        if not request.raw_path.startswith("/"):
            identity["target"] = request.raw_path
        endpoint.seen.append(identity)
        if not accepts(identity):
            return web.Response(status=401)
        socket = web.WebSocketResponse(protocols=["v4.channel.k8s.io"])
        if socket.can_prepare(request):
            await socket.prepare(request)
            await socket.receive()
            return socket
        response = web.json_response(identity)
        response.text += "\n"
        return response

    runner = web.ServerRunner(web.Server(handle))
    await runner.setup()
    await web.TCPSite(runner, "127.0.0.1", 0, ssl_context=tls).start()
    endpoint.port = runner.addresses[0][1]
    endpoint.url = f"{'https' if tls else 'http'}://127.0.0.1:{endpoint.port}"
    try:
        yield endpoint
    finally:
        await runner.cleanup()


@asynccontextmanager
async def proxy_server(scheme, port):
    """Tunnel every request to `port` on loopback, and record (requested host, "user:password")."""
    endpoint, tasks = Endpoint(), []

    async def handle(reader, writer):
        tasks.append(asyncio.current_task())
        with closing(writer):
            endpoint.seen.append(await (_accept_socks if scheme == "socks5" else _accept_connect)(reader, writer))
            far_reader, far_writer = await asyncio.open_connection("127.0.0.1", port)
            await asyncio.gather(_pipe(reader, far_writer), _pipe(far_reader, writer))

    tls = server_context() if scheme == "https" else None
    async with await asyncio.start_server(handle, "127.0.0.1", 0, ssl=tls) as server:
        endpoint.port = server.sockets[0].getsockname()[1]
        endpoint.url = f"{scheme}://127.0.0.1:{endpoint.port}"
        yield endpoint
        await asyncio.wait_for(asyncio.gather(*tasks), 30)  # fails if the client leaks a tunnel


async def _accept_connect(reader, writer):
    first, *lines = (await reader.readuntil(b"\r\n\r\n")).decode().splitlines()
    logins = [b64decode(line.split()[-1]).decode() for line in lines if line.startswith("Proxy-Authorization")]
    writer.write(b"HTTP/1.1 200 OK\r\n\r\n")
    return first.split()[1].rpartition(":")[0], "".join(logins)


async def _accept_socks(reader, writer):
    async def counted(skip=0):
        return (await reader.readexactly((await reader.readexactly(skip + 1))[-1])).decode()

    login = ""
    if "\x02" in await counted(skip=1):
        writer.write(b"\x05\x02")
        login = f"{await counted(skip=1)}:{await counted()}"
        writer.write(b"\x01\x00")
    else:
        writer.write(b"\x05\x00")
    by_name = (await reader.readexactly(4))[3] == 3
    host = await counted() if by_name else ".".join(map(str, await reader.readexactly(4)))
    await reader.readexactly(2)
    writer.write(b"\x05\x00\x00\x01" + bytes(6))
    return host, login


async def _pipe(reader, writer):
    with closing(writer), suppress(OSError):
        while (data := await reader.read(2**16)) and not writer.is_closing():
            writer.write(data)
