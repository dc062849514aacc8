"""The choices for a control plane."""

from __future__ import annotations

import os
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from e2e.packaged import PACKAGED
from e2e.tools import TOOLS

if TYPE_CHECKING:
    from collections.abc import Mapping
    from pathlib import Path


@dataclass(frozen=True, kw_only=True)
class Options:
    """What a control plane consists of. The defaults are etcd and kube-apiserver as a cluster has them.

    ``feature_gates`` and ``runtime_config`` go to kube-apiserver (``{"GenericWorkload": True}``,
    ``{"scheduling.k8s.io/v1beta1": "true"}``), the gates to the other components, too.
    ``disable_admission`` names admission plugins to leave out. By default that is one: with no kubelet and no
    node controller nobody would ever take away the taint ``not-ready`` that TaintNodesByCondition puts on every
    new node. ServiceAccount stays on, for it is part of what a pod's creation is; it refuses pods in a namespace
    without the ServiceAccount ``default``, which kube-controller-manager makes, or
    ``ControlPlane.create_namespace``.
    ``kubernetes`` is another minor version to run (``"1.31"``; default ``$BERTH_E2E_KUBERNETES``): the real release
    if ``e2e.tools`` has its kube-apiserver, else the current one with ``--emulated-version``. A component that
    ``e2e.tools`` lacks for that release stays the current one.
    ``controllers`` are those that kube-controller-manager runs.
    ``programs`` replaces components with other programs of ``e2e.tools`` (``{"etcd": "etcd-3.4"}``).
    ``directory`` gets configuration and logs and is kept; without it they go into a temporary folder that is
    removed in the end. ``start_timeout`` is in seconds, for each component.
    """

    kube_controller_manager: bool = False
    controllers: tuple[str, ...] = ("*",)
    kube_scheduler: bool = False
    feature_gates: Mapping[str, bool] = field(default_factory=dict)
    runtime_config: Mapping[str, str] = field(default_factory=dict)
    disable_admission: tuple[str, ...] = ("TaintNodesByCondition",)
    apiserver_arguments: tuple[str, ...] = ()
    etcd_arguments: tuple[str, ...] = ()
    controller_manager_arguments: tuple[str, ...] = ()
    kubernetes: str = field(default_factory=lambda: os.environ.get("BERTH_E2E_KUBERNETES", ""))
    programs: Mapping[str, str] = field(default_factory=dict)
    directory: Path | None = None
    start_timeout: float = 60.0

    @property
    def emulated_version(self) -> str:
        """The version that the components must emulate, or "" for none."""
        return self.kubernetes if self._of_release("kube-apiserver") == "kube-apiserver" else ""

    def program(self, component: str) -> str:
        """Return the name in ``e2e.tools`` of the program that runs a component."""
        return self.programs.get(component, self._of_release(component))

    def _of_release(self, component: str) -> str:
        name = f"{component}-{self.kubernetes}"
        return name if component.startswith("kube-") and (name in TOOLS or name in PACKAGED) else component
