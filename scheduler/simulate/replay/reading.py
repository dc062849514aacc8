"""Reads the input of `--replay`, whatever its format."""

from __future__ import annotations

import io
import math
import re
import sys
from pathlib import Path
from typing import TYPE_CHECKING, Final

import msgspec

from scheduler.assembly.errors import ManifestError
from scheduler.config.encoding import EncodingError, to_utf8
from scheduler.simulate.findings import Finding, FindingKind, counted
from scheduler.simulate.inputs.archives import IsSnapshotError, Unpacker
from scheduler.simulate.inputs.directories import manifest_files
from scheduler.simulate.inputs.documents import parse_documents
from scheduler.simulate.inputs.sources import STDIN
from scheduler.simulate.replay.csv_file import CsvFile
from scheduler.simulate.replay.pod_file import PodFile
from scheduler.simulate.replay.trace import Trace

if TYPE_CHECKING:
    from scheduler.simulate.inputs.collection import Manifests
    from scheduler.simulate.world import Key

_MANIFEST: Final = re.compile(r"\A\s*[{\[]|^[- {]*\"?(apiVersion|kind)\"?:\s", re.MULTILINE)


def read_trace(path: str, manifests: Manifests) -> tuple[Trace, set[Key]]:
    """Return the workload in a file, a directory or "-", and the names of its pods that a cluster exported.

    Objects other than pods, and findings, are added to `manifests`. Raises ManifestError.
    """
    name = "standard input" if path == STDIN else path
    manifests.begin(path)
    pods = PodFile(name, manifests)
    if Path(path).is_dir():
        for file in map(str, manifest_files(path, manifests.findings)):
            _add_documents(pods, file, _text(file, file), manifests)
        arrivals = pods.arrivals()
    elif _MANIFEST.search(text := _text(path, name)) or path.endswith((".yaml", ".yml", ".json")):
        _add_documents(pods, name, text, manifests)
        arrivals = pods.arrivals()
    else:
        arrivals = CsvFile(name, text, manifests).arrivals()
    if not arrivals:
        raise ManifestError(f"{name}: it has no pods to replay")
    if endless := sum(each.count for each in arrivals if each.duration == math.inf):
        message = f"{counted(endless, 'pod has', 'pods have')} no duration or end time, and will never finish"
        manifests.findings.append(Finding(FindingKind.NOTE, name, message, endless))
    return Trace(arrivals), pods.exported


def _add_documents(pods: PodFile, name: str, text: str, manifests: Manifests) -> None:
    """Add a file's documents as plain values. `parse_documents` would drop the finish times of a JSON list's pods."""
    try:
        documents = [(name, msgspec.json.decode(text))]
    except (msgspec.DecodeError, RecursionError):
        documents = [(place, value) for place, value, _ in parse_documents(name, text.encode(), manifests.findings)]
    for place, value in documents:
        pods.add(place, value)


def _text(path: str, name: str) -> str:
    try:
        packed = sys.stdin.buffer.read() if path == STDIN else Path(path).read_bytes()
        content = Unpacker(name).unpack(io.BytesIO(packed), lambda _: False)
    except OSError as exc:
        raise ManifestError(f"{name}: {exc.strerror or exc}") from exc
    except IsSnapshotError:
        raise ManifestError(f"{name}: a snapshot has no times; pass it with -f") from None
    if not isinstance(content, bytes) or content.startswith(b"\xd0\xcf\x11\xe0"):
        raise ManifestError(f"{name}: this is a workbook or an archive; save the sheet as CSV, or unpack it")
    try:
        return to_utf8(content).decode()
    except EncodingError:  # Excel's plain CSV. Only names and ignored columns can have such characters.
        return content.decode("cp1252", errors="replace")
