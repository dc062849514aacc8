"""The guest's disk: Docker with the stand-in images, and what a user of `make kind` has on PATH. It has no Go."""

from __future__ import annotations

import inspect
import shutil
from typing import TYPE_CHECKING

from e2e import tools
from e2e.kind.guest import layers, node_image, packages
from e2e.node import debian, disk, roots
from e2e.node.cache import cached
from e2e.node.host import run_contained
from e2e.node.machine import Machine, booted
from e2e.packaged import IMAGE_PYTHON

if TYPE_CHECKING:
    from pathlib import Path

USER = "user"
PYTHONPATH = f"PYTHONPATH=/{node_image.DEPENDENCIES}"
_PYTHON = {"Env": [roots.PATH, PYTHONPATH, "PIP_NO_INDEX=1"]}
_FULL = f"python:{IMAGE_PYTHON}"


def prepared() -> Path:
    """Return a directory with ``vmlinuz`` and ``disk.img``. Building it boots the guest once, to load an image."""
    host, trees, dependencies = packages.docker_host(), roots.stand_ins(), packages.dependencies()
    programs = {name: tools.binary(name) for name in ("kind", "helm")} | {"kubectl": node_image.programs()["kubectl"]}

    def build(directory: Path) -> None:
        root, full, node, slim = (directory / name for name in ("root", "full", "node", "slim.tar"))
        run_contained("cp", "--archive", host, root)
        run_contained("cp", "--archive", trees / "full", full)
        roots.add_python(root)
        for tree in (root, full):
            (tree / node_image.DEPENDENCIES).parent.mkdir(parents=True)
            run_contained("cp", "--archive", dependencies, tree / node_image.DEPENDENCIES)
            debian.run_inside(tree, "/usr/local/bin/python -m compileall -q -x '/tests?/' /usr/local/lib/python*/")
        for name, program in programs.items():
            shutil.copy(program, root / "usr/local/bin" / name)
        disk.install(root, node_image.FILES, {"services": "services"})
        debian.run_inside(root, f"useradd --create-home --groups docker {USER}")
        node_image.create(node)
        layers.move_into_docker(node, node_image.NAME, node_image.SETTINGS, root / "var/lib/docker")
        layers.move_into_docker(full, _FULL, _PYTHON, root / "var/lib/docker")
        disk.pack(root, directory)
        layers.write_archive(trees / "slim", [f"{_FULL}-slim"], _PYTHON, slim)  # `kind load` must save this one
        with booted(Machine(disk=directory, archive=slim, keep_writes=True), directory) as guest:
            guest.run("docker load < /dev/vda; kill $(pidof dockerd); while pidof dockerd; do sleep 1; done; sync")
        slim.unlink()

    files = [file.read_text() for file in (disk.INIT, *sorted(node_image.FILES.iterdir()))]
    sources = [inspect.getsource(module) for module in (layers, node_image)]
    inputs = host, trees, dependencies, packages.node_base(), programs, node_image.programs()
    return cached("kind-disk", build, *inputs, files, sources)
