"""`make kind`. Docker and kind are replaced by scripts; helm, kubectl and the control plane are real."""

from __future__ import annotations

import os
import shutil
from dataclasses import dataclass
from typing import TYPE_CHECKING

import pytest
import yaml

from e2e import smoke, tools
from e2e.kind.__main__ import CONFIG, main
from e2e.test_tools import program

if TYPE_CHECKING:
    from pathlib import Path

    from e2e.controlplane import ControlPlane

pytestmark = pytest.mark.timeout(300)

DEPLOYMENT = "/apis/apps/v1/namespaces/kube-system/deployments/berth"
# Like Docker 29, it gives each build with attestations a new ID. It keeps the nodes' states in the file "nodes".
DOCKER = """
case "$1" in
  build) if [ "$BUILDX_NO_DEFAULT_ATTESTATIONS" = 1 ]; then id=$(cat code); else id=$$$$$$$$; fi
         printf "sha256:$id" > "$5" ;;
  tag) echo "$3" > tagged ;;
  ps) cat nodes ;;
  start) sed -E "s/^$2 (exited|created)/$2 running/" nodes > next; mv next nodes ;;
  unpause) sed "s/^$2 paused/$2 running/" nodes > next; mv next nodes ;;
esac"""
# Like kind, it lists a cluster whose nodes are stopped, and cannot use it. Like podman, it completes a short name.
KIND = """
case "$1" in
  version) echo "kind $(cat kind-version) go1.26.0 linux/amd64" ;;
  get) if [ -s nodes ]; then echo berth; fi ;;
  create) printf 'berth-control-plane running\\nberth-worker running\\n' > nodes ;;
  export) if grep -v running nodes; then exit 1; fi; cp admin.conf "$KUBECONFIG" ;;
  load) [ "$3" = "$(cat tagged)" ] && case "$3" in */*) echo "$3" ;; *) echo "localhost/$3" ;; esac > loaded ;;
  delete) : > nodes; : > "${KUBECONFIG:-$HOME/.kube/config}" ;;
esac"""


@dataclass(frozen=True)
class Workstation:
    """A folder that is first on PATH. Its scripts record their calls, and keep their state in it."""

    folder: Path

    def install(self, name: str, script: str) -> None:
        program(self.folder / name, f'cd "{self.folder}"; echo {name} "$@" >> calls\n{script}')

    def write(self, name: str, text: str) -> None:
        (self.folder / name).write_text(text)

    def read(self, name: str) -> str:
        return (self.folder / name).read_text().strip()

    def run(self, *arguments: str) -> int:
        return main([*arguments, "--dir", str(self.folder)])


@pytest.fixture
def plane(complete_cluster: ControlPlane) -> ControlPlane:
    return complete_cluster


