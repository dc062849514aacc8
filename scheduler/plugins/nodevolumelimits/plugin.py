"""The NodeVolumeLimits plugin (pkg/scheduler/framework/plugins/nodevolumelimits/csi.go)."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Any, Final

import numpy as np
import numpy.typing as npt

from scheduler.api.kinds import built_in
from scheduler.framework import names
from scheduler.framework.interface import EnqueueExtensions, FilterPlugin, PreFilterPlugin
from scheduler.framework.status import SKIP, Code, Status, error, unresolvable, unschedulable
from scheduler.plugins.nodevolumelimits import hints
from scheduler.plugins.nodevolumelimits.attached import AttachedVolumes
from scheduler.plugins.nodevolumelimits.volumes import VolumeError, Volumes, attachable

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.api.objects import CSIDriver
    from scheduler.cache.nodes import NodeView
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.events import EventHint
    from scheduler.framework.handle import Handle
    from scheduler.framework.interface import Codes

REASON: Final = "node(s) exceed max volume count"

Rows = npt.NDArray[np.intp]


class _Asked:
    """Cycle state: the pod's volumes, keyed by whether the node has a CSINode, and the statuses by code."""

    __slots__ = ("statuses", "volumes")

    def __init__(self) -> None:
        self.volumes: dict[bool, Volumes | Status] = {}
        self.statuses: list[Status] = [unschedulable(REASON)]

    def code(self, status: Status) -> int:
        """Return the code of a status."""
        if status not in self.statuses:
            self.statuses.append(status)
        return self.statuses.index(status) + 1


class NodeVolumeLimits(PreFilterPlugin, FilterPlugin, EnqueueExtensions):
    """Rejects nodes that lack a required CSI driver or would exceed its volume limit."""

    name = names.NODE_VOLUME_LIMITS
    watches = built_in(
        "PersistentVolumeClaim", "PersistentVolume", "StorageClass", "CSINode", "CSIDriver", "VolumeAttachment"
    )
    explainer_path = "scheduler.plugins.nodevolumelimits.explain:NodeVolumeLimitsExplainer"
    sees_labels = False
    hints_see_labels = False
    per_cycle = True
    may_fail = True

    def __init__(self, handle: Handle) -> None:
        self._objects = handle.state.objects
        self._attached = AttachedVolumes(handle.state)
        self._needs_drivers = handle.feature_enabled("VolumeLimitScaling")

    def pre_filter(self, cycle: Cycle) -> Status | None:
        """Skip pods that have neither claims nor in-tree volumes that migrate to CSI."""
        needs = cycle.shape.volumes
        return None if needs is not None and (needs.claims or needs.ephemeral or needs.migratable) else SKIP

    def pre_filter_is_constant(self, cycle: Cycle) -> bool:
        """Return True: the result depends only on the shape."""
        del cycle
        return True

    def filter(self, cycle: Cycle, nodes: NodeView) -> Codes | None:
        """Check drivers, then limits. A node without a CSINode has neither."""
        if cycle.shape.volumes is None:
            return None
        self._attached.refresh()
        asked: _Asked = cycle.data.setdefault(self.name, _Asked())
        rows = nodes.indices
        codes = np.zeros(len(rows), np.uint32)
        has_csi_node = self._attached.has_csi_node[rows]
        for has, places in ((True, np.flatnonzero(has_csi_node)), (False, np.flatnonzero(~has_csi_node))):
            if len(places):
                codes[places] = self._codes(cycle, asked, rows[places], has_csi_node=has)
        return codes if codes.any() else None

    def status(self, cycle: Cycle, code: int) -> Status:
        """Return the status for a code: too many volumes, a missing driver, or an error."""
        asked: _Asked = cycle.data[self.name]
        return asked.statuses[code - 1]

    def can_fail(self, cycle: Cycle) -> bool:
        """Return True only if a volume could not be read."""
        asked: _Asked = cycle.data[self.name]
        return any(status.code is Code.ERROR for status in asked.statuses)

    def events_to_register(self) -> Sequence[EventHint]:
        """Register for CSINode changes, pod and VolumeAttachment deletions, and new claims."""
        return hints.EVENTS

    def _codes(self, cycle: Cycle, asked: _Asked, rows: Rows, *, has_csi_node: bool) -> npt.NDArray[np.uint32]:
        codes = np.zeros(len(rows), np.uint32)
        volumes = asked.volumes.get(has_csi_node)
        if volumes is None:
            volumes = asked.volumes[has_csi_node] = self._volumes(cycle, has_csi_node=has_csi_node)
        if isinstance(volumes, Status):
            codes[:] = asked.code(volumes)
            return codes
        if not volumes:
            return codes
        self._mark_full(volumes, rows, codes)
        for row, problem in self._attached.problems.items():
            codes[rows == row] = asked.code(error(problem))
        if self._needs_drivers:
            for name in reversed(dict.fromkeys(volumes.values())):
                if self._is_needed(name):
                    missing = unschedulable(f"{name} CSI driver is not installed on the node")
                    codes[~self._attached.driver(name).installed[rows]] = asked.code(missing)
        return codes

    def _volumes(self, cycle: Cycle, *, has_csi_node: bool) -> Volumes | Status:
        try:
            return attachable(cycle.pod, self._objects, has_csi_node=has_csi_node, is_new=True)
        except VolumeError as exc:
            return unresolvable(str(exc)) if exc.missing else error(str(exc))

    def _mark_full(self, volumes: Volumes, rows: Rows, codes: npt.NDArray[np.uint32]) -> None:
        """Set code 1 where the pod's volumes that are not on the node yet would exceed a limit."""
        attached = self._attached
        for name, count in Counter(volumes.values()).items():
            driver = attached.driver(name)
            more = np.full(len(rows), count, np.int64)
            for volume in volumes:
                if volume[0] == name and (holders := attached.holders(volume)):
                    more -= np.isin(rows, list(holders))
            codes[(more > 0) & (driver.used[rows] + more > driver.limit[rows])] = 1

    def _is_needed(self, driver: str) -> bool:
        found: CSIDriver | None = self._objects.get("CSIDriver", "", driver)
        return found is not None and bool(found.spec.prevent_pod_scheduling_if_missing)


def make(args: Any, handle: Handle) -> NodeVolumeLimits:
    """Create the plugin. It takes no arguments."""
    del args
    return NodeVolumeLimits(handle)
