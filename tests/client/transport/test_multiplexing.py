"""One connection for all requests: when another one is made, and what is sent again."""

from __future__ import annotations

import asyncio

import pytest

from scheduler.client.errors import ConnectError, TransportError
from scheduler.client.transport.http1 import HttpResponse
from scheduler.client.transport.multiplexing import Multiplexer
from scheduler.client.transport.streams import StaleError, UnprocessedError


class Connection:
    """Answers with what it was given, in turn; the last one again and again."""

    def __init__(self, *outcomes, agreed=True, silence=0.0):
        self.outcomes = list(outcomes) or [HttpResponse(200, b"ok")]
        self.agreed = agreed
        self.usable = True
        self.full = False
        self.silence = silence
        self.closed = False
        self.requests = []

    def idle(self, now):
        return self.silence

    def close(self):
        self.closed, self.usable = True, False

    def begin(self, block, body, within, heard, permit):
        self.requests.append((block, body))
        heard(self.outcomes[0])
        return self.usable

    async def exchange(self, block, body, within, permit):
        self.requests.append((block, body))
        await asyncio.sleep(0)
        outcome = self.outcomes.pop(0) if len(self.outcomes) > 1 else self.outcomes[0]
        if isinstance(outcome, Exception):
            self.usable = False
            raise outcome
        return outcome


class Sender:
    def __init__(self, *connections):
        self.left = list(connections)
        self.made = []
        self.multiplexer = Multiplexer(
            self.connect,
            authority="h",
            headers={"Accept": "x"},
            repeatable=frozenset({"GET"}),
            longest_idle=60.0,
        )

    async def connect(self, within):
        await asyncio.sleep(0)
        self.made.append(self.left.pop(0))
        return self.made[-1]

    async def send(self, method="GET", path="/", *, headers=None, body=None):
        return await self.multiplexer.send(
            method, path, headers=headers or {}, body=body, within=5.0, otherwise=self.send_otherwise
        )

    async def send_otherwise(self):
        return "otherwise"


async def test_requests_share_the_connection_whoever_comes_first():
    sender = Sender(Connection())
    answers = await asyncio.gather(*(sender.send() for _ in range(5)))
    assert [one.body for one in answers] == [b"ok"] * 5
    assert len(sender.made) == 1


async def test_a_request_as_it_is_sent():
    sender = Sender(Connection())
    await sender.send("POST", "/p", headers={"Content-Type": "j"}, body=b"{}")
    block = b"\x83\x87\x01\x01h\x04\x02/p\x10\x06accept\x01x\x10\x0ccontent-type\x01j"
    assert sender.made[0].requests == [(block, b"{}")]


async def test_credentials_that_change_are_sent_as_they_are_now():
    sender = Sender(Connection())
    for number in range(70):
        await sender.send(headers={"Authorization": f"t{number}"})
    assert [block.rpartition(b"t")[2] for block, _ in sender.made[0].requests] == [b"%d" % n for n in range(70)]


async def test_a_server_that_does_not_speak_it_gets_no_request():
    sender = Sender(Connection(agreed=False))
    assert await sender.send() == "otherwise"
    assert (sender.made[0].requests, sender.made[0].closed) == ([], True)


@pytest.mark.parametrize("method", ["GET", "POST"])
async def test_what_the_server_did_not_begin_with_is_sent_again_whatever_it_is(method):
    sender = Sender(Connection(UnprocessedError()), Connection())
    assert (await sender.send(method)).body == b"ok"


@pytest.mark.looptime
async def test_goaway_does_not_use_up_the_attempts_of_an_unprocessed_request():
    sender = Sender(*(Connection(UnprocessedError()) for _ in range(20)), Connection())
    assert (await sender.send("POST")).body == b"ok"


@pytest.mark.looptime
async def test_a_request_that_is_never_accepted_fails_at_its_deadline():
    sender = Sender(*(Connection(UnprocessedError("no room")) for _ in range(60)))
    with pytest.raises(ConnectError, match="no room"):
        await sender.send()
    assert asyncio.get_running_loop().time() == pytest.approx(5.0)


@pytest.mark.looptime
async def test_the_wait_for_another_requests_connect_ends_at_the_deadline():
    class Unreachable(Sender):
        async def connect(self, within):
            await asyncio.sleep(within)
            raise ConnectError("timed out")

    async def fails_at(within):
        with pytest.raises(ConnectError):
            await sender.multiplexer.send("GET", "/", headers={}, body=None, within=within, otherwise=None)
        return asyncio.get_running_loop().time()

    sender = Unreachable()
    assert await asyncio.gather(fails_at(10), fails_at(1), fails_at(12)) == pytest.approx([10, 1, 12])


async def test_http2_is_offered_only_once_to_a_server_that_declines_it():
    sender = Sender(Connection(agreed=False))
    assert await asyncio.gather(sender.send(), sender.send()) == ["otherwise"] * 2


async def test_only_what_may_be_repeated_is_sent_again_where_a_kept_connection_was_closed():
    sender = Sender(Connection(StaleError()), Connection(StaleError()), Connection())
    assert (await sender.send("GET")).body == b"ok"
    sender = Sender(Connection(StaleError()), Connection())
    with pytest.raises(TransportError, match="closed the connection"):
        await sender.send("POST")


@pytest.mark.parametrize("problem", [TransportError("lost"), TimeoutError()])
async def test_where_the_outcome_is_unknown_nothing_is_sent_again(problem):
    sender = Sender(Connection(problem), Connection())
    with pytest.raises(type(problem)):
        await sender.send()
    assert len(sender.made) == 1
    assert (await sender.send()).body == b"ok"


async def test_a_connection_that_was_idle_too_long_is_not_used_again():
    sender = Sender(Connection(silence=61.0), Connection())
    await sender.send()
    await sender.send()
    assert [one.closed for one in sender.made] == [True, False]


async def test_a_connection_with_requests_under_way_is_left_to_end():
    busy = Connection()
    sender = Sender(busy, Connection())
    await sender.send()
    busy.usable = False
    await sender.send()
    assert not busy.closed


async def test_a_full_connection_gets_company_up_to_a_limit():
    sender = Sender(*(Connection() for _ in range(5)))
    for _ in range(5):
        await sender.send()
        sender.made[-1].full = True
    assert [len(one.requests) for one in sender.made] == [1, 1, 1, 2]
    sender.made[0].full = False
    await sender.send()
    assert len(sender.made[0].requests) == 2


async def test_a_full_connection_is_used_if_no_other_can_be_opened():
    async def refuse(within):
        tries.append(within)
        raise ConnectError("refused")

    sender, tries = Sender(Connection()), []
    await sender.send()
    sender.made[0].full, sender.multiplexer._connect = True, refuse
    assert [(await sender.send()).body for _ in range(3)] == [b"ok"] * 3
    assert tries == [1.0]


async def test_closing_ends_the_connection():
    sender = Sender(Connection())
    sender.multiplexer.close()
    await sender.send()
    sender.multiplexer.close()
    assert sender.made[0].closed


async def test_without_a_connection_nothing_is_begun():
    sender, heard = Sender(Connection(HttpResponse(200, b"ok"))), []

    def begin():
        return sender.multiplexer.begin("POST", "/p", headers={}, body=b"{}", within=5.0, heard=heard.append)

    assert not begin()
    await sender.send("POST", "/p", body=b"{}")
    assert begin()
    assert heard == [HttpResponse(200, b"ok")]
    (first, second) = sender.made[0].requests
    assert first == second
    sender.made[0].silence = 61.0
    assert not begin()
