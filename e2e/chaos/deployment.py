"""The replicas' RBAC, arguments and configuration, taken from the rendered chart."""

from __future__ import annotations

import os
import sys
from typing import TYPE_CHECKING, Any

import yaml

from e2e import berth, chart, tools
from e2e.controlplane import kubeconfig
from e2e.controlplane.process import Process

if TYPE_CHECKING:
    from pathlib import Path

    from e2e.controlplane import ControlPlane

LEASE_DURATION, RENEW_DEADLINE = 5, 3
_ELECTION = {"leaseDuration": f"{LEASE_DURATION}s", "renewDeadline": f"{RENEW_DEADLINE}s", "retryPeriod": "400ms"}
_VALUES = ("volcano.enabled=true", "featureGates.GenericWorkload=true", "schedulerPlugins.extra={Coscheduling}")
_CONF = berth.ROOT / "e2e" / "chaos" / "scheduler.conf"
_PLUGINS = {
    "multiPoint": {"enabled": [{"name": "Coscheduling"}], "disabled": [{"name": "PrioritySort"}]},
    "preEnqueue": {"enabled": [{"name": "Raising"}]},
}
_PLUGIN_CONFIG = [{"name": "DynamicResources", "args": {"filterTimeout": "1s"}}]
_RATE_LIMIT = {"qps": 60, "burst": 10}


class Deployment:
    """Installs the chart's RBAC and CRDs, and starts scheduler processes. `short_lease` replaces its lease."""

    def __init__(
        self, cluster: ControlPlane, extender: dict[str, Any], sabotage: tuple[str, ...], *, short_lease: bool
    ) -> None:
        helm = chart.Helm(str(tools.binary("helm")), cluster.directory)
        objects = helm.render(
            "--include-crds", f"--set-file=volcano.conf={_CONF}", *(f"--set={value}" for value in _VALUES)
        )
        for folder in ("volcano", "scheduler-plugins"):
            objects += yaml.safe_load_all((chart.CHART / folder / "crds.yaml").read_text())
        berth.grant(cluster)
        for manifest in objects:
            if manifest["kind"] in ("ClusterRole", "Role", "RoleBinding", "CustomResourceDefinition"):
                cluster.api.apply(manifest)
        self.directory = cluster.directory
        self._authority = cluster.ca_path.read_bytes()
        self._user = {"token": cluster.service_account_token(berth.NAMESPACE, berth.ACCOUNT)}
        self._arguments = chart.container(objects)["args"] + [f"--no-{safeguard}" for safeguard in sabotage]
        self._config = {**chart.configuration(objects), "extenders": [extender]}
        self._config["leaderElection"].update(_ELECTION if short_lease else {})
        self._config["profiles"][0] |= {"plugins": _PLUGINS, "pluginConfig": _PLUGIN_CONFIG}
        package = self.directory / "chaos-0.dist-info"
        package.mkdir()
        (package / "METADATA").write_text("Name: chaos\nVersion: 0\n")
        (package / "entry_points.txt").write_text("[berth.plugins]\nRaising = e2e.chaos.launcher:Raising\n")

    def start(self, name: str, proxy_port: int, secure_port: int, log: Path) -> Process:
        """Start a scheduler that reaches the API server through the proxy."""
        server = f"https://127.0.0.1:{proxy_port}"
        access = kubeconfig.write(self.directory / f"{name}.kubeconfig", server, self._authority, self._user)
        config = self.directory / f"{name}.yaml"
        connection = {**_RATE_LIMIT, "kubeconfig": str(access)}
        config.write_text(yaml.safe_dump({**self._config, "clientConnection": connection}))
        overrides = {
            "config": config,
            "volcano-conf": _CONF,
            "secure-port": secure_port,
            "bind-address": "127.0.0.1",
            "cache-reconcile-period": "8s",
            "authentication-kubeconfig": access,
            "authorization-kubeconfig": access,
        }
        arguments = [*self._arguments, *(f"--{flag}={value}" for flag, value in overrides.items())]
        env = {**os.environ, "PYTHONPATH": f"{berth.ROOT}{os.pathsep}{self.directory}"}
        return Process(name, [sys.executable, "-m", "e2e.chaos.launcher", *arguments], log, env=env)
