"""What a run needs from the host, and how it runs build commands there."""

from __future__ import annotations

import os
import platform
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import TYPE_CHECKING

from e2e.controlplane import Process
from e2e.toolcache import report

if TYPE_CHECKING:
    from collections.abc import Mapping

PACKAGES = {
    "qemu-system-x86_64": "qemu-system-x86",
    "buildah": "buildah",
    "debootstrap": "debootstrap",
    "socat": "socat",
    "mke2fs": "e2fsprogs",
    "unshare": "util-linux",
}
"""The Debian package of each program that must be on PATH."""
_BUILD_SECONDS = 3600


class NodeError(RuntimeError):
    """A prerequisite is missing, or a command or a check failed."""


def require(condition: object, failure: str) -> None:
    """Raise NodeError with the message ``failure`` unless the condition is true."""
    if not condition:
        raise NodeError(failure)


def missing_packages() -> list[str]:
    """Return the Debian packages whose programs are not on PATH."""
    return [package for program, package in PACKAGES.items() if shutil.which(program) is None]


def problems() -> list[str]:
    """Return each unmet prerequisite, with its remedy."""
    found = []
    if (platform.system(), platform.machine()) != ("Linux", "x86_64"):
        found.append("Linux on x86-64")
    if os.geteuid() != 0:
        found.append("root, for debootstrap and buildah")
    if packages := missing_packages():
        found.append(f"more programs (Debian: apt-get install --no-install-recommends {' '.join(packages)})")
    if not any(map(shutil.which, ("micromamba", "mamba", "conda"))):
        found.append("micromamba, mamba or conda on PATH, for Python and the kubelet")
    return found


def prepare(target: str) -> None:
    """Install missing packages if this is root on Debian. Raises NodeError with all that is still missing."""
    if (packages := missing_packages()) and os.geteuid() == 0 and shutil.which("apt-get"):
        report(f"installing {' '.join(packages)}")
        env = os.environ | {"DEBIAN_FRONTEND": "noninteractive"}
        for arguments in (["update"], ["install", "--no-install-recommends", *packages]):
            subprocess.run(["apt-get", "-qq", *arguments], env=env, check=False)
    found = problems()
    require(not found, "\n".join(f"make {target} needs {problem}" for problem in found))


def run_contained(*command: str | Path, env: Mapping[str, str] | None = None) -> None:
    """Run a build command in its own mount and PID namespaces, so that its mounts and children end with it.

    Raises NodeError, with the end of the command's output.
    """
    unshare = [shutil.which("unshare") or "unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
    with tempfile.NamedTemporaryFile(prefix="berth-node-", suffix=".log") as log:
        process = Process(str(command[0]), [*unshare, *command], Path(log.name), env=env)
        try:
            code = process.wait(_BUILD_SECONDS)
        finally:
            process.kill()
        require(code == 0, f"{process.name} ended with code {code}{process.tail()}")
