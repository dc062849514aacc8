"""Lists the manifest files of a directory or archive, and reports what is left unread."""

from __future__ import annotations

import re
from pathlib import Path
from typing import TYPE_CHECKING, Final

from scheduler.assembly.errors import ManifestError
from scheduler.simulate.findings import Finding, FindingKind

if TYPE_CHECKING:
    from collections.abc import Iterator
    from pathlib import PurePath, PurePosixPath

    from scheduler.simulate.inputs.archives import Members

KUSTOMIZATION: Final = "a kustomization is not applied; use `kubectl kustomize DIR | berth simulate -f -`"
ARCHIVE: Final = "an archive is read only if it is passed with its own -f"
GZIP: Final = ".gz"
_ARCHIVE_NAME: Final = re.compile(r"\.(tar(\.(gz|bz2|xz|zst))?|tgz|zip)$")
_KUSTOMIZATION_FILES: Final = ("kustomization.yaml", "kustomization.yml", "Kustomization")
_SUFFIXES: Final = (".yaml", ".yml", ".json")
_MANIFEST_LIKE: Final = frozenset((*_SUFFIXES, ".jsonnet", ".cue", ".tpl", ".tmpl", ".j2", ".zst"))


def manifest_files(path: str, findings: list[Finding], *, recursive: bool = False) -> list[Path]:
    """Return the files that `-f path` reads, and append a finding for each omission. Raises ManifestError."""
    root = Path(path)
    try:
        if not root.is_dir():
            if root.name in _KUSTOMIZATION_FILES:
                raise ManifestError(f"{path}: {KUSTOMIZATION}")
            return [root]
        entries = list(_entries(root, recursive=recursive))
    except OSError as exc:
        raise ManifestError(f"{exc.filename or path}: {exc.strerror or exc}") from exc
    unread = [Finding(FindingKind.NOT_SIMULATED, str(entry), reason) for entry, reason in entries if reason]
    files = [entry for entry, reason in entries if not reason]
    if not files:
        raise ManifestError(
            "\n".join([f"{path}: no {', '.join(_SUFFIXES)} files in this directory", *map(str, unread)])
        )
    findings += unread
    return files


def archive_files(source: str, members: Members, findings: list[Finding]) -> list[PurePosixPath]:
    """Return the files to read from an archive, and append a finding for each omission. Raises ManifestError."""
    files = []
    for path in sorted(members):
        reason = _reason(path, source, is_regular=members[path] is not None)
        if reason:
            findings.append(Finding(FindingKind.NOT_SIMULATED, f"{source}: {path}", reason))
        elif reason is not None:
            files.append(path)
    if not files:
        raise ManifestError(
            "\n".join([f"{source}: no {', '.join(_SUFFIXES)} files in this archive", *map(str, findings)])
        )
    return files


def is_manifest(path: PurePath) -> bool:
    """Return whether a file has the name of a manifest, which may be gzipped. macOS adds "._" files to archives."""
    return path.name.removesuffix(GZIP).endswith(_SUFFIXES) and not path.name.startswith("._")


def _entries(directory: Path, *, recursive: bool) -> Iterator[tuple[Path, str]]:
    """Yield each relevant entry with the reason why it is not read, or ""."""
    for entry in sorted(directory.iterdir()):
        if entry.is_dir():
            if recursive and entry.is_symlink():
                yield entry, "a link to a directory is not followed; pass it with -f"
            elif recursive:
                yield from _entries(entry, recursive=True)
            elif not entry.name.startswith("."):
                yield entry, "this subdirectory was not read; add -R"
        elif (reason := _reason(entry, str(directory), is_regular=entry.is_file())) is not None:
            yield entry, reason


def _reason(path: PurePath, parent: str, *, is_regular: bool) -> str | None:
    """Return why a file is not read, "" if it is, or None if it is irrelevant. Raises ManifestError."""
    if path.name == "Chart.yaml":
        raise ManifestError(f"{parent}: an unrendered Helm chart; use `helm template DIR | berth simulate -f -`")
    if path.name in _KUSTOMIZATION_FILES:
        return KUSTOMIZATION
    if is_manifest(path):
        return "" if is_regular else "not read, because it is a link or a special file"
    if path.name.startswith("._"):
        return None
    if _ARCHIVE_NAME.search(path.name):
        return ARCHIVE
    if not _MANIFEST_LIKE.isdisjoint(suffix.lower() for suffix in path.suffixes):
        return f"not read, because its name does not end in {', '.join(_SUFFIXES)}"
    return None
