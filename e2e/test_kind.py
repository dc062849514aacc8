"""`make kind`. Docker and kind are replaced by scripts; helm, kubectl and the control plane are real."""

from __future__ import annotations

import os
from typing import TYPE_CHECKING

import pytest
import yaml

from e2e.kind.__main__ import CONFIG, main
from e2e.test_tools import program

if TYPE_CHECKING:
    from pathlib import Path

    from e2e.controlplane import ControlPlane


@pytest.fixture
def path(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("PATH", str(tmp_path))
    return tmp_path


def test_without_docker_it_says_what_to_do(path: Path, capsys: pytest.CaptureFixture[str]):
    assert main(["up"]) == 1
    assert capsys.readouterr().err == (
        "error: kind needs Docker and there is no docker on PATH: "
        "install it, or use `make cluster`, which needs no Docker\n"
    )


def test_without_its_daemon_it_says_what_docker_says(path: Path, capsys: pytest.CaptureFixture[str]):
    docker = path / "docker"
    docker.write_text("#!/bin/sh\necho 'Cannot connect to the Docker daemon' >&2\nexit 1\n")
    docker.chmod(0o755)
    assert main(["up"]) == 1
    assert "`docker info` fails (Cannot connect to the Docker daemon): start it" in capsys.readouterr().err


@pytest.mark.timeout(300)
@pytest.mark.usefixtures("helm")
def test_a_second_run_keeps_the_cluster_and_rolls_out_the_new_image(
    complete_cluster: ControlPlane, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
):
    program(tmp_path / "docker", 'if [ "$1" = build ]; then printf "sha256:$IMAGE_ID" > "$5"; fi')
    program(
        tmp_path / "kind",
        f"""echo "$@" >> "{tmp_path}/calls"
        case "$1" in
          get) cat "{tmp_path}/clusters" ;;
          create) echo berth > "{tmp_path}/clusters" ;;
          export) cp "{complete_cluster.kubeconfig()}" "$KUBECONFIG" ;;
        esac""",
    )
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    tested: list[Path] = []
    monkeypatch.setattr("e2e.smoke.run", tested.append)  # hollow nodes run no Berth
    for image_id in ("a" * 64, "b" * 64):
        monkeypatch.setenv("IMAGE_ID", image_id)
        assert main(["up", "--dir", str(tmp_path)]) == 0
        pods = complete_cluster.api.list("/api/v1/namespaces/kube-system/pods")
        images = [pod["spec"]["containers"][0]["image"] for pod in pods if "deletionTimestamp" not in pod["metadata"]]
        assert images == [f"berth:dev-{image_id[:12]}"] * 2
        assert f"load docker-image {images[0]}" in (tmp_path / "calls").read_text()
    assert (tmp_path / "calls").read_text().count(f"create cluster --name berth --config {CONFIG}") == 1
    assert yaml.safe_load(CONFIG.read_text())["nodes"].count({"role": "worker"}) == 3
    assert tested == [tmp_path / "kubeconfig"] * 2
