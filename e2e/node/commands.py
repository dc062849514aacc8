"""`berth explain` and `berth page` on the host. They reach the leader through the kubelet's port-forward."""

from __future__ import annotations

import http.client
import json
import re
import subprocess
import sys
from contextlib import closing, contextmanager
from typing import TYPE_CHECKING
from urllib.parse import urljoin, urlsplit

from e2e.controlplane import Process
from e2e.node.host import require
from e2e.node.machine import PATIENCE

if TYPE_CHECKING:
    from collections.abc import Iterator

    from e2e.controlplane import ControlPlane
    from e2e.controlplane.api import Object

_BERTH = (sys.executable, "-m", "scheduler")
_URL = re.compile(r"http://127\.0\.0\.1:\S+")


def explain(plane: ControlPlane, pod: str) -> str:
    """Return what `berth explain` says about a pod of the default namespace. Raises NodeError."""
    command = [*_BERTH, "explain", f"pod/{pod}", f"--kubeconfig={plane.kubeconfig()}"]
    result = subprocess.run(command, capture_output=True, text=True, check=False, timeout=PATIENCE)
    require(result.returncode == 0, f"berth explain ended with code {result.returncode}:\n{result.stderr}")
    return result.stdout


@contextmanager
def page(plane: ControlPlane) -> Iterator[str]:
    """Run `berth page` and yield its URL."""
    log = plane.directory / "page.log"
    log.unlink(missing_ok=True)
    process = Process("berth page", [*_BERTH, "page", "--no-browser", f"--kubeconfig={plane.kubeconfig()}"], log)
    try:
        process.wait_ready(lambda: bool(_URL.search(log.read_text())), PATIENCE)
        yield _URL.findall(log.read_text())[0]
    finally:
        process.stop()


def read_page(url: str, route: str) -> Object:
    """Request a route of the decisions API from `berth page`, once. Raises NodeError unless the status is 200."""
    address = urlsplit(url)
    with closing(http.client.HTTPConnection(address.netloc, timeout=PATIENCE)) as connection:
        connection.request("GET", urljoin(address.path, f"explain/v1/{route}"))
        response = connection.getresponse()
        body = response.read().decode()
    require(response.status == http.client.OK, f"berth page answered {response.status} for {route}: {body}")
    return dict(json.loads(body))
