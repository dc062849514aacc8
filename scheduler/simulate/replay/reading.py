"""Reads the input of `--replay`, whatever its format."""

from __future__ import annotations

import io
import math
import re
import sys
from pathlib import Path
from typing import TYPE_CHECKING, Final

from scheduler.assembly.errors import ManifestError
from scheduler.config.encoding import EncodingError, to_utf8
from scheduler.simulate.findings import Finding, FindingKind, counted
from scheduler.simulate.inputs.archives import IsSnapshotError, Unpacker
from scheduler.simulate.inputs.documents import parse_documents
from scheduler.simulate.inputs.sources import STDIN, Source
from scheduler.simulate.progress import unseen
from scheduler.simulate.replay.csv_file import CsvFile
from scheduler.simulate.replay.pod_file import PodFile
from scheduler.simulate.replay.trace import Trace

if TYPE_CHECKING:
    from scheduler.simulate.inputs.collection import Manifests
    from scheduler.simulate.world import Key

_MANIFEST: Final = re.compile(r"\A\s*[{\[]|^[- ]*(apiVersion|kind):\s", re.MULTILINE)


def read_trace(path: str, manifests: Manifests) -> tuple[Trace, set[Key]]:
    """Return the workload in a file, a directory or "-", and the names of its pods that a cluster exported.

    Objects other than pods, and findings, are added to `manifests`. Raises ManifestError.
    """
    source = Source(path, manifests, unseen)
    manifests.begin(path)
    pods = PodFile(source.name, manifests)
    if Path(path).is_dir():
        for file in source.files(recursive=False):
            for place, value, _ in file.documents:
                pods.add(place, value)
        arrivals = pods.arrivals()
    elif _MANIFEST.search(text := _text(path, source.name)):
        for place, value, _ in parse_documents(source.name, text.encode(), manifests.findings):
            pods.add(place, value)
        arrivals = pods.arrivals()
    else:
        arrivals = CsvFile(source.name, text, manifests).arrivals()
    if not arrivals:
        raise ManifestError(f"{source.name}: it has no pods to replay")
    if endless := sum(each.count for each in arrivals if each.duration == math.inf):
        message = f"{counted(endless, 'pod has', 'pods have')} no duration or end time, and will never finish"
        manifests.findings.append(Finding(FindingKind.NOTE, source.name, message, endless))
    return Trace(arrivals), pods.exported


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
