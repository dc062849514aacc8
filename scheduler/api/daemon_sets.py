"""The tolerations that the DaemonSet controller adds to its pods (pkg/controller/daemon)."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.pod import Toleration
from scheduler.api.tolerations import NO_EXECUTE, NO_SCHEDULE

if TYPE_CHECKING:
    from scheduler.api.pod import Pod

_TOLERATED: Final = {
    "not-ready": NO_EXECUTE,
    "unreachable": NO_EXECUTE,
    "disk-pressure": NO_SCHEDULE,
    "memory-pressure": NO_SCHEDULE,
    "pid-pressure": NO_SCHEDULE,
    "unschedulable": NO_SCHEDULE,
}


def daemon_tolerations(template: Pod) -> tuple[Toleration, ...]:
    """Return the template's tolerations with those of every daemon pod (AddOrUpdateDaemonPodTolerations)."""
    taints = _TOLERATED | ({"network-unavailable": NO_SCHEDULE} if template.spec.host_network else {})
    added = [
        Toleration(key=f"node.kubernetes.io/{key}", operator="Exists", effect=effect) for key, effect in taints.items()
    ]
    own = [
        forever if (forever := replace(each, toleration_seconds=None)) in added else each
        for each in template.spec.tolerations
    ]
    return (*own, *(each for each in added if each not in own))
