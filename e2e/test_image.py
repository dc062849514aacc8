"""The Dockerfile's result, run as the chart runs it: its user, arguments, configuration and ServiceAccount token."""

from __future__ import annotations

import json
import os
import re
import signal
import subprocess
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING
from urllib.parse import urlsplit

import pytest

from e2e import berth, image, smoke
from e2e.chart import CHART, ROOT, container, one
from e2e.controlplane import wait_until
from e2e.controlplane.process import Process, free_port

if TYPE_CHECKING:
    from collections.abc import Iterator

    from e2e.chart import Helm
    from e2e.controlplane import ControlPlane

pytestmark = pytest.mark.timeout(900)  # includes the build

SECRETS = "/var/run/secrets/kubernetes.io/serviceaccount"
PROFILE = {
    "apiVersion": "berth.dev/v1alpha1",
    "kind": "SchedulerProfile",
    "metadata": {"name": "tuned"},
    "spec": {"schedulerName": "berth", "plugins": {"score": {"disabled": [{"name": "ImageLocality"}]}}},
}


@pytest.fixture(scope="module")
def built(tmp_path_factory: pytest.TempPathFactory) -> image.Stage:
    return image.build(ROOT, tmp_path_factory.mktemp("image"))


@pytest.fixture(scope="module")
def cluster(complete_cluster: ControlPlane, helm: Helm) -> ControlPlane:
    helm("install", "berth", str(CHART), "--namespace=kube-system", f"--kubeconfig={complete_cluster.kubeconfig()}")
    return complete_cluster


@contextmanager
def running_pod(
    built: image.Stage, cluster: ControlPlane, helm: Helm, port: int, log: Path, **env: str
) -> Iterator[None]:
    """Run the chart's container as a kubelet would, listening on loopback. It must exit with 0 on SIGTERM."""
    objects = helm.render(f"--set=securePort={port},extraArgs.bind-address=127.0.0.1")
    files = {
        "/etc/berth/config.yaml": one(objects, "ConfigMap")["data"]["config.yaml"],
        f"{SECRETS}/token": cluster.service_account_token(berth.NAMESPACE, berth.ACCOUNT),
        f"{SECRETS}/ca.crt": cluster.ca_path.read_text(),
        f"{SECRETS}/namespace": berth.NAMESPACE,
    }
    service = {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": str(urlsplit(cluster.server).port)}
    command = built.command(container(objects)["args"], files)
    sandbox = Process("image", command, log, env=built.env | service | env)
    try:
        sandbox.wait_ready(lambda: "Scheduling pods of berth" in log.read_text(), 120)
        yield
        os.kill(int(Path(f"/proc/{sandbox.pid}/task/{sandbox.pid}/children").read_text()), signal.SIGTERM)
        assert sandbox.wait(60) == 0
    finally:
        sandbox.kill()
        print(log.read_text())


def test_the_image_has_its_python_version_and_the_c_kernels(built: image.Stage):
    version = json.loads(subprocess.check_output(built.command(["version", "-o", "json"], {}), env=built.env))
    assert version["python"].startswith(f"{built.python_version}.")
    assert version["compiled"]


def test_the_image_has_the_descriptions_of_the_workload_kinds(built: image.Stage):
    command = built.command(["simulate", "-f", "-"], {})
    example = Path(__file__).parents[1] / "docs/examples/workload-kinds"
    manifests = b"\n---\n".join((example / name).read_bytes() for name in ("nodes.yaml", "pytorchjob.yaml"))
    assert b"default/train-worker-1" in subprocess.check_output(command, input=manifests, env=built.env)


def test_the_image_schedules_with_a_clean_log_under_the_ids_that_openshift_assigns(
    built: image.Stage, cluster: ControlPlane, helm: Helm, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
):
    monkeypatch.setattr(built, "user", "1000650000:0")  # The other tests run as the Dockerfile's USER.
    api, port, log = cluster.api, free_port(), tmp_path / "log"
    with running_pod(built, cluster, helm, port, log):
        assert [berth.get(port, path)[0] for path in ("/livez", "/readyz")] == [200, 200]
        smoke.run(cluster.kubeconfig())
        api.create(PROFILE)
        wait_until(
            "the SchedulerProfile is accepted", lambda: "accepted" in api.get(api.path(PROFILE)).get("status", {})
        )
    assert [line for line in log.read_text().splitlines() if not re.match(r"I\d{4} ", line)] == []


def test_a_start_compiles_nothing(built: image.Stage, cluster: ControlPlane, helm: Helm, tmp_path: Path):
    with running_pod(built, cluster, helm, free_port(), tmp_path / "log", **image.TRACE_IMPORTS):
        pass
    assert image.compiled_at_start((tmp_path / "log").read_text()) == []


@pytest.mark.parametrize("pattern", ["python/lib/python3.*/argparse.py", "opt/berth/lib/*/*/scheduler/version.py"])
def test_a_module_without_bytecode_is_reported(built: image.Stage, pattern: str):
    source = next(built.root.glob(pattern)).resolve()
    (bytecode,) = source.parent.glob(f"__pycache__/{source.stem}.*.pyc")
    hidden = bytecode.rename(bytecode.with_suffix(".hidden"))
    try:
        command, env = built.command(["version"], {}), built.env | image.TRACE_IMPORTS
        log = subprocess.run(command, env=env, capture_output=True, text=True, check=True).stderr
    finally:
        hidden.rename(bytecode)
    assert image.compiled_at_start(log) == [f"/{source.relative_to(built.root)}"]
