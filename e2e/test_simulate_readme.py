"""The README's simulations of a live cluster print no warning, against real controllers and kube-scheduler."""

from __future__ import annotations

import shlex
from typing import TYPE_CHECKING

import yaml

from e2e.controlplane import wait_until
from e2e.test_explain import run
from scheduler.config.types import API_VERSION, KIND
from tests.docs.console import ROOT, shell_lines

if TYPE_CHECKING:
    from pathlib import Path

    import pytest

    from e2e.controlplane import ControlPlane

COMMANDS = [line for line in shell_lines(ROOT / "README.md") if line.startswith("berth simulate --from-cluster")]


def test_readme_commands_print_no_warning(
    complete_cluster: ControlPlane, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    cluster = complete_cluster
    cluster.add_nodes(1, first=3)  # The README drains node-3.
    _, web, _ = yaml.safe_load_all((ROOT / "docs/examples/real-cluster.yaml").read_text())
    del web["spec"]["template"]["spec"]["schedulerName"]
    files = {
        "web.yaml": web,
        "old.yaml": {"apiVersion": API_VERSION, "kind": KIND},
        "new.yaml": {"apiVersion": API_VERSION, "kind": KIND, "percentageOfNodesToScore": 100},
    }
    for name, document in files.items():
        (tmp_path / name).write_text(yaml.safe_dump(document))
    monkeypatch.chdir(tmp_path)
    cluster.kubectl("apply", "-f", str(tmp_path / "web.yaml"))
    path = "/apis/apps/v1/namespaces/default/deployments/web"
    wait_until("the replicas", lambda: cluster.api.get(path)["status"].get("availableReplicas") == 4)

    assert COMMANDS
    for command in COMMANDS:
        done = run(cluster.kubeconfig(), *shlex.split(command)[1:])
        assert (done.returncode, "default/web" in done.stdout or "same result" in done.stdout) == (0, True), done
        assert "warning" not in done.stderr, command
