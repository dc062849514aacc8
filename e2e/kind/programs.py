"""The programs that `make kind` runs. Those on PATH come first, so that Go is needed only for missing ones."""

from __future__ import annotations

import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

from e2e import tools

REPOSITORY = Path(__file__).resolve().parents[2]
OLDEST = {"kind": (0, 27), "helm": (3, 0)}
"""An older kind cannot load images into nodes with containerd 2."""
_INSTEAD = "or use `make cluster`, which needs no Docker"


class KindError(RuntimeError):
    """Something that is needed is not here, or a step failed; the message says what to do."""


def require_docker() -> None:
    """Raises KindError unless a Docker daemon answers."""
    docker = shutil.which("docker")
    if docker is None:
        raise KindError(f"kind needs Docker and there is no docker on PATH: install it, {_INSTEAD}")
    done = subprocess.run([docker, "info"], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise KindError(f"kind needs Docker and `docker info` fails ({last_line(done)}): start it, {_INSTEAD}")


def last_line(done: subprocess.CompletedProcess[str]) -> str:
    """Return the end of what a failed command said."""
    told = (done.stderr.strip() or done.stdout.strip()).splitlines()
    return told[-1] if told else f"exit code {done.returncode}"


class Programs:
    """Runs docker, kind, helm and kubectl in the repository. They know no cluster but that of one kubeconfig."""

    def __init__(self, kubeconfig: Path) -> None:
        self.kubeconfig = kubeconfig.resolve()
        # HELM_KUBEAPISERVER, HELM_KUBECONTEXT and the like override the kubeconfig.
        self._env = {name: value for name, value in os.environ.items() if not name.startswith("HELM_KUBE")}
        self._env["KUBECONFIG"] = str(self.kubeconfig)
        # In Docker 29's image store the ID covers the attestations, which have the time of the build.
        self._env["BUILDX_NO_DEFAULT_ATTESTATIONS"] = "1"

    def step(self, program: str, *arguments: str, check: bool = True) -> None:
        """Print a command and run it with its output visible. Raises KindError if it fails, and ToolError."""
        command = [_path(program), *arguments]
        print(f"+ {shlex.join([program, *arguments])}", file=sys.stderr, flush=True)
        code = subprocess.run(command, cwd=REPOSITORY, env=self._env, check=False).returncode
        if check and code != 0:
            raise KindError(f"{program} {arguments[0]} failed with exit code {code}: see above")

    def attempt(self, program: str, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Run a command silently, whatever its outcome. Raises ToolError."""
        return subprocess.run([_path(program), *arguments], env=self._env, capture_output=True, text=True, check=False)

    def output(self, program: str, *arguments: str) -> str:
        """Return the output of a command. Raises KindError if it fails, and ToolError."""
        done = self.attempt(program, *arguments)
        if done.returncode != 0:
            raise KindError(f"{program} {arguments[0]} failed: {last_line(done)}")
        return done.stdout

    def version(self, program: str) -> tuple[int, int]:
        """Return the version of kind or helm. Raises KindError if it is too old, and ToolError."""
        told = self.output(program, "version")
        match = re.search(r"\bv(\d+)\.(\d+)", told)
        if match is None or (found := (int(match[1]), int(match[2]))) < OLDEST[program]:
            oldest = ".".join(map(str, OLDEST[program]))
            raise KindError(
                f"{_path(program)} is {match[0] if match else 'of an unknown version'}, but v{oldest} or newer is "
                f"needed: upgrade it, or take it off PATH to have {tools.version(program)} built with Go"
            )
        return found


def _path(program: str) -> str | Path:
    return shutil.which(program) or tools.binary(program)
