"""The parts of `make node` that need neither QEMU nor root, and a negative control for each of its checks."""

from __future__ import annotations

import os
import py_compile
import subprocess
import sys
import tarfile
import tomllib
from datetime import UTC, datetime
from pathlib import Path

import pytest

from e2e import image, smoke
from e2e.chart import ROOT
from e2e.controlplane import ControlPlane, wait_until
from e2e.node import __main__ as command_line
from e2e.node import cache, checks, cluster, host, images, runner
from e2e.node.host import NodeError
from e2e.node.machine import Machine
from scheduler.api import reservation

MACHINE = Machine(disk=Path("disk"), archive=Path("berth.tar"), api_port=6443, kubelet_port=10250)
ARGUMENTS = MACHINE.arguments(Path("agent"))
TASKS = "TASK    PID    STATUS\nabc     411    RUNNING\ndef     0      STOPPED\n"
LEASE = {"holderIdentity": "a", "acquireTime": "10:00:00", "leaseTransitions": 2, "renewTime": "10:00:02"}


def pod(**container: object) -> dict:
    return {"metadata": {"name": "web"}, "status": {"containerStatuses": [container] if container else []}}


def node_at(version: int, *keys: str) -> dict:
    metadata = {"name": "node", "resourceVersion": str(version)}
    return {"metadata": metadata, "spec": {"taints": [{"key": key} for key in keys]}}


def victim_at(version: int, name: str = "victim") -> dict:
    return {"metadata": {"name": name, "resourceVersion": str(version), "deletionTimestamp": "now"}, "status": {}}


def replaced(old: str, new: str) -> list[str]:
    return [argument.replace(old, new) for argument in ARGUMENTS]


def test_the_guest_is_isolated_and_does_not_change_the_cached_disk():
    checks.isolated(ARGUMENTS, 6443, 10250)
    assert "snapshot=on,file=disk/disk.img" in " ".join(ARGUMENTS)


def test_the_guest_that_prepares_the_disk_has_no_connection():
    arguments = Machine(disk=Path("disk"), archive=Path("images.tar"), keep_writes=True).arguments(Path("agent"))
    assert arguments[arguments.index("-netdev") + 1] == "user,id=net,restrict=on,ipv6=off,net=10.0.0.0/24"


@pytest.mark.parametrize(
    "arguments",
    [
        replaced("restrict=on,", ""),
        replaced("ipv6=off", "restrict=off"),
        replaced("hostfwd=tcp:127.0.0.1", "hostfwd=tcp:"),
        replaced(":6443", ":6444"),
        replaced("ipv6=off", "guestfwd=tcp:10.0.0.9:80-tcp:127.0.0.1:80"),
        replaced("-nodefaults", "-no-hpet"),
        [*ARGUMENTS, "-netdev", "user,id=second"],
        [*ARGUMENTS, "-nic", "user"],
    ],
)
def test_an_opening_in_the_network_is_reported(arguments: list[str]):
    with pytest.raises(NodeError, match="network"):
        checks.isolated(arguments, 6443, 10250)


def test_a_pod_runs_only_if_containerd_runs_its_container():
    checks.runs_in_containerd(pod(containerID="containerd://abc"), TASKS)
    for other in (pod(containerID="containerd://def"), pod(ready=True), pod()):
        with pytest.raises(NodeError, match="containerd does not run web"):
            checks.runs_in_containerd(other, TASKS)


def test_a_restart_is_reported():
    checks.never_restarted([pod(restartCount=0)])
    with pytest.raises(NodeError, match="web restarted"):
        checks.never_restarted([pod(restartCount=0), pod(restartCount=1)])


@pytest.mark.parametrize(
    "change", [{"holderIdentity": "b"}, {"acquireTime": "10:00:30"}, {"leaseTransitions": 4}, {"renewTime": "10:00:02"}]
)
def test_a_lost_or_stale_lease_is_reported(change: dict):
    renewed = LEASE | {"renewTime": "10:00:40"}
    checks.kept_lease(LEASE, renewed)
    with pytest.raises(NodeError, match="the Lease"):
        checks.kept_lease(LEASE, renewed | change)


def test_only_throttling_between_the_readings_counts():
    assert checks.throttled("nr_periods 9\nnr_throttled 5\n", "nr_periods 20\nnr_throttled 12\n") == 7
    for reading in ("nr_periods 20\nnr_throttled 5\n", "usage_usec 100\n"):
        with pytest.raises(NodeError, match="not throttled"):
            checks.throttled(reading, reading)


def test_a_preemption_must_reserve_first_evict_one_pod_and_have_none_rejected():
    nodes, rejected = [node_at(9, reservation.KEY), node_at(20)], pod() | {"status": {"reason": "OutOfcpu"}}
    checks.preempted_cleanly(nodes, [pod(), victim_at(10), victim_at(21)])
    for pods, message in (
        ([victim_at(10), rejected], "the kubelet rejected web: OutOfcpu"),
        ([victim_at(8), victim_at(10)], "not reserved when victim was evicted"),
        ([victim_at(21)], "not reserved when victim was evicted"),
        ([victim_at(10), victim_at(11, "second")], "one is enough"),
        ([pod()], "one is enough"),
    ):
        with pytest.raises(NodeError, match=message):
            checks.preempted_cleanly(nodes, pods)


def test_whatever_an_uninstall_leaves_is_reported():
    checks.uninstalled([], [node_at(1, "example.com/other")], "/pause\n")
    with pytest.raises(NodeError, match="nodes remain reserved"):
        checks.uninstalled([], [node_at(1, reservation.KEY)], "")
    with pytest.raises(NodeError, match="pods remain"):
        checks.uninstalled([pod()], [], "")
    with pytest.raises(NodeError, match="still runs"):
        checks.uninstalled([], [], "/opt/berth/bin/python /opt/berth/bin/berth run\n")


