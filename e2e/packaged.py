"""Test programs that come as prebuilt packages. Use them through ``e2e.tools.binary``."""

from __future__ import annotations

import os
import re
import shlex
import shutil
import subprocess
from abc import ABC, abstractmethod
from dataclasses import dataclass
from pathlib import Path

from e2e.toolcache import ToolError, cache_root, exclusive, report

OLDER_KUBERNETES = {"1.31": "1.31.4", "1.32": "1.32.3", "1.33": "1.33.4", "1.34": "1.34.3"}
"""The patch release that is tested for each older minor version."""
_DOCKERFILE = Path(__file__).resolve().parents[1] / "Dockerfile"
IMAGE_PYTHON: str = re.findall(r"^ARG PYTHON_VERSION=(\S+)", _DOCKERFILE.read_text(), re.MULTILINE)[0]
"""The Python version of Berth's image."""


@dataclass(frozen=True)
class PackagedProgram(ABC):
    """A program whose package is unpacked into the tool cache on first use."""

    program: str
    package: str
    version: str = "any"
    on_demand: bool = False

    @property
    def _prefix(self) -> Path:
        return cache_root() / "packages" / f"{self.package}-{self.version}"

    @property
    def _path(self) -> Path:
        return self._prefix / "bin" / self.program

    def find(self) -> Path | None:
        """Return the program's path if it is installed."""
        return self._path if (self._prefix / ".complete").exists() else None

    def install(self) -> Path:
        """Install the package and return the program's path. Raises ToolError."""
        with exclusive("install"):
            if self.find() is None:
                report(f"installing {self.program} into {self._prefix}")
                shutil.rmtree(self._prefix, ignore_errors=True)  # left by an interrupted installation
                self._unpack()
                (self._prefix / ".complete").touch()
        return self._path

    @abstractmethod
    def _unpack(self) -> None:
        """Create the prefix directory with the program in its ``bin``."""

    def _run(self, *command: str | Path, cwd: Path | None = None) -> str:
        result = subprocess.run(command, cwd=cwd, capture_output=True, text=True, check=False)
        if result.returncode != 0:
            raise ToolError(f"installing {self.package} with {command[0]} failed:\n{result.stdout}{result.stderr}")
        return result.stdout


class CondaProgram(PackagedProgram):
    """A program of a given version from conda-forge."""

    def _unpack(self) -> None:
        spec = f"{self.package}={self.version}"
        installer = shutil.which("micromamba") or shutil.which("mamba") or shutil.which("conda")
        if installer is None:
            raise ToolError(f"{self.program} comes from conda-forge ({spec}): put micromamba, mamba or conda on PATH")
        options = ["--yes", "--quiet", "--override-channels", "--channel", "conda-forge"]
        self._run(installer, "create", "--prefix", self._prefix, *options, spec)


class DebianProgram(PackagedProgram):
    """A program of any version from PATH, or else from a Debian package.

    The package is unpacked rather than installed, which needs no root and starts no service.
    """

    def find(self) -> Path | None:
        on_path = shutil.which(self.program)
        if on_path:
            return Path(on_path)
        if super().find() is not None and not self._path.exists():  # unpacked for another program of the package
            self._wrap()
        return super().find()

    def _unpack(self) -> None:
        if shutil.which("apt-get") is None:
            raise ToolError(f"{self.program} is not on PATH: install your system's {self.package} package")
        plan = self._run("apt-get", "install", "--simulate", "--no-install-recommends", self.package)
        packages = {self.package, *re.findall(r"^Inst (\S+)", plan, re.MULTILINE)}
        self._path.parent.mkdir(parents=True)
        self._run("apt-get", "download", *packages, cwd=self._prefix)
        for archive in list(self._prefix.glob("*.deb")):
            self._run("dpkg-deb", "--extract", archive, self._prefix)
            archive.unlink()
        self._wrap()

    def _wrap(self) -> None:
        """Write a script that runs the unpacked program with its libraries."""
        unpacked = next(self._prefix.glob(f"usr/*bin/{self.program}"), None)
        if unpacked is None:
            raise ToolError(f"the package {self.package} does not contain {self.program}: put it on PATH")
        libraries = os.pathsep.join(map(str, self._prefix.glob("usr/lib/*-linux-*")))
        command = shlex.join(["/usr/bin/env", f"LD_LIBRARY_PATH={libraries}", str(unpacked)])
        draft = self._path.with_suffix(f".{os.getpid()}")  # another process must not see half a script
        draft.write_text(f'#!/bin/sh\nexec {command} "$@"\n')
        draft.chmod(0o755)
        draft.replace(self._path)


PACKAGED: dict[str, PackagedProgram] = {
    "haproxy": DebianProgram("haproxy", "haproxy"),
    "promtool": DebianProgram("promtool", "prometheus"),
    "prometheus": DebianProgram("prometheus", "prometheus"),
    "actionlint": CondaProgram("actionlint", "actionlint", "1.7.12"),
    "bwrap": DebianProgram("bwrap", "bubblewrap"),
    f"python-{IMAGE_PYTHON}": CondaProgram("python", "python", IMAGE_PYTHON),
    "kubelet-1.34": CondaProgram("kubelet", "kubernetes-node", OLDER_KUBERNETES["1.34"], on_demand=True),
    "etcd-3.4": CondaProgram("etcd", "etcd", "3.4.16"),
    **{
        f"{program}-{minor}": CondaProgram(program, "kubernetes-server", release, on_demand=minor != "1.31")
        for minor, release in OLDER_KUBERNETES.items()
        for program in ("kube-apiserver", "kube-controller-manager", "kube-scheduler")
    },
}
