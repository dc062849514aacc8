"""The root file systems of the stand-ins for the Dockerfile's base images and for pause."""

from __future__ import annotations

import inspect
import shutil
from pathlib import Path

from e2e import image
from e2e.node import debian
from e2e.node.cache import cached
from e2e.packaged import IMAGE_PYTHON

PATH = "PATH=/usr/local/bin:/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin"
_PAUSE = Path(__file__).with_name("guest") / "pause.c"


def stand_ins() -> Path:
    """Return a directory with the trees ``slim``, ``full`` (which has a C compiler) and ``pause``."""

    def build(directory: Path) -> None:
        slim, full, pause = (directory / name for name in ("slim", "full", "pause"))
        for root in (slim, full):
            debian.copy_base(root)
            add_python(root)
        shutil.copy(_PAUSE, full / "tmp")
        compiler = f"apt-get update; {debian.INSTALL} gcc libc6-dev"
        debian.run_inside(full, f"{compiler}; gcc -Os -static -s -o /tmp/pause /tmp/pause.c")
        pause.mkdir()
        shutil.move(full / "tmp/pause", pause)
        for root in (slim, full):
            shutil.rmtree(root / "dev")

    return cached("roots", build, debian.base(), IMAGE_PYTHON, _PAUSE.read_text(), inspect.getsource(image))


def add_python(root: Path) -> None:
    """Replace /usr/local of a Debian tree with the Dockerfile's Python."""
    shutil.rmtree(root / "usr/local")
    image.copy_python(IMAGE_PYTHON, root, "/usr/local")
