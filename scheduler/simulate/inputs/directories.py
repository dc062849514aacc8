"""Lists the manifest files of a directory, and reports what is left unread."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Final

from scheduler.assembly.errors import ManifestError
from scheduler.simulate.findings import Finding, FindingKind

if TYPE_CHECKING:
    from collections.abc import Iterator

KUSTOMIZATION: Final = "a kustomization is not applied; use `kubectl kustomize DIR | berth simulate -f -`"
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
        elif entry.name == "Chart.yaml":
            raise ManifestError(f"{directory}: an unrendered Helm chart; use `helm template DIR | berth simulate -f -`")
        elif entry.name in _KUSTOMIZATION_FILES:
            yield entry, KUSTOMIZATION
        elif entry.suffix in _SUFFIXES:
            yield entry, "" if entry.is_file() else "not read, because it is a broken link or a special file"
        elif not _MANIFEST_LIKE.isdisjoint(suffix.lower() for suffix in entry.suffixes):
            yield entry, f"not read, because its name does not end in {', '.join(_SUFFIXES)}"
