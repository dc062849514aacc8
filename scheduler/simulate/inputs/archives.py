"""Reads compressed files, and tar and zip archives, in memory and within the size limits."""

from __future__ import annotations

import io
import re
import sys
import tarfile
import zipfile
import zlib
from contextlib import contextmanager
from importlib import import_module
from pathlib import PurePosixPath
from typing import TYPE_CHECKING, Any, BinaryIO, Final, Self

from scheduler.assembly.errors import ManifestError
from scheduler.simulate import limits

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

_CHUNK: Final = 1 << 16
_MAX_HEADER: Final = 1 << 21
"""The most bytes between two files of a tar archive. tarfile loads extended headers of any size."""
_ZSTD: Final = "compression.zstd" if sys.version_info >= (3, 14) else "backports.zstd"
_COMPRESSIONS: Final = {
    "gzip": re.compile(rb"\x1f\x8b"),
    "bz2": re.compile(rb"BZh[1-9]1AY&SY"),
    "lzma": re.compile(rb"\xfd7zXZ\x00"),
    _ZSTD: re.compile(rb"\x28\xb5\x2f\xfd"),
}
"""The first bytes of each format, by the module that reads it."""
_TAR: Final = re.compile(rb".{257}ustar(\x00|  \x00)", re.DOTALL)
_ZIP: Final = (b"PK\x03\x04", b"PK\x05\x06")
_ERRORS: Final[tuple[type[Exception], ...]] = (
    *(tarfile.TarError, zipfile.BadZipFile, zlib.error),
    *(EOFError, OSError, ValueError, NotImplementedError, RecursionError),
)
"""The exceptions that the archive and compression libraries raise for damaged input."""
_SNAPSHOT_HEAD: Final = "snapshot.json"

Members = dict[PurePosixPath, bytes | None]
"""The content of an archive's files by path. It is None for links, special files and unwanted files."""


class IsSnapshotError(Exception):
    """The archive is a snapshot, which has its own reader."""


