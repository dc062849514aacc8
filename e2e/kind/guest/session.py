"""A user's shell in the guest: a member of the group docker, in a copy of the repository."""

from __future__ import annotations

import json
import shlex
import time
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from e2e.kind.__main__ import DIRECTORY, NAMESPACE, RELEASE
from e2e.kind.guest import node_image
from e2e.kind.guest.disk import PYTHONPATH, USER
from e2e.node import roots
from e2e.node.host import NodeError, require
from e2e.toolcache import report

if TYPE_CHECKING:
    from e2e.controlplane.api import Object
    from e2e.node.machine import Guest

HOME = f"/home/{USER}"
KUBECTL = f"kubectl --kubeconfig={DIRECTORY}/kubeconfig --namespace={NAMESPACE}"
_FLAGS = f"--image={node_image.NAME} --config=e2e/kind/guest/cluster.yaml"
_MAKE_SECONDS = 2 * 3600
_EXIT = "exit code "


@dataclass(frozen=True)
class Session:
    """A running guest, and the host's directory for its logs."""

    guest: Guest
    logs: Path

    def run(self, script: str) -> str:
        """Run a bash script as the user and return its output. Raises NodeError."""
        return self.guest.run(_as_user(script))

    def make(self, target: str) -> str:
        """Run a make target, print its output as it comes, and return it. Raises NodeError.

        The guest has no package index, so make takes the virtual environment as it is.
        """
        command = shlex.join(["make", "--old-file=.venv/.run", target, f"KIND_FLAGS={_FLAGS}"])
        script = _as_user(f"set +e; {command}; echo {_EXIT}$?")
        self.guest.run(f"setsid --fork {script} < /dev/null > /var/log/make.log 2>&1")
        lines: list[str] = []
        deadline = time.monotonic() + _MAKE_SECONDS
        while not (lines and lines[-1].startswith(_EXIT)):
            require(time.monotonic() < deadline, f"make {target} has not ended after {_MAKE_SECONDS} s")
            time.sleep(10)
            for line in self.guest.run(f"tail -n +{len(lines) + 1} /var/log/make.log").split("\n")[:-1]:
                report(f"    {line}")
                lines.append(line)
        require(lines[-1] == f"{_EXIT}0", f"make {target} ended with {lines[-1]}")
        return "\n".join(lines)

    def deployment(self) -> Object:
        """Return Berth's Deployment."""
        return dict(json.loads(self.run(f"{KUBECTL} get deployment/{RELEASE} --output=json")))

    def nodes(self) -> list[str]:
        """Return the IDs of the nodes' containers, running or not."""
        return sorted(self.run("docker ps --all --quiet").split())

    def save_logs(self) -> str:
        """Write the logs of Docker and of the nodes into the directory, and return their ends."""
        journal = "journalctl --no-pager --lines=2000"
        scripts = {
            "docker": "tail -n 2000 /var/log/docker.log",
            "nodes": f"for node in $(docker ps --quiet); do docker logs $node; docker exec $node {journal}; done 2>&1",
        }
        summary = []
        for name, script in scripts.items():
            with suppress(NodeError, OSError):  # the failure may have taken the source with it
                text = self.run(script)
                Path(self.logs, f"{name}.log").write_text(text)
                summary += [f"--- {name}", *text.splitlines()[-20:]]
        return "\n".join(summary)


def _as_user(script: str) -> str:
    identity = ["setpriv", f"--reuid={USER}", f"--regid={USER}", "--init-groups"]
    environment = ["env", "--ignore-environment", f"--chdir={HOME}/berth", f"HOME={HOME}", roots.PATH, PYTHONPATH]
    return shlex.join([*identity, *environment, "bash", "-ec", script])
