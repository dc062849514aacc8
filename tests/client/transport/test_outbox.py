"""A request with an obstacle is left out of the write, and the connection stays usable."""

from __future__ import annotations

import asyncio
import math

import pytest

from scheduler.client.errors import BindAbortedError
from scheduler.client.fencing import WriteFence
from scheduler.client.transport import frames
from tests.client.transport.test_http2 import BLOCK, Rig, settle
from tests.fakes.h2server import answer, settings


def send(rig, body, obstacle):
    permit = WriteFence(lambda: math.inf).permit(60.0, obstacle)
    return asyncio.create_task(rig.connection.exchange(BLOCK, body, 60.0, permit))


def kinds(rig):
    return [(one.kind, one.stream) for one in rig.sent() if one.stream]


async def test_only_the_request_with_the_obstacle_is_left_out():
    rig = Rig()
    first, stopped, last = (send(rig, b"{}", lambda reason=reason: reason) for reason in ("", "full", ""))
    with pytest.raises(BindAbortedError, match=r"^full$"):
        await stopped
    assert kinds(rig) == [(frames.HEADERS, 1), (frames.DATA, 1), (frames.HEADERS, 5), (frames.DATA, 5)]
    rig.hear(answer(1), answer(5))
    assert [(await task).status for task in (first, last)] == [200, 200]


async def test_its_stream_and_its_share_of_the_window_go_to_those_that_wait():
    rig = Rig()
    rig.hear(settings(streams=2))
    stopped = send(rig, bytes(frames.Window.DEFAULT), lambda: "full")
    await rig.begin(b"blocked", b"queued")
    await settle()
    assert isinstance(stopped.exception(), BindAbortedError)
    assert [one.payload for one in rig.sent() if one.kind == frames.DATA] == [b"blocked", b"queued"]


async def test_a_request_whose_body_waited_for_flow_control_is_reset():
    rig, reasons = Rig(), ["full", ""]
    rig.hear(settings(window=3))
    stopped = send(rig, b"12345", reasons.pop)
    await settle()
    rig.hear(frames.window_update(1, 9))
    with pytest.raises(BindAbortedError):
        await stopped
    assert kinds(rig) == [(frames.HEADERS, 1), (frames.DATA, 1), (frames.RST_STREAM, 1)]


async def test_a_stream_that_the_server_never_saw_is_not_reset():
    rig = Rig()
    rig.connection.begin(BLOCK, None, 60.0, lambda response: None)
    rig.connection.begin(BLOCK, b"{}", 60.0, lambda response: None, WriteFence(lambda: 9).permit(60.0, lambda: "full"))
    rig.connection._out.reset(3)
    await settle()
    assert kinds(rig) == [(frames.HEADERS, 1)]