class Unpacker:
    """Unpacks the files of one input, which share the limits. Raises ManifestError if they are damaged or too large."""

    def __init__(self, source: str) -> None:
        self._source = source
        self._kept = self._values = self._scanned = self._files = 0

    def unpack(self, stream: BinaryIO, wanted: Callable[[PurePosixPath], bool]) -> bytes | Members:
        """Return the files of an archive, or else the decompressed content. `stream` must be seekable and at its start.

        Raises IsSnapshotError.
        """
        head = stream.read(tarfile.BLOCKSIZE)
        stream.seek(0)
        module = next((name for name, magic in _COMPRESSIONS.items() if magic.match(head)), "")
        with self._errors(self._source, module):
            if head.startswith(_ZIP):
                return self._zip_members(stream, wanted)
            if not module:
                return self._tar_members(stream, wanted) if _TAR.match(head) else stream.read()
            with import_module(module).open(stream) as unpacked:
                is_tar = _TAR.match(unpacked.read(tarfile.BLOCKSIZE))
                unpacked.seek(0)
                if is_tar:
                    return self._tar_members(unpacked, wanted, may_be_snapshot=module == _ZSTD)
                return self._read(unpacked)

    def gunzip(self, source: str, content: bytes) -> bytes:
        """Decompress one file of a directory or archive."""
        with self._errors(source, "gzip"), import_module("gzip").open(io.BytesIO(content)) as unpacked:
            return self._read(unpacked)

    @contextmanager
    def _errors(self, source: str, module: str) -> Iterator[None]:
        errors = _ERRORS
        if module in ("lzma", _ZSTD):
            try:
                errors += (getattr(import_module(module), "LZMAError" if module == "lzma" else "ZstdError"),)
            except ImportError as exc:
                raise ManifestError(f"{source}: this Python lacks the {module} module; unpack the file first") from exc
        try:
            yield
        except ManifestError:
            raise
        except errors as exc:
            what = "snapshot or archive" if module == _ZSTD else "or damaged archive"
            raise ManifestError(f"{source}: incomplete {what}: {exc}") from exc

    def _tar_members(
        self, stream: BinaryIO, wanted: Callable[[PurePosixPath], bool], *, may_be_snapshot: bool = False
    ) -> Members:
        members: Members = {}
        reader = _HeaderLimit(stream)
        with tarfile.open(fileobj=reader, mode="r|", bufsize=_CHUNK, tarinfo=_StrictHeader) as archive:  # type: ignore[call-overload]
            while (member := archive.next()) is not None:
                archive.members.clear()  # tarfile would keep every header
                if may_be_snapshot and member.name == _SNAPSHOT_HEAD:
                    raise IsSnapshotError
                if member.size < 0:
                    raise tarfile.ReadError("a file has a negative size")
                self._count(member.size + member.offset_data - member.offset, member.name)
                reader.allowance = member.size + _MAX_HEADER
                if not member.isdir():
                    path = _path(member.name)
                    is_read = member.isreg() and wanted(path)
                    members[path] = self._read(archive.extractfile(member), member.size) if is_read else None
            while chunk := archive.fileobj.read(_CHUNK):  # the compression's checksum is at the end
                if chunk.strip(b"\0"):
                    raise tarfile.ReadError("there is data after its end")
        return members

    def _zip_members(self, stream: BinaryIO, wanted: Callable[[PurePosixPath], bool]) -> Members:
        members: Members = {}
        with zipfile.ZipFile(stream) as archive:
            for member in archive.infolist():
                self._count(0, member.filename)
                path = _path(member.filename)
                if member.filename.endswith(("/", "\\")):
                    continue
                members[path] = None
                if not wanted(path) or member.external_attr >> 28 == 0o12:  # a symbolic link
                    continue
                # zipfile cannot bound the output of the other methods.
                if member.flag_bits & 1 or member.compress_type not in (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED):
                    raise ManifestError(f"{self._source}: encrypted, or not compressed with deflate; unpack it first")
                with archive.open(member) as file:
                    members[path] = self._read(file, member.file_size)
        return members

    def _count(self, size: int, name: str) -> None:
        self._scanned += size
        self._kept += len(name)
        self._files += 1
        self._check_size(self._scanned, limits.MAX_ARCHIVE_BYTES, "in all")
        self._check(self._files, limits.MAX_ARCHIVE_FILES, "files")
        self._check_size(self._kept, limits.MAX_UNPACKED_BYTES, "of manifests")

    def _read(self, file: Any, declared_size: int = 0) -> bytes:
        self._check_size(declared_size, limits.MAX_UNPACKED_BYTES, "of manifests")
        content = io.BytesIO()
        while chunk := file.read(_CHUNK):
            self._kept += len(chunk)
            self._values += chunk.count(b",")
            self._check_size(self._kept, limits.MAX_UNPACKED_BYTES, "of manifests")
            self._check(self._values, limits.MAX_UNPACKED_VALUES, "values")
            content.write(chunk)
        return content.getvalue()

    def _check(self, count: int, limit: int, what: str) -> None:
        if count > limit:
            raise ManifestError(f"{self._source}: more than {limit:,} {what} when unpacked")

    def _check_size(self, size: int, limit: int, what: str) -> None:
        if size > limit:
            raise ManifestError(f"{self._source}: more than {limit / 2**30:g} GiB {what} when unpacked")


class _HeaderLimit:
    """Reads at most `allowance` bytes."""

    def __init__(self, stream: BinaryIO) -> None:
        self._stream = stream
        self.allowance = _MAX_HEADER

    def read(self, size: int) -> bytes:
        data = self._stream.read(size)
        self.allowance -= len(data)
        if self.allowance < 0:
            raise tarfile.ReadError("a header is too large")
        return data


class _StrictHeader(tarfile.TarInfo):
    """Rejects a missing or damaged header, which tarfile takes for the end of the archive."""

    @classmethod
    def fromtarfile(cls, archive: tarfile.TarFile) -> Self:
        try:
            return super().fromtarfile(archive)
        except tarfile.EOFHeaderError:  # type: ignore[attr-defined]
            raise
        except tarfile.HeaderError as exc:
            raise tarfile.ReadError(str(exc)) from exc


def _path(name: str) -> PurePosixPath:
    """Return a member's relative path. Some Windows tools separate its parts with backslashes."""
    return PurePosixPath(name.replace("\\", "/").lstrip("/"))
