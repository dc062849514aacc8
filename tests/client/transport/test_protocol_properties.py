"""Seeded property tests of the HTTP/1.1, HTTP/2 and HPACK code against h11, h2 and hpack."""

from __future__ import annotations

import asyncio
import random

import h2.config
import h2.connection
import h2.events
import h2.settings
import h11
import hpack
import pytest

from e2e.fuzz import protocols
from scheduler.client.transport.frames import FrameError, settings_in
from scheduler.client.transport.hpack import HeaderError, path_field, read_head, request_fields
from scheduler.client.transport.http1 import HttpResponse
from scheduler.client.transport.http2 import Http2Connection

HEAD = b"HTTP/1.1 200 OK\r\n"


def test_http1_reads_what_h11_writes_and_accepts_no_prefix_of_it():
    rng = random.Random(1)
    for _ in range(200):
        server = h11.Connection(h11.SERVER)
        server.receive_data(b"GET / HTTP/1.1\r\nHost: h\r\n\r\n")
        server.next_event()
        chunks = [bytes(rng.choices(b"\r\n0a", k=rng.randint(1, 40))) for _ in range(rng.randrange(4))]
        status, body = rng.choice([200, 201, 307, 409, 504]), b"".join(chunks)
        head = h11.Response(status_code=status, headers=rng.choice([[], [("content-LENGTH", str(len(body)))]]))
        data = b"".join(map(server.send, [head, *map(h11.Data, chunks), h11.EndOfMessage()]))
        assert protocols.parse_http1(data, rng.randint(1, 99)) == HttpResponse(status, body)
        assert protocols.parse_http1(data[: rng.randrange(len(data))], 99) is None


@pytest.mark.parametrize("huffman", [True, False])
def test_hpack_reads_every_status_that_the_library_encodes(huffman):
    rng = random.Random(2)
    for status in range(100, 600):
        encoder, after = hpack.Encoder(), str(rng.randrange(1000))
        encoder.header_table_size = 0
        fields = [(":status", str(status)), ("x", rng.randbytes(rng.randrange(150))), ("retry-after", after)]
        block = encoder.encode([(*field, rng.random() < 0.5) for field in fields], huffman=huffman)
        assert read_head(block) == (status, after if status >= 400 else "")


@pytest.mark.parametrize("name", [b"\x07:status", bytes.fromhex("85b8848d36a3")], ids=["plain", "Huffman"])
def test_hpack_reads_a_status_whose_name_is_spelled_out(name):
    block = b"\x00" + name + b"\x03201"
    assert hpack.Decoder().decode(block) == [(":status", "201")]
    assert read_head(block) == (201, "")


@pytest.mark.parametrize("seed", range(10))
async def test_http2_exchanges_random_requests_with_h2(seed):
    """h2 raises on any violation of framing, stream states or flow control."""
    rng = random.Random(seed)
    server = h2.connection.H2Connection(h2.config.H2Configuration(client_side=False))
    server.initiate_connection()
    codes = h2.settings.SettingCodes
    server.update_settings(
        {codes.MAX_CONCURRENT_STREAMS: rng.randint(1, 9), codes.INITIAL_WINDOW_SIZE: rng.randint(999, 99_999)}
    )
    connection = Http2Connection()
    transport = protocols.MemoryTransport(connection)
    transport.deliver(server.data_to_send(), 99)
    before, after = request_fields("PATCH", "h", {"Authorization": "t" * rng.choice([1, 127, 40_000])})
    bodies = [rng.randbytes(rng.choice([0, 9, 16_384, 70_000])) for _ in range(12)]
    responses = asyncio.gather(*(connection.exchange(before + path_field("/") + after, body, 60.0) for body in bodies))
    while not responses.done():
        await asyncio.sleep(0)
        data, transport.written = transport.written, b""
        for event in server.receive_data(data):
            if isinstance(event, h2.events.RequestReceived):
                server.send_headers(event.stream_id, [(":status", "201")])
            elif isinstance(event, h2.events.DataReceived):
                server.acknowledge_received_data(event.flow_controlled_length, event.stream_id)
                for part in (event.data[:9000], event.data[9000:]):
                    server.send_data(event.stream_id, part, pad_length=rng.choice([None, 0, 200]))
            elif isinstance(event, h2.events.StreamEnded):
                server.end_stream(event.stream_id)
        transport.deliver(server.data_to_send(), rng.randint(99, 30_000))
    assert await responses == [HttpResponse(201, body) for body in bodies]


@pytest.mark.parametrize("setting", ["000500000000", "000501000000", "000480000000"])
def test_http2_rejects_settings_that_are_out_of_range(setting):
    with pytest.raises(FrameError, match="out of range"):
        settings_in(bytes.fromhex(setting))


MALFORMED = {
    "a length of 5,000 digits": HEAD + b"Content-Length: " + b"1" * 5000 + b"\r\n\r\n",
    "two lengths": HEAD + b"Content-Length: 2\r\nContent-Length: 1\r\n\r\nok",
    "a status of four digits": b"HTTP/1.1 2000 OK\r\n\r\n",
    "only interim responses": b"HTTP/1.1 100 \r\n\r\n" * 3000,
    "a bare line feed": HEAD + b"A: b\nContent-Length: 1\r\n\r\nok",
    "a folded line": HEAD + b"Transfer-Encoding:\r\n chunked\r\n\r\n0\r\n\r\n",
    "a chunk size with 0x": HEAD + b"Transfer-Encoding: chunked\r\n\r\n0x2\r\nok\r\n0\r\n\r\n",
}


@pytest.mark.parametrize("data", MALFORMED.values(), ids=MALFORMED.keys())
def test_http1_rejects(data):
    assert protocols.parse_http1(data, len(data)) is None


@pytest.mark.parametrize(
    "status", [b"7", b"0200", b"2" * 5000, b"\xff\x10\x01"], ids=["short", "zero", "long", "not Huffman"]
)
def test_hpack_rejects_a_malformed_status(status):
    with pytest.raises(HeaderError):
        read_head(hpack.Encoder().encode([(b":status", status)], huffman=False))


@pytest.mark.parametrize(
    ("target", "function", "wrong"),
    [
        ("http1", "ResponseReader.feed", HttpResponse(200, b"wrong")),
        ("http2", "Http2Connection._fail", None),
        ("hpack", "read_head", (201, "")),
    ],
)
def test_a_fuzz_target_detects_a_broken_parser(monkeypatch, target, function, wrong):
    check, data = protocols.TARGETS[target], protocols.SEEDS[target][0]
    check(data)
    monkeypatch.setattr(f"e2e.fuzz.protocols.{function}", lambda *_: wrong)
    with pytest.raises(AssertionError):
        check(data)
