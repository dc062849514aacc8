"""Removes the containers' logs from the output of `kubectl cluster-info dump`.

Source: pkg/cmd/clusterinfo/clusterinfo_dump.go of k8s.io/kubectl.
"""

from __future__ import annotations

import json
import re
from collections import Counter
from typing import Final

from scheduler.config.encoding import to_utf8

_START: Final = re.compile(rb"\n==== START logs for (container [^\s/]+ of pod ([^\s/]+)/[^\s/]+) ====")
_END: Final = re.compile(rb"==== END logs for (container [^\s/]+ of pod [^\s/]+/[^\s/]+) ====")
_DUMPED_TWICE: Final = b"kube-system"
"""kubectl dumps this namespace and the current one, even if they are the same."""


def without_logs(content: bytes) -> bytes | None:
    """Return a dump with blank lines in place of its logs, or None if it has none. Raises ValueError."""
    if not json.detect_encoding(content).startswith("utf-8"):
        content = to_utf8(content)
    if not _START.search(content):
        return None
    ends = Counter(match[1] for match in _END.finditer(content))
    parts, position = [], 0
    while start := _START.search(content, position):
        container, marker = start[1].decode(errors="replace"), b"==== END logs for %s ====" % start[1]
        end = content.find(marker, start.end())  # a log need not end with a newline
        if end < 0:
            raise ValueError(f"the dump is truncated: it ends in the logs of {container}")
        if ends[start[1]] > 1 and start[2] != _DUMPED_TWICE:  # a container could print the marker, and then objects
            raise ValueError(f"the logs of {container} end twice; take the dump with --output-directory")
        parts += [content[position : start.start()], b"\n" * content.count(b"\n", start.start(), end)]
        position = end + len(marker)
    return b"".join([*parts, content[position:]])
