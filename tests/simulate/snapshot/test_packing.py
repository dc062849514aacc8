"""Snapshots beyond the size limits are rejected within caps on memory and CPU time."""

from __future__ import annotations

import io
import subprocess
import sys
import tarfile

import pytest

from scheduler.assembly.errors import ManifestError
from scheduler.simulate.snapshot.packing import pack

CAPPED = """
import resource, sys
resource.setrlimit(resource.RLIMIT_DATA, (2**29, 2**29))
resource.setrlimit(resource.RLIMIT_CPU, (60, 60))
from scheduler.cli.main import main
sys.exit(main(["simulate", "-f", "-"]))
"""


def repeated(byte: bytes, size: int, type_: bytes) -> bytes:
    """Return a zstd frame with a tar header in a raw block, and `size` bytes in run-length blocks."""
    member = tarfile.TarInfo("pods.json")
    member.size, member.type = size, type_
    blocks = [(512 << 3, member.tobuf()), *[(2**17 << 3 | 2, byte)] * (size // 2**17), (10240 << 3 | 3, b"\0")]
    return b"\x28\xb5\x2f\xfd\x00\x38" + b"".join(head.to_bytes(3, "little") + body for head, body in blocks)


@pytest.mark.parametrize(
    ("byte", "size", "type_", "message"),
    [
        (b" ", 3 * 2**30, tarfile.REGTYPE, "more than 1 GiB"),
        (b" ", 3 * 2**30, tarfile.XHDTYPE, "a header is too large"),
        (b",", 2**30, tarfile.REGTYPE, "more than 40,000,000 values"),
    ],
)
def test_oversized_snapshots_exit_with_2(byte: bytes, size: int, type_: bytes, message: str) -> None:
    result = subprocess.run(
        [sys.executable, "-c", CAPPED], input=repeated(byte, size, type_), capture_output=True, check=False
    )
    assert message in result.stderr.decode()
    assert result.returncode == 2


def test_a_snapshot_that_could_not_be_loaded_is_not_written() -> None:
    files = {"pods.json": b"123", "nodes.json": b"456"}
    pack(io.BytesIO(), files, 6)
    with pytest.raises(ManifestError, match="too large for a snapshot"):
        pack(io.BytesIO(), files, 5)
