"""A proxy that shows a scheduler only its own lane of the cluster, and decides two of kube-scheduler's races."""

from __future__ import annotations

import asyncio
import re
from contextlib import suppress
from typing import TYPE_CHECKING
from urllib.parse import urlencode

from e2e.faults import FaultyApiServer
from e2e.gangs.manifests import LANE

if TYPE_CHECKING:
    from pathlib import Path

_LISTED = re.compile(r"GET /\S+/(nodes|pods|podgroups)")
_EVICTION = re.compile(r"DELETE /\S+/pods/\S+")
_GROUP_STATUS = re.compile(r"PATCH /\S+/podgroups/\S+/status")
_WATCH_HEAD_START = 0.5


class LaneProxy(FaultyApiServer):
    """Adds the lane's label selector to lists and watches.

    Evictions wait for `release`, so they always outlast the attempt that started them. The response to a group's
    success is delayed, so the scheduler sees the condition before it tries the surplus members.
    """

    def __init__(self, lane: str, kubeconfig: Path, certificate: Path, key: Path) -> None:
        super().__init__(kubeconfig, certificate, key)
        self._selector = urlencode({"labelSelector": f"{LANE}={lane}"})
        self._evictions = asyncio.Event()
        self.holding = False
        """Whether an eviction is waiting."""

    def release(self) -> None:
        """Let evictions pass until `hold`."""
        self.holding = False
        self._loop.call_soon_threadsafe(self._evictions.set)

    def hold(self) -> None:
        """Make further evictions wait."""
        self._loop.call_soon_threadsafe(self._evictions.clear)

    async def _talk(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with suppress(OSError):
            back, forth = await asyncio.open_connection(self._upstream.hostname, self._upstream.port, ssl=self._client)
            delays: list[float] = []
            flows = [
                asyncio.create_task(self._requests(reader, forth, delays)),
                asyncio.create_task(_responses(back, writer, delays)),
            ]
            try:
                await asyncio.wait(flows, return_when=asyncio.FIRST_COMPLETED)
            finally:
                for flow in flows:
                    flow.cancel()
                forth.transport.abort()
                writer.transport.abort()
                await asyncio.gather(*flows, return_exceptions=True)
        writer.transport.abort()

    async def _requests(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter, delays: list[float]) -> None:
        while True:
            line, _, fields = (await reader.readuntil(b"\r\n\r\n")).partition(b"\r\n")
            length = re.search(rb"(?im)^content-length: *(\d+)", fields)
            body = await reader.readexactly(int(length[1]) if length else 0)
            request, _, version = line.decode().rpartition(" ")
            route, _, query = request.partition("?")
            if _LISTED.fullmatch(route):
                request = f"{route}?{self._selector}&{query}"
            elif _EVICTION.fullmatch(route) and not self._evictions.is_set():
                self.holding = True
                await self._evictions.wait()
            elif _GROUP_STATUS.fullmatch(route) and b'"True"' in body:
                delays.append(_WATCH_HEAD_START)
            writer.write(f"{request} {version}\r\n".encode() + fields + body)


async def _responses(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, delays: list[float]) -> None:
    while data := await reader.read(2**16):
        if delays:
            await asyncio.sleep(delays.pop())
        writer.write(data)
        await writer.drain()
