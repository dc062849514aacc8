"""A real haproxy in TCP mode in front of the API server."""

from __future__ import annotations

import json
import os
import signal
import socket
from typing import TYPE_CHECKING, Self
from urllib.parse import urlsplit

from e2e import berth, tools
from e2e.controlplane.process import Process, free_port

if TYPE_CHECKING:
    from e2e.controlplane import ControlPlane

_CONFIG = """\
global
    maxconn 200
    nbthread 1
listen apiserver
    mode tcp
    bind 127.0.0.1:{port}
    timeout connect 10s
    timeout client {idle}s
    timeout server {idle}s
    server apiserver {upstream}
"""


class Haproxy:
    """Cuts connections after `idle` seconds of silence; a context manager. `kubeconfig` leads Berth through it."""

    def __init__(self, cluster: ControlPlane, *, idle: int = 3600) -> None:
        self._port = free_port()
        self._config = cluster.directory / f"haproxy-{self._port}.cfg"
        self._config.write_text(_CONFIG.format(port=self._port, idle=idle, upstream=urlsplit(cluster.server).netloc))
        content = json.loads(cluster.kubeconfig_for_service_account(berth.NAMESPACE, berth.ACCOUNT).read_text())
        content["clusters"][0]["cluster"]["server"] = f"https://127.0.0.1:{self._port}"
        self.kubeconfig = self._config.with_suffix(".kubeconfig")
        self.kubeconfig.touch(mode=0o600)
        self.kubeconfig.write_text(json.dumps(content))
        self._processes: list[Process] = []

    def __enter__(self) -> Self:
        self._start()
        return self

    def __exit__(self, *_exception: object) -> None:
        for process in self._processes:
            process.kill()

    def black_hole(self) -> None:
        """Stop forwarding on all open connections, while the kernel still acknowledges them. New connections work."""
        old = self._processes[-1]
        os.kill(old.pid, signal.SIGTTOU)  # haproxy releases its port and keeps its connections
        old.wait_ready(lambda: not self._listening(), 30)
        os.kill(old.pid, signal.SIGSTOP)
        self._start()

    def _start(self) -> None:
        command = [str(tools.binary("haproxy")), "-db", "-f", str(self._config)]
        self._processes.append(Process("haproxy", command, self._config.with_suffix(".log")))
        self._processes[-1].wait_ready(self._listening, 30)

    def _listening(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self._port)) == 0
