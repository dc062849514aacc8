"""The choices for a control plane."""

from __future__ import annotations

import os
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from e2e.packaged import OLDER_KUBERNETES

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
    ``kubernetes`` is an older minor version to run (``"1.31"``; default ``$BERTH_E2E_KUBERNETES``): the real release
    if it is packaged, else the current one with ``--emulated-version``.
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
        return "" if self.kubernetes in OLDER_KUBERNETES else self.kubernetes

    def program(self, component: str) -> str:
        """Return the name in ``e2e.tools`` of the program that runs a component."""
        packaged = component.startswith("kube-") and self.kubernetes in OLDER_KUBERNETES
        return self.programs.get(component, f"{component}-{self.kubernetes}" if packaged else component)
