"""The cluster part of docs/quickstart.md, run as written against a real API server."""

from __future__ import annotations

import os
import re
import shlex
import subprocess
import sys
from typing import TYPE_CHECKING

import pytest
import yaml

from e2e import berth, tools
from e2e.controlplane.process import Process, free_port
from tests.docs.console import Step, steps

if TYPE_CHECKING:
    from pathlib import Path

    from e2e.controlplane import ControlPlane


class Terminal:
    """Runs the page's commands with the test's own namespace, port and node in place of the page's."""

    def __init__(self, cluster: ControlPlane, namespace: str, home: Path) -> None:
        config = yaml.safe_load(cluster.kubeconfig().read_text())
        config["contexts"][0]["context"]["namespace"] = namespace
        kubeconfig = home / "kubeconfig"
        kubeconfig.write_text(yaml.safe_dump(config))
        self.env = {**os.environ, "KUBECONFIG": str(kubeconfig), "HOME": str(home), "PYTHONPATH": str(berth.ROOT)}
        self._words = {"$KUBECONFIG": str(kubeconfig), "default/": f"{namespace}/"}
        self._port = free_port()

    def arguments(self, step: Step) -> list[str]:
        """Return the command line of a step."""
        program, verb, *rest = shlex.split(self._adapted(step.command))
        if program == "kubectl":
            return [str(tools.binary("kubectl")), verb, *rest]
        assert program == "berth"
        flag = "--secure-port" if verb == "run" else "--scheduler-port"
        return [sys.executable, "-m", "scheduler", verb, *rest, f"{flag}={self._port}"]

    def check(self, step: Step) -> None:
        """Run a step, and compare its output with the page."""
        done = subprocess.run(
            self.arguments(step), cwd=berth.ROOT, env=self.env, capture_output=True, text=True, check=False, timeout=90
        )
        assert done.returncode == 0, f"{step.command}\n{done.stderr}"
        if suggested := re.search(r"kubectl label node (\S+)", done.stdout):
            self._words["node-0"] = suggested[1]  # The page says to use the node from one's own output.
        assert Step(step.command, self._adapted(step.shown)).matches(done.stdout), f"{step.command}\n{done.stdout}"

    def _adapted(self, text: str) -> str:
        for word, replacement in self._words.items():
            text = text.replace(word, replacement)
        return text


@pytest.mark.usefixtures("nodes", "hollow_kubelet")
def test_quickstart_schedules_and_explains_a_pod(control_plane: ControlPlane, emptied: str, tmp_path: Path) -> None:
    start, *rest = steps("quickstart.md", "On a cluster")
    clean_up = next(index for index, step in enumerate(rest) if step.command.startswith("kubectl delete"))
    terminal = Terminal(control_plane, emptied, tmp_path)
    scheduler = Process("berth", terminal.arguments(start), tmp_path / "berth.log", env=terminal.env)
    try:
        scheduler.wait_ready(lambda: start.matches(scheduler.log.read_text()), 60)
        for step in rest[:clean_up]:
            terminal.check(step)
    finally:
        code = scheduler.stop(grace=30)
    assert code == 0
    assert {pod for pod, node in berth.placements(control_plane, emptied).items() if node} == {"web", "db"}
    for step in rest[clean_up:]:
        terminal.check(step)
    assert berth.placements(control_plane, emptied) == {}
