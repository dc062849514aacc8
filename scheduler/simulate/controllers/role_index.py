"""Finds the role of a described kind that a pod belongs to."""

from __future__ import annotations

from collections import defaultdict
from typing import TYPE_CHECKING

from scheduler.api.owners import controller_of
from scheduler.api.selectors import compile_label_selector
from scheduler.simulate.revision import TEMPLATE_HASH

if TYPE_CHECKING:
    from scheduler.api.objects import OwnerReference, Pod
    from scheduler.simulate.workloads import Workload, WorkloadKey


def owns(workload: Workload, pod: Pod) -> bool:
    """Return whether a pod has a role's labels and the right controller."""
    role, owner, meta = workload.role, controller_of(pod.metadata), pod.metadata
    if role is None or owner is None or (meta.namespace or "default") != workload.namespace:
        return False
    if owner.kind != role.controller.kind or (role.is_direct and owner.name != role.controller.name):
        return False
    if role.numbered and not role.is_direct and meta.name.rpartition("-")[0] != role.pod_name:
        return False
    if TEMPLATE_HASH in meta.labels and owner.name.endswith(f"-{meta.labels[TEMPLATE_HASH]}"):
        return False  # A Deployment's pod: a Rollout may share its selector.
    selector = workload.selector
    if selector is None or not selector.match_labels.items() <= meta.labels.items():
        return selector is None
    return not selector.match_expressions or compile_label_selector(selector).matches(meta.labels)


class RoleIndex:
    """Roles by their pods' controller and labels."""

    def __init__(self) -> None:
        self._label_keys: dict[tuple[str, str, str], dict[tuple[str, ...], None]] = defaultdict(dict)
        self._roles: dict[tuple[object, ...], dict[WorkloadKey, Workload]] = defaultdict(dict)
        self._restart_groups: dict[str, list[WorkloadKey]] = defaultdict(list)

    def restart_group(self, name: str) -> list[WorkloadKey]:
        """Return the roles that restart together."""
        return self._restart_groups.get(name, [])

    def add(self, workload: Workload) -> None:
        """Add a workload if it is a role."""
        if (role := workload.role) is not None:
            owner = (workload.namespace, role.controller.kind, role.controller.name if role.is_direct else "")
            labels = workload.selector.match_labels if workload.selector else {}
            self._label_keys[owner][tuple(labels)] = None
            self._roles[owner, tuple(labels), tuple(labels.values())][workload.key] = workload
            if role.restart_group:
                self._restart_groups[role.restart_group].append(workload.key)

    def find(self, pod: Pod, controller: OwnerReference) -> WorkloadKey | None:
        """Return the key of the pod's role, or None."""
        meta = pod.metadata
        for name in (controller.name, "") if self._roles else ():
            owner = (meta.namespace or "default", controller.kind, name)
            for keys in self._label_keys.get(owner, ()):
                for key, workload in self._roles.get((owner, keys, tuple(map(meta.labels.get, keys))), {}).items():
                    if owns(workload, pod):
                        return key
        return None
