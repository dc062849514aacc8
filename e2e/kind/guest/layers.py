"""Single-layer images from directory trees, written without a container runtime."""

from __future__ import annotations

import hashlib
import json
import tarfile
import tempfile
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Sequence

    from e2e.controlplane.api import Object


def write_archive(root: Path, names: Sequence[str], settings: Object, archive: Path) -> None:
    """Write an image for `docker load` or `ctr images import`. ``settings`` has Env, Entrypoint and the like."""
    with tempfile.TemporaryDirectory(dir=archive.parent) as scratch:
        layer, config, manifest = (Path(scratch, name) for name in ("layer.tar", "config.json", "manifest.json"))
        _pack(sorted(root.iterdir()), layer)
        with layer.open("rb") as file:
            config.write_text(_config(hashlib.file_digest(file, "sha256").hexdigest(), settings))
        manifest.write_text(json.dumps([{"Config": config.name, "RepoTags": names, "Layers": [layer.name]}]))
        _pack([layer, config, manifest], archive)


def move_into_docker(root: Path, name: str, settings: Object, data: Path) -> None:
    """Move a tree into the overlay2 store in Docker's ``data`` directory, because loading is slow under emulation.

    Docker can run and extend such an image, but not save it: the layer has no tar file, and its digest is made up.
    """
    layer = _digest(name)
    config, link = _config(layer, settings), layer[:26].upper()
    index = data / "image/overlay2/repositories.json"
    repositories = json.loads(index.read_text())["Repositories"] if index.exists() else {}
    repositories.setdefault(name.rpartition(":")[0], {})[name] = f"sha256:{_digest(config)}"
    files = {
        index: json.dumps({"Repositories": repositories}),
        index.parent / "imagedb/content/sha256" / _digest(config): config,
        index.parent / "layerdb/sha256" / layer / "diff": f"sha256:{layer}",
        index.parent / "layerdb/sha256" / layer / "cache-id": layer,
        index.parent / "layerdb/sha256" / layer / "size": "0",
        data / "overlay2" / layer / "link": link,
    }
    for path, text in files.items():
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    root.rename(data / "overlay2" / layer / "diff")
    (data / "overlay2/l").mkdir(exist_ok=True)
    (data / "overlay2/l" / link).symlink_to(f"../{layer}/diff")


def _config(layer: str, settings: Object) -> str:
    created = {"created": "2020-01-01T00:00:00Z"}
    rootfs = {"type": "layers", "diff_ids": [f"sha256:{layer}"]}
    platform = {"architecture": "amd64", "os": "linux"}
    return json.dumps({**created, **platform, "config": settings, "rootfs": rootfs, "history": [created]})


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


def _pack(paths: Sequence[Path], archive: Path) -> None:
    with tarfile.open(archive, "w", format=tarfile.GNU_FORMAT) as tar:
        for path in paths:
            tar.add(path, path.name)