def test_a_replica_that_was_killed_or_not_seen_to_end_is_reported():
    clean = pod(state={"terminated": {"exitCode": 0}})
    checks.exited_cleanly([clean, clean])
    for pods in ([clean, pod(state={"terminated": {"exitCode": 137}})], [pod(state={"running": {}})], []):
        with pytest.raises(NodeError, match="the pods ended as"):
            checks.exited_cleanly(pods)


@pytest.mark.parametrize(("holder", "second", "free"), [("a", 15, False), ("a", 16, True), ("", 1, True)])
def test_a_lease_is_held_until_it_is_released_or_expires(holder: str, second: int, free: bool):
    lease = {"holderIdentity": holder, "renewTime": "2026-01-01T10:00:00.000000Z", "leaseDurationSeconds": 15}
    assert checks.lease_is_free(lease, datetime(2026, 1, 1, 10, 0, second, tzinfo=UTC)) is free


def test_bytecode_that_depends_on_a_changed_time_is_reported(tmp_path: Path):
    source = tmp_path / "sample.py"
    source.write_text("ANSWER = 42\n")

    def trace(mode: py_compile.PycInvalidationMode) -> str:
        py_compile.compile(str(source), invalidation_mode=mode)
        os.utime(source, (0, source.stat().st_mtime + 1))
        command = [sys.executable, "-B", "-S", "-c", "import sample"]
        stderr = subprocess.run(command, cwd=tmp_path, env=image.TRACE_IMPORTS, capture_output=True, text=True).stderr
        return "\n".join(line for line in stderr.splitlines() if "sample" in line)

    checks.compiled_nothing("web", trace(py_compile.PycInvalidationMode.UNCHECKED_HASH))
    with pytest.raises(NodeError, match=r"web compiled 1 modules.*sample\.py"):
        checks.compiled_nothing("web", trace(py_compile.PycInvalidationMode.TIMESTAMP))


def test_a_log_without_a_trace_proves_nothing():
    with pytest.raises(ValueError, match="does not trace imports"):
        checks.compiled_nothing("web", "I0101 Scheduling pods of berth\n")


def test_a_build_is_cached_until_an_input_changes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setenv("BERTH_TOOLS_CACHE", str(tmp_path))
    built: list[Path] = []

    def build(directory: Path) -> None:
        built.append(directory)

    first, again, changed = (cache.cached("tree", build, version) for version in ("3.13", "3.13", "3.14"))
    assert built == [first, changed]
    assert first == again != changed
    assert not first.exists()


def test_an_interrupted_build_starts_again_from_nothing(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setenv("BERTH_TOOLS_CACHE", str(tmp_path))
    names = ["second", "first"]

    def build(directory: Path) -> None:
        (directory / names.pop()).touch()
        if names:
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        cache.cached("tree", build)
    assert sorted(file.name for file in cache.cached("tree", build).iterdir()) == [".complete", "second"]


def test_an_archive_leaves_out_the_blobs_that_the_guest_has(tmp_path: Path):
    for name in ("new/index.json", "new/blobs/sha256/base", "new/blobs/sha256/top", "old/blobs/sha256/base"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch()
    (tmp_path / "old/index.json").touch()
    images.write_archive(tmp_path / "new", tmp_path / "image.tar", without=tmp_path / "old")
    with tarfile.open(tmp_path / "image.tar") as tar:
        assert tar.getnames() == ["blobs/sha256/top", "index.json"]


def test_the_stand_ins_have_the_names_that_their_users_ask_for():
    assert f"ARG PYTHON_VERSION={images.FULL.rpartition(':')[2]}\n" in (ROOT / "Dockerfile").read_text()
    containerd = tomllib.loads((ROOT / "e2e/node/guest/containerd.toml").read_text())
    assert containerd["plugins"]["io.containerd.grpc.v1.cri"]["sandbox_image"] == smoke.IMAGE


def test_missing_prerequisites_are_listed_with_their_remedy(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
):
    monkeypatch.setenv("PATH", str(tmp_path))
    assert command_line.main([]) == 1
    message = capsys.readouterr().err
    assert f"apt-get install --no-install-recommends {' '.join(host.PACKAGES.values())}" in message
    assert "micromamba, mamba or conda" in message


def test_a_failed_step_is_printed_as_failed(capsys: pytest.CaptureFixture[str]):
    with runner.timed("First") as observations:
        observations.append("seen")
    with pytest.raises(NodeError), runner.timed("Second"):
        host.require(False, "broken")
    lines = [line.split() for line in capsys.readouterr().out.splitlines()]
    assert [[line[0], *line[3:]] for line in lines] == [["ok", "First:", "seen"], ["FAIL", "Second"]]


def test_the_hollow_kubelet_leaves_the_real_nodes_pods_alone(control_plane: ControlPlane, emptied: str):
    api, pods = control_plane.api, f"/api/v1/namespaces/{emptied}/pods"
    for name, node in (("a-real", cluster.NODE), ("b-hollow", cluster.HOLLOW_NODE)):  # handled in this order
        spec = {"nodeName": node, "containers": [{"name": "pause", "image": smoke.IMAGE}]}
        api.request("POST", pods, {"metadata": {"name": name}, "spec": spec})
    with cluster.OneHollowKubelet(api):
        wait_until("the hollow node's pod is ready", lambda: cluster.is_ready(api.get(f"{pods}/b-hollow")))
    assert not cluster.is_ready(api.get(f"{pods}/a-real"))
