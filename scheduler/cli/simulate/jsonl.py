"""`berth simulate --jsonl`: decides one case for each line of standard input."""

from __future__ import annotations

import codecs
import json
import sys
from itertools import chain
from typing import TYPE_CHECKING, Any

import msgspec

from scheduler.assembly.errors import ManifestError
from scheduler.cli.errors import FAILED, OK
from scheduler.cli.simulate.inputs import UsageError
from scheduler.cli.simulate.variants import checker
from scheduler.config.encoding import EncodingError, to_utf8
from scheduler.testing.cases import CaseRunner

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping, Sequence
    from typing import BinaryIO

    from scheduler.config.features import FeatureGates
    from scheduler.framework.handle import Factory


def run_cases(registry: Mapping[str, Factory], gates: FeatureGates, fail_on: Sequence[str], *, self_check: bool) -> int:
    """Write a result for each case, and return the exit status. Raises ManifestError, UsageError."""
    mismatches: list[str] = []
    runner = CaseRunner(registry, gates, checked=checker(wanted=self_check, failures=mismatches), warm=self_check)
    out = sys.stdout.buffer
    count = failed = 0
    for line in filter(bytes.strip, _lines(sys.stdin.buffer)):
        result = runner.run_line(line)
        out.write(msgspec.json.encode(result) + b"\n")
        out.flush()
        count += 1
        failed += bool(fail_on) and _fails(result, fail_on)
    if not count and (fail_on or self_check):
        raise ManifestError("standard input: empty, so there is nothing to check")
    return FAILED if failed or mismatches else OK


def _lines(stream: BinaryIO) -> Iterable[bytes]:
    """Return the lines as UTF-8. UTF-8 input is streamed, so that a client can wait for each result."""
    first = stream.readline()
    if json.detect_encoding(first).startswith("utf-8"):
        return (line.removeprefix(codecs.BOM_UTF8) for line in chain([first], stream))
    try:
        return to_utf8(first + stream.read()).splitlines()
    except EncodingError as exc:
        raise ManifestError(f"standard input: {exc}") from exc


def _fails(result: dict[str, Any], fail_on: Sequence[str]) -> bool:
    if result.get("error"):
        return True
    if "feasible" not in result:
        raise UsageError("--fail-on cannot check a --jsonl case with a Volcano conf")
    happened = {
        "pending": result.get("reason") in ("Unschedulable", "SchedulerError"),
        "preemption": bool(result.get("postfilter", {}).get("victims")),
    }
    return any(happened[name] for name in fail_on)
