"""Splitting bytes into HTTP/2 frames."""

from __future__ import annotations

import pytest

from scheduler.client.transport import frames
from scheduler.client.transport.framereader import FrameReader


def read(data):
    found = []
    FrameReader(lambda *frame: found.append(frame)).feed(data)
    return found


def test_a_header_block_is_delivered_whole_with_the_flags_of_its_first_frame():
    data = frames.header_frames(3, b"abcdefg", 2, ends_stream=True)
    assert read(data[:-1]) == []
    assert read(data) == [(frames.HEADERS, frames.END_STREAM, 3, b"abcdefg")]


@pytest.mark.parametrize("kind", [frames.GOAWAY, frames.RST_STREAM, frames.WINDOW_UPDATE, frames.PING])
def test_a_truncated_control_frame_is_rejected(kind):
    """A truncated GOAWAY would otherwise say that the server has processed no request."""
    with pytest.raises(frames.FrameError, match="has 3 bytes"):
        read(frames.frame(kind, 0, 0, bytes(3)))
