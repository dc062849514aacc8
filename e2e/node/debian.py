"""Debian root file systems: the base of the stand-in images and of the guest."""

from __future__ import annotations

import os
from typing import TYPE_CHECKING

from e2e.node.cache import cached
from e2e.node.host import run_contained

if TYPE_CHECKING:
    from pathlib import Path

SUITE = "trixie"
INSTALL = "apt-get install --yes --quiet --no-install-recommends"
# Packages start no service, do not wait for the disk, and bring no documentation.
_CONFIGURE = """
printf '#!/bin/sh\\nexit 101\\n' > /usr/sbin/policy-rc.d
chmod +x /usr/sbin/policy-rc.d
echo force-unsafe-io > /etc/dpkg/dpkg.cfg.d/slim
for name in doc info locale man; do
  echo "path-exclude /usr/share/$name/*" >> /etc/dpkg/dpkg.cfg.d/slim
  rm -rf /usr/share/$name/*
done
"""
_CLEAN = "apt-get clean; rm -rf /var/lib/apt/lists/*"


def base() -> Path:
    """Return the root of a minimal Debian."""

    def build(directory: Path) -> None:
        root = directory / "root"
        run_contained("debootstrap", "--variant=minbase", "--include=ca-certificates,netbase,tzdata", SUITE, root)
        run_inside(root, _CONFIGURE)

    return cached("debian", build) / "root"


def copy_base(root: Path) -> None:
    """Create ``root`` as a copy of the minimal Debian."""
    run_contained("cp", "--archive", base(), root)


def run_inside(root: Path, script: str) -> None:
    """Run a shell script with ``root`` as its root directory, then delete apt's downloads. Raises NodeError."""
    env = {name: value for name, value in os.environ.items() if name.lower().endswith("_proxy")}
    env |= {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND": "noninteractive"}
    run_contained("chroot", root, "sh", "-ec", f"mount -t proc proc /proc\n{script}\n{_CLEAN}", env=env)
