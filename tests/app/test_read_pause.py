"""Paused connections lose no data, on both event loops, with and without TLS."""

import asyncio
import ssl

import pytest
import trustme
import uvloop

from scheduler.app.read_pause import pause_reads, resume_reads


async def exchange(*, tls, closes):
    server_tls = client_tls = None
    if tls:
        authority = trustme.CA()
        server_tls, client_tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        authority.issue_cert("127.0.0.1").configure_cert(server_tls)
        authority.configure_trust(client_tls)
    peers = asyncio.Queue()
    async with await asyncio.start_server(
        lambda _, peer: peers.put_nowait(peer), "127.0.0.1", 0, ssl=server_tls
    ) as server:
        reader, writer = await asyncio.open_connection(*server.sockets[0].getsockname(), ssl=client_tls)
        peer = await peers.get()
        paused = pause_reads([writer.transport])
        assert pause_reads([writer.transport]) == []
        reading = asyncio.create_task(reader.readexactly(3))
        for piece in (b"a", b"b", b"c"):
            peer.write(piece)
            await asyncio.sleep(0.01)
        if closes:
            peer.close()
        await asyncio.sleep(0.01)
        assert not reading.done()
        resume_reads(paused)
        data = await reading
        for end in (writer, peer):
            end.transport.abort()
        await asyncio.sleep(0.01)
        resume_reads(paused)
        return data


@pytest.mark.parametrize("closes", [False, True])
@pytest.mark.parametrize("tls", [False, True])
@pytest.mark.parametrize("loop", [asyncio.new_event_loop, uvloop.new_event_loop], ids=["asyncio", "uvloop"])
def test_data_arrives_only_after_the_pause(loop, tls, closes):
    with asyncio.Runner(loop_factory=loop) as runner:
        assert runner.run(exchange(tls=tls, closes=closes)) == b"abc"