@pytest.fixture
def station(helm: object, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Workstation:
    station = Workstation(tmp_path)
    station.install("helm", f'exec "{tools.binary("helm")}" "$@"')
    logs = 'if [ "$1" = logs ]; then echo "the log"; exit; fi'  # a hollow node has no kubelet to ask
    station.install("kubectl", f'{logs}; exec "{tools.binary("kubectl")}" "$@"')
    station.install("docker", DOCKER)
    station.install("kind", KIND)
    station.write("kind-version", tools.version("kind"))
    station.write("code", "a" * 64)
    station.write("nodes", "")
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    return station


@pytest.fixture
def tested(station: Workstation, plane: ControlPlane, monkeypatch: pytest.MonkeyPatch) -> list[Path]:
    """Connects the workstation to the control plane. Has the kubeconfig of each run of the smoke suite."""
    shutil.copy(plane.kubeconfig(), station.folder / "admin.conf")
    kubeconfigs: list[Path] = []
    monkeypatch.setattr("e2e.smoke.run", kubeconfigs.append)  # hollow nodes run no Berth
    return kubeconfigs


def images(plane: ControlPlane) -> list[str]:
    pods = plane.api.list("/api/v1/namespaces/kube-system/pods")
    return [pod["spec"]["containers"][0]["image"] for pod in pods if "deletionTimestamp" not in pod["metadata"]]


def test_without_docker_it_says_what_to_do(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
):
    monkeypatch.setenv("PATH", str(tmp_path))
    assert main(["up"]) == 1
    assert capsys.readouterr().err == (
        "error: kind needs Docker and there is no docker on PATH: "
        "install it, or use `make cluster`, which needs no Docker\n"
    )


def test_without_its_daemon_it_says_what_docker_says(station: Workstation, capsys: pytest.CaptureFixture[str]):
    station.install("docker", "echo 'Cannot connect to the Docker daemon' >&2; exit 1")
    assert station.run("up") == 1
    assert "`docker info` fails (Cannot connect to the Docker daemon): start it" in capsys.readouterr().err


@pytest.mark.parametrize(("version", "told"), [("v0.26.0", "v0.26"), ("v0.9.0", "v0.9"), ("", "of an unknown version")])
def test_an_old_kind_is_refused_before_anything_is_made(
    station: Workstation, capsys: pytest.CaptureFixture[str], version: str, told: str
):
    station.write("kind-version", version)
    assert station.run("up") == 1
    assert f"{station.folder / 'kind'} is {told}, but v0.27 or newer is needed" in capsys.readouterr().err
    assert station.read("calls").splitlines() == ["docker info", "kind version"]


def test_down_changes_only_the_kubeconfig_in_its_directory(station: Workstation, monkeypatch: pytest.MonkeyPatch):
    for name in ("own", "kubeconfig"):
        station.write(name, "kind-berth")
    monkeypatch.setenv("KUBECONFIG", str(station.folder / "own"))
    assert station.run("down") == 0
    assert (station.read("own"), station.read("kubeconfig")) == ("kind-berth", "")


def test_a_second_run_keeps_the_cluster_and_undoes_changes_by_hand(
    station: Workstation, plane: ControlPlane, tested: list[Path], capsys: pytest.CaptureFixture[str]
):
    assert station.run("up") == 0
    assert images(plane) == [station.read("loaded")] * 2 == ["localhost/berth:dev-aaaaaaaaaaaa"] * 2
    plane.kubectl("--namespace=kube-system", "scale", "deployment/berth", "--replicas=1")
    plane.kubectl("--namespace=kube-system", "set", "image", "deployment/berth", "*=other")
    station.write("code", "b" * 64)
    assert station.run("up") == 0
    assert images(plane) == [station.read("loaded")] * 2 == ["localhost/berth:dev-bbbbbbbbbbbb"] * 2
    assert station.read("calls").count(f"create cluster --name berth --config {CONFIG}") == 1
    assert yaml.safe_load(CONFIG.read_text())["nodes"].count({"role": "worker"}) == 3
    assert tested == [station.folder / "kubeconfig"] * 2
    assert f"python -m e2e.kind down --name berth --dir {station.folder}\n" in capsys.readouterr().out


@pytest.mark.usefixtures("tested")
def test_a_stopped_cluster_is_started_and_unchanged_code_is_not_rolled_out(station: Workstation, plane: ControlPlane):
    assert station.run("up") == 0
    before = plane.api.get(DEPLOYMENT)["spec"]
    station.write("nodes", "berth-control-plane exited\nberth-worker paused\nberth-worker2 running\n")
    assert station.run("up") == 0
    assert station.read("nodes").split()[1::2] == ["running"] * 3
    assert plane.api.get(DEPLOYMENT)["spec"] == before


@pytest.mark.usefixtures("tested")
def test_helm_on_path_needs_no_go_and_ignores_the_users_context(station: Workstation, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(tools, "binary", lambda name: pytest.fail(f"{name} would be built"))
    monkeypatch.setenv("HELM_KUBECONTEXT", "production")
    assert station.run("up") == 0
    assert "helm upgrade --install" in station.read("calls")


@pytest.mark.usefixtures("tested")
def test_helm_3_gets_no_flag_of_helm_4(station: Workstation):
    station.install("helm", """echo 'version.BuildInfo{Version:"v3.19.0", GoVersion:"go1.24.7"}'""")
    station.run("up", "--timeout=1")
    (upgrade,) = [call.split() for call in station.read("calls").splitlines() if call.startswith("helm upgrade")]
    assert {word.partition("=")[0] for word in upgrade if word.startswith("--")} == {
        "--install",
        "--namespace",
        "--set",
    }


@pytest.mark.usefixtures("tested")
def test_an_api_server_that_stays_unready_is_reported(station: Workstation, capsys: pytest.CaptureFixture[str]):
    station.install("kubectl", "echo '[-]etcd failed' >&2; exit 1")
    assert station.run("up", "--timeout=0") == 1
    assert "the cluster berth is not ready after 0 s ([-]etcd failed): try again, or delete" in capsys.readouterr().err
    assert "docker build" not in station.read("calls")


def test_a_failed_rollout_shows_pods_warnings_and_logs(
    station: Workstation, plane: ControlPlane, tested: list[Path], capfd: pytest.CaptureFixture[str]
):
    nodes = [node["metadata"]["name"] for node in plane.api.list("/api/v1/nodes")]
    station.write("code", "c" * 64)
    plane.kubectl("cordon", *nodes)
    try:
        assert station.run("up", "--timeout=5") == 1
    finally:
        plane.kubectl("uncordon", *nodes)
    out, err = capfd.readouterr()
    assert "Pending" in out
    assert "node(s) were unschedulable" in out
    assert "the log" in out
    assert "kubectl logs --selector=app.kubernetes.io/instance=berth --prefix" in station.read("calls")
    assert err.endswith("error: kubectl rollout failed with exit code 1: see above\n")
    assert not tested


@pytest.mark.usefixtures("tested")
def test_a_failed_smoke_suite_shows_them_too(
    station: Workstation, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
):
    def fail(kubeconfig: Path) -> None:
        raise smoke.SmokeError("no pod is bound")

    monkeypatch.setattr("e2e.smoke.run", fail)
    assert station.run("up") == 1
    out, err = capfd.readouterr()
    assert "Running" in out
    assert err.endswith("error: no pod is bound\n")
