"""Opens one `-f` input, whatever its form, and yields the documents of its files."""

from __future__ import annotations

import io
import sys
from pathlib import Path, PurePosixPath
from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.assembly.errors import ManifestError
from scheduler.simulate.inputs.archives import IsSnapshotError, Unpacker
from scheduler.simulate.inputs.directories import ARCHIVE, GZIP, archive_files, is_manifest, manifest_files
from scheduler.simulate.inputs.documents import parse_documents
from scheduler.simulate.inputs.dump_files import DumpFiles, omissions
from scheduler.simulate.inputs.dump_logs import without_logs
from scheduler.simulate.inputs.layouts import CLUSTER_INFO, is_dump
from scheduler.simulate.inputs.snapshots import take_snapshot

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from scheduler.simulate.findings import Finding
    from scheduler.simulate.inputs.archives import Members
    from scheduler.simulate.inputs.collection import Manifests
    from scheduler.simulate.inputs.dump_files import Document
    from scheduler.simulate.progress import Progress

STDIN: Final = "-"


class File(NamedTuple):
    """The documents of one file. `in_dump` is whether a known tool wrote it."""

    documents: Iterator[Document]
    in_dump: bool = False


class Source:
    """One input. Reading it adds findings to `found`, and all the content of a snapshot."""

    def __init__(self, path: str, found: Manifests, progress: Progress) -> None:
        self.name = "standard input" if path == STDIN else path
        self._path, self._found, self._progress = path, found, progress
        self._unpacker = Unpacker(self.name)

    def files(self, *, recursive: bool) -> Iterator[File]:
        """Yield the files. Consume each one's documents before the next. Raises ManifestError."""
        try:
            if self._path == STDIN:
                yield from self._stream(sys.stdin.buffer.read())
            elif (root := Path(self._path)).is_dir():
                yield from self._directory(root, recursive=recursive or is_dump(root))
            else:
                with manifest_files(self._path, [])[0].open("rb") as stream:
                    yield from self._stream(stream if stream.seekable() else stream.read())
        except OSError as exc:
            raise ManifestError(f"{exc.filename or self.name}: {exc.strerror or exc}") from exc

    def _stream(self, stream: io.BufferedReader | bytes) -> Iterator[File]:
        self._progress(f"reading {self.name}", 0, None)
        if isinstance(stream, bytes):
            stream = io.BufferedReader(io.BytesIO(stream))
        try:
            content = self._unpacker.unpack(stream, is_manifest)
        except IsSnapshotError:
            stream.seek(0)
            take_snapshot(self._found, self.name, stream, self._progress)
            return
        yield from self._single(content) if isinstance(content, bytes) else self._archive(content)

    def _single(self, content: bytes) -> Iterator[File]:
        try:
            dump = without_logs(content)
        except ValueError as exc:
            raise ManifestError(f"{self.name}: {exc}") from exc
        if dump is not None:
            content = dump
            self._found.findings += omissions(self.name, [CLUSTER_INFO])
        yield File(parse_documents(self.name, content, self._found.findings), in_dump=dump is not None)

    def _directory(self, root: Path, *, recursive: bool) -> Iterator[File]:
        unread: list[Finding] = []
        files = manifest_files(self._path, unread, recursive=recursive)
        sources = {PurePosixPath(file.relative_to(root).as_posix()): str(file) for file in files}
        return self._many(sources, lambda path: (root / path).read_bytes(), unread)

    def _archive(self, members: Members) -> Iterator[File]:
        unread: list[Finding] = []
        sources = {path: f"{self.name}: {path}" for path in archive_files(self.name, members, unread)}
        return self._many(sources, lambda path: members.pop(path) or b"", unread)

    def _many(
        self, sources: dict[PurePosixPath, str], read: Callable[[PurePosixPath], bytes], unread: list[Finding]
    ) -> Iterator[File]:
        """Yield the files of a directory or archive. `unread` has the findings on its other entries."""
        self._found.directories.add(self._path)
        files = DumpFiles(self.name, sources, self._found.findings)
        self._found.findings += [each for each in unread if not (files.dumps.roots and each.message == ARCHIVE)]
        for path, source in sources.items():
            self._progress(f"reading {source}", 0, None)
            content = self._unpacker.gunzip(source, read(path)) if path.suffix == GZIP else read(path)
            yield File(files.documents(source, path, content), in_dump=files.dumps.locate(path).layout is not None)
        files.finish()
