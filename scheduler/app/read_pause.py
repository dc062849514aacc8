"""Pauses reading from connections, so that their data accumulates in the kernel and is read in one batch."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    import asyncio
    from collections.abc import Iterable


def pause_reads(transports: Iterable[asyncio.Transport]) -> list[asyncio.Transport]:
    """Pause the transports that are reading, and return them. One that its protocol has paused is left alone."""
    paused = [transport for transport in transports if not transport.is_closing() and transport.is_reading()]
    for transport in paused:
        transport.pause_reading()
        _limit_tls_buffer(transport, 1)
    return paused


def resume_reads(paused: Iterable[asyncio.Transport]) -> None:
    """Undo `pause_reads`."""
    for transport in paused:
        if not transport.is_closing():
            _limit_tls_buffer(transport, None)
            transport.resume_reading()


def _limit_tls_buffer(transport: asyncio.Transport, size: int | None) -> None:
    """Limit the read-ahead of a paused TLS transport, which otherwise wakes the loop for every record."""
    if hasattr(transport, "set_read_buffer_limits"):
        transport.set_read_buffer_limits(high=size)
