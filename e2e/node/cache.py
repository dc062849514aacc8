"""Build results in the tools cache, keyed by their inputs."""

from __future__ import annotations

import hashlib
import inspect
import shutil
import time
from pathlib import Path
from typing import TYPE_CHECKING

from e2e.toolcache import cache_root, exclusive, report

if TYPE_CHECKING:
    from collections.abc import Callable


def cached(name: str, build: Callable[[Path], None], *inputs: object) -> Path:
    """Return the directory that ``build`` filled, and call it first if needed.

    The key is a hash of the file that defines ``build`` and of the text of ``inputs``. A build replaces the entries of
    the same name, because each takes up to a gigabyte.
    """
    source = Path(inspect.getfile(build)).read_text()
    key = hashlib.sha256("\0".join(map(str, [source, *inputs])).encode()).hexdigest()[:12]
    directory = cache_root() / "node" / name / key
    with exclusive(f"node-{name}"):
        if not (directory / ".complete").exists():
            report(f"building {directory}")
            start = time.monotonic()
            shutil.rmtree(directory.parent, ignore_errors=True)
            directory.mkdir(parents=True)
            directory.parent.chmod(0o700)  # the trees contain setuid programs
            build(directory)
            (directory / ".complete").touch()
            report(f"built {name} in {time.monotonic() - start:.0f} s")
    return directory
