"""Packs and unpacks the files of a snapshot, within limits on their size."""

from __future__ import annotations

import io
import sys
import tarfile
from typing import TYPE_CHECKING, Any, BinaryIO, Final

from scheduler.assembly.errors import ManifestError
from scheduler.simulate.limits import MAX_UNPACKED_VALUES

if sys.version_info >= (3, 14):
    from compression import zstd
else:
    from backports import zstd

if TYPE_CHECKING:
    from collections.abc import Container, Iterator, Mapping

MAX_VALUES: Final = MAX_UNPACKED_VALUES
"""JSON values in a snapshot, counted by commas. A decoded value can take 50 times the memory of its text."""
_WINDOW_LOG: Final = 27
"""The largest window (as a power of two) that is unpacked: 128 MiB."""
_LEVEL: Final = 9
_CHUNK: Final = 2**20


class _Budget:
    """Counts bytes and JSON values, and raises ManifestError beyond the limits."""

    def __init__(self, source: str, max_bytes: int) -> None:
        self._source = source
        self._max_bytes = max_bytes
        self._bytes = self._values = 0

    def spend(self, *, size: int = 0, content: bytes = b"") -> None:
        self._bytes += size
        self._values += content.count(b",")
        if self._bytes > self._max_bytes or self._values > MAX_VALUES:
            limit = f"{MAX_VALUES:,} values" if self._values > MAX_VALUES else f"{self._max_bytes / 2**30:g} GiB"
            raise ManifestError(f"{self._source}: more than {limit} when unpacked, which is too large for a snapshot")


class _BoundedReader:
    """Reads at most `allowance` bytes, because tarfile loads extended headers of any size."""

    def __init__(self, stream: Any) -> None:
        self._stream = stream
        self.allowance = 2 * _CHUNK

    def read(self, size: int) -> bytes:
        data: bytes = self._stream.read(size)
        self.allowance -= len(data)
        if self.allowance < 0:
            raise tarfile.ReadError("a header is too large")
        return data


def pack(out: BinaryIO, files: Mapping[str, bytes], max_bytes: int) -> None:
    """Write `files` as a compressed archive. Raises ManifestError if `unpack` would reject its size."""
    budget = _Budget("the input", max_bytes)
    with (
        zstd.ZstdFile(out, "w", level=_LEVEL) as packed,
        tarfile.open(fileobj=packed, mode="w|", format=tarfile.PAX_FORMAT) as archive,
    ):
        for name, content in files.items():
            budget.spend(size=len(content), content=content)
            member = tarfile.TarInfo(name)
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))


def unpack(stream: BinaryIO, source: str, allowed: Container[str], max_bytes: int) -> Iterator[tuple[str, bytes]]:
    """Yield the name and content of each file, without seeking. Raises ManifestError, which names `source`."""
    options: dict[int, int] = {zstd.DecompressionParameter.window_log_max: _WINDOW_LOG}
    budget = _Budget(source, max_bytes)
    seen: set[str] = set()
    try:
        with zstd.ZstdFile(stream, "r", options=options) as unpacked:
            reader = _BoundedReader(unpacked)
            with tarfile.open(fileobj=reader, mode="r|", bufsize=_CHUNK) as archive:  # type: ignore[call-overload]
                for member in archive:
                    if not member.isreg() or member.size < 0 or member.name not in allowed:
                        raise ManifestError(f"{source}: {member.name[:80]!r} is not allowed in a snapshot")
                    if member.name in seen:
                        raise ManifestError(f"{source}: {member.name} appears twice in the snapshot")
                    seen.add(member.name)
                    budget.spend(size=member.size)
                    reader.allowance += member.size
                    yield member.name, _read(archive.extractfile(member), budget)
    except (tarfile.TarError, zstd.ZstdError, EOFError, RecursionError) as exc:
        raise ManifestError(f"{source}: incomplete snapshot: {exc}") from exc


def _read(file: BinaryIO, budget: _Budget) -> bytes:
    content = io.BytesIO()
    while chunk := file.read(_CHUNK):
        budget.spend(content=chunk)
        content.write(chunk)
    return content.getvalue()
