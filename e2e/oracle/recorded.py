"""Recorded decisions of kube-scheduler, for conformance tests that run without Go.

    python -m e2e.oracle.recorded    record again, after a change to the generator or the Kubernetes version

The cases are stored with the decisions because Python's `random` does not promise the same values in every version.
"""

from __future__ import annotations

import argparse
import gzip
from typing import TYPE_CHECKING, NamedTuple

from e2e.oracle import expected
from e2e.oracle.berth import REPOSITORY

if TYPE_CHECKING:
    from pathlib import Path

DIRECTORY = REPOSITORY / "tests" / "conformance" / "recordings"
CASES = dict.fromkeys(expected.PROFILES, 30) | {"sampling": 8, "dra": 120}
"""How many cases are recorded for each profile. Sampling cases have hundreds of nodes; devices have many features."""
_SEED = 3
"""Differs from the seeds of the live conformance tests, so the recordings add cases to theirs."""


class Recording(NamedTuple):
    """Cases and kube-scheduler's decision for each, as JSON lines."""

    cases: list[bytes]
    decisions: list[bytes]


def load(profile: str) -> Recording:
    """Read the recording of a profile."""
    lines = gzip.decompress(_path(profile).read_bytes()).splitlines()
    return Recording(lines[::2], lines[1::2])


def record(profile: str) -> None:
    """Generate cases for a profile and store each one followed by the oracle's decision."""
    cases = expected.generate(profile, CASES[profile], _SEED)
    text = b"".join(b"%s\n%s\n" % pair for pair in zip(cases, expected.decide(cases), strict=True))
    DIRECTORY.mkdir(exist_ok=True)
    _path(profile).write_bytes(gzip.compress(text, mtime=0))


def _path(profile: str) -> Path:
    return DIRECTORY / f"{profile}.jsonl.gz"


def main() -> None:
    """Record every profile."""
    argparse.ArgumentParser(prog="python -m e2e.oracle.recorded", description=main.__doc__).parse_args()
    for profile, count in CASES.items():
        record(profile)
        print(f"{_path(profile).relative_to(REPOSITORY)}: {count} cases")


if __name__ == "__main__":
    main()
