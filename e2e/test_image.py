"""The Dockerfile's result, run as the chart runs it: its user, arguments, configuration and ServiceAccount token."""

from __future__ import annotations

import json
import os
import re
import signal
import subprocess
from pathlib import Path
from typing import TYPE_CHECKING
from urllib.parse import urlsplit

import pytest

from e2e import berth, image, smoke
from e2e.chart import CHART, ROOT, container, one
from e2e.controlplane import wait_until
from e2e.controlplane.process import Process, free_port

if TYPE_CHECKING:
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


def start_pod(built: image.Stage, cluster: ControlPlane, helm: Helm, port: int) -> Process:
    """Install the chart and start its container as a kubelet would, listening on loopback."""
    values = f"--set=securePort={port},extraArgs.bind-address=127.0.0.1"
    helm("install", "berth", str(CHART), "--namespace=kube-system", f"--kubeconfig={cluster.kubeconfig()}", values)
    objects = helm.render(values)
    files = {
        "/etc/berth/config.yaml": one(objects, "ConfigMap")["data"]["config.yaml"],
        f"{SECRETS}/token": cluster.service_account_token(berth.NAMESPACE, berth.ACCOUNT),
        f"{SECRETS}/ca.crt": cluster.ca_path.read_text(),
        f"{SECRETS}/namespace": berth.NAMESPACE,
    }
    service = {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": str(urlsplit(cluster.server).port)}
    command = built.command(container(objects)["args"], files)
    return Process("image", command, cluster.directory / "image.log", env=built.env | service)


def test_the_image_has_its_python_version_and_the_c_kernels(built: image.Stage):
    version = json.loads(subprocess.check_output(built.command(["version", "-o", "json"], {}), env=built.env))
    assert version["python"].startswith(f"{built.python_version}.")
    assert version["compiled"]


def test_the_image_schedules_with_a_clean_log(built: image.Stage, complete_cluster: ControlPlane, helm: Helm):
    api, port = complete_cluster.api, free_port()
    sandbox = start_pod(built, complete_cluster, helm, port)
    try:
        sandbox.wait_ready(lambda: "Scheduling pods of berth" in sandbox.log.read_text(), 120)
        pid = int(Path(f"/proc/{sandbox.pid}/task/{sandbox.pid}/children").read_text())
        assert [berth.get(port, path)[0] for path in ("/livez", "/readyz")] == [200, 200]
        smoke.run(complete_cluster.kubeconfig())
        api.create(PROFILE)
        wait_until(
            "the SchedulerProfile is accepted", lambda: "accepted" in api.get(api.path(PROFILE)).get("status", {})
        )
        os.kill(pid, signal.SIGTERM)
        assert sandbox.wait(60) == 0
    finally:
        sandbox.kill()
        print(sandbox.log.read_text())
    assert [line for line in sandbox.log.read_text().splitlines() if not re.match(r"I\d{4} ", line)] == []
