"""Container images, built with buildah: stand-ins for the base images and for pause, and Berth's own."""

from __future__ import annotations

import hashlib
import json
import os
import shutil
import ssl
import tarfile
import tempfile
from pathlib import Path

from e2e import smoke
from e2e.chart import ROOT
from e2e.node import roots
from e2e.node.cache import cached
from e2e.node.host import run_contained
from e2e.packaged import IMAGE_PYTHON

FULL = f"docker.io/library/python:{IMAGE_PYTHON}"
SLIM = f"{FULL}-slim"
_PATH = f"--env={roots.PATH}"
_CA_BUNDLE = "/etc/ssl/certs/ca-certificates.crt"


def stand_ins() -> Path:
    """Return a directory with buildah's storage, which holds the stand-ins, and the OCI layout ``preloaded``.

    That layout has the images that belong on the guest's disk: pause and the slim base.
    """
    trees = roots.stand_ins()

    def build(directory: Path) -> None:
        _commit(directory, trees / "slim", SLIM, _PATH)
        _commit(directory, trees / "full", FULL, _PATH, f"--env=PIP_CERT={_CA_BUNDLE}")
        _commit(directory, trees / "pause", smoke.IMAGE, '--entrypoint=["/pause"]', "--user=65535:65535")
        for name in (SLIM, smoke.IMAGE):
            _export(directory, name, directory / "preloaded")

    return cached("images", build, trees, FULL, smoke.IMAGE)


def build_berth(name: str, archive: Path) -> int:
    """Build the Dockerfile, write the image to an OCI archive, and return the bytes that it adds to its base.

    The archive lacks the base layer, which is on the guest's disk: importing is slow under emulation.
    """
    directory = stand_ins()
    host_files = {_CA_BUNDLE: ssl.get_default_verify_paths().cafile, "/etc/pip.conf": "/etc/pip.conf"}
    volumes = [f"--volume={path}:{inside}:ro" for inside, path in host_files.items() if path and Path(path).is_file()]
    _buildah(directory, "rm", "--all")  # what an interrupted build left
    _buildah(directory, "build", "--pull-never", "--layers=false", *volumes, f"--tag={name}", ROOT)
    with tempfile.TemporaryDirectory(prefix="berth-node-") as layout:
        _export(directory, name, Path(layout))
        _buildah(directory, "rmi", name)
        write_archive(Path(layout), archive, without=directory / "preloaded")
    return archive.stat().st_size


def write_archive(layout: Path, archive: Path, *, without: Path | None = None) -> None:
    """Pack an OCI layout into a tar file, leaving out the blobs of the layout ``without``."""
    known = {blob.relative_to(without) for blob in without.glob("blobs/*/*")} if without else set()
    with tarfile.open(archive, "w") as tar:
        for file in sorted(layout.rglob("*")):
            if file.is_file() and file.relative_to(layout) not in known:
                tar.add(file, file.relative_to(layout))


def _commit(directory: Path, root: Path, name: str, *settings: str) -> None:
    """Turn a root file system into an image."""
    _buildah(directory, "from", "--name=draft", "scratch")
    _buildah(directory, "add", "draft", root, "/")
    _buildah(directory, "config", *settings, "draft")
    _buildah(directory, "commit", "--rm", "draft", name)


def _export(directory: Path, name: str, layout: Path) -> None:
    """Add an image to an OCI layout, uncompressed: gzip is slow under emulation.

    buildah's oci: transport always compresses, so the layout is made from the files of its dir: transport.
    """
    files, blobs, index = layout / "files", layout / "blobs/sha256", layout / "index.json"
    blobs.mkdir(parents=True, exist_ok=True)
    _buildah(directory, "push", "--disable-compression", "--format=oci", name, f"dir:{files}")
    manifest = (files / "manifest.json").read_bytes()
    digest = hashlib.sha256(manifest).hexdigest()
    (blobs / digest).write_bytes(manifest)
    for blob in files.glob("?" * len(digest)):
        blob.rename(blobs / blob.name)
    shutil.rmtree(files)
    entry = {
        "mediaType": "application/vnd.oci.image.manifest.v1+json",
        "digest": f"sha256:{digest}",
        "size": len(manifest),
        "annotations": {"io.containerd.image.name": name},
    }
    earlier = json.loads(index.read_text())["manifests"] if index.exists() else []
    index.write_text(json.dumps({"schemaVersion": 2, "manifests": [*earlier, entry]}))
    (layout / "oci-layout").write_text(json.dumps({"imageLayoutVersion": "1.0.0"}))


def _buildah(directory: Path, *arguments: str | Path) -> None:
    """Run buildah on its own storage. The vfs driver and chroot isolation need no container runtime."""
    storage = [f"--root={directory / 'storage'}", f"--runroot={directory / 'state'}", "--storage-driver=vfs"]
    with tempfile.TemporaryDirectory(prefix="berth-node-") as scratch:
        env = os.environ | {"BUILDAH_ISOLATION": "chroot", "TMPDIR": scratch}
        run_contained("buildah", *storage, *arguments, env=env)
