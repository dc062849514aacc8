"""Tests for reading archives and compressed files."""

from __future__ import annotations

import bz2
import gzip
import io
import lzma
import sys
import tarfile
import zipfile
from typing import TYPE_CHECKING

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from scheduler.simulate import limits
from scheduler.simulate.inputs.archives import Unpacker
from scheduler.simulate.inputs.directories import is_manifest
from scheduler.simulate.inputs.manifests import ManifestError, Manifests, read_manifests
from scheduler.simulate.snapshot.archive import write_snapshot
from tests.simulate.inputs.dumps import CLUSTER_INFO, as_tar, as_zip

if sys.version_info >= (3, 14):
    from compression import zstd
else:
    from backports import zstd

if TYPE_CHECKING:
    from collections.abc import Callable
    from pathlib import Path

COMPRESSORS = [gzip.compress, bz2.compress, lzma.compress, zstd.compress]
NODES = CLUSTER_INFO["nodes.json"].encode()
TAR = as_tar(CLUSTER_INFO)
ARCHIVES = {"tar": TAR, "zip": as_zip(CLUSTER_INFO)} | {f"tar-{i}": each(TAR) for i, each in enumerate(COMPRESSORS)}


def read(directory: Path, content: bytes) -> Manifests:
    (directory / "input").write_bytes(content)
    return read_manifests([str(directory / "input")])


@pytest.mark.parametrize("form", ARCHIVES)
def test_the_format_is_detected_in_files_and_on_standard_input(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, form: str
) -> None:
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(ARCHIVES[form])))
    assert len(read(tmp_path, ARCHIVES[form]).objects) == len(read_manifests(["-"]).objects) == 4
    assert [path.name for path in tmp_path.iterdir()] == ["input"]


@pytest.mark.parametrize("compress", COMPRESSORS)
def test_a_single_file_may_be_compressed(tmp_path: Path, compress: Callable[[bytes], bytes]) -> None:
    assert len(read(tmp_path, compress(NODES)).objects) == 2


def test_a_directory_has_gzipped_manifests_but_no_archives(tmp_path: Path) -> None:
    (tmp_path / "nodes.json.gz").write_bytes(gzip.compress(NODES))
    (tmp_path / "bundle.tgz").write_bytes(gzip.compress(TAR))
    found = read_manifests([str(tmp_path)])
    assert len(found.objects) == 2
    assert [each.message for each in found.findings] == ["an archive is read only if it is passed with its own -f"]


def test_a_snapshot_is_not_taken_for_a_dump(tmp_path: Path) -> None:
    found, out = read(tmp_path, zstd.compress(TAR)), io.BytesIO()
    assert not found.snapshots
    write_snapshot(out, found.objects, taken="2025-01-01T00:00:00Z")
    assert len(read(tmp_path, out.getvalue()).snapshots) == 1


@pytest.mark.parametrize("form", ARCHIVES)
def test_a_truncated_archive_is_an_error(tmp_path: Path, form: str) -> None:
    content = ARCHIVES[form].rstrip(b"\0")
    for size in (*range(64, len(content), 64), len(content) - 1):
        with pytest.raises(ManifestError):
            read(tmp_path, content[:size])


@settings(max_examples=200, deadline=None)
@given(form=st.sampled_from(list(ARCHIVES)), position=st.floats(0, 1, exclude_max=True), byte=st.integers(0, 255))
def test_damage_raises_only_manifest_errors(form: str, position: float, byte: int) -> None:
    content = bytearray(ARCHIVES[form])
    content[int(position * len(content))] = byte
    try:
        members = Unpacker("input").unpack(io.BytesIO(content), is_manifest)
    except ManifestError as exc:
        members = str(exc).encode()
        assert members.startswith(b"input: ")
    assert members


@pytest.mark.parametrize("form", ARCHIVES)
@pytest.mark.parametrize(("limit", "value"), [("UNPACKED_BYTES", 900), ("UNPACKED_VALUES", 20), ("ARCHIVE_FILES", 3)])
def test_the_limits_apply(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, form: str, limit: str, value: int) -> None:
    monkeypatch.setattr(limits, f"MAX_{limit}", value)
    with pytest.raises(ManifestError, match="more than"):
        read(tmp_path, ARCHIVES[form])


def test_logs_count_only_towards_the_larger_limit(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    content = gzip.compress(as_tar(CLUSTER_INFO | {"big.log": "x" * 3_000_000}))
    monkeypatch.setattr(limits, "MAX_UNPACKED_BYTES", 10_000)
    assert len(read(tmp_path, content).objects) == 4
    monkeypatch.setattr(limits, "MAX_ARCHIVE_BYTES", 1_000_000)
    with pytest.raises(ManifestError, match="in all"):
        read(tmp_path, content)


def test_a_link_is_reported_and_not_followed(tmp_path: Path) -> None:
    (tmp_path / "target.json").write_bytes(NODES)
    link = tarfile.TarInfo("more.json")
    link.type, link.linkname = tarfile.SYMTYPE, str(tmp_path / "target.json")
    found = read(tmp_path, link.tobuf() + TAR)
    assert len(found.objects) == 4
    assert "it is a link" in found.findings[0].message


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (as_tar({"Chart.yaml": "name: shop"}), "helm template"),
        (as_tar({"README": ""}), "no .yaml, .yml, .json files in this archive"),
        (as_zip(CLUSTER_INFO, zipfile.ZIP_BZIP2), "unpack it first"),
        (TAR + TAR, "data after its end"),
    ],
    ids=["chart", "no manifests", "bzip2 in zip", "concatenated"],
)
def test_an_unusable_archive_is_an_error(tmp_path: Path, content: bytes, message: str) -> None:
    with pytest.raises(ManifestError, match=message):
        read(tmp_path, content)
