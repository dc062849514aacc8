"""deviceshare: gives pods shares of GPUs. Source: volcano pkg/scheduler/plugins/deviceshare/deviceshare.go."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Final

import numpy as np

from scheduler.framework.status import unresolvable
from scheduler.volcano.nodes.fit import Rejection
from scheduler.volcano.session import plugin
from scheduler.volcano.vgpu.allocator import Allocator
from scheduler.volcano.vgpu.config import DeviceConfig
from scheduler.volcano.vgpu.ledger import Ledger
from scheduler.volcano.vgpu.lock import STUCK, LockingAllocator, NodeLocks
from scheduler.volcano.vgpu.request import ONE_CONTAINER
from scheduler.volcano.vgpu.withdrawal import BLOCKED

if TYPE_CHECKING:
    from scheduler.config.volcano.types import PluginOption, VolcanoConf
    from scheduler.framework import interface
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.handle import Handle
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.nodes.ranking import Scores

_CLOSED_PERIOD: Final = 2.0
"""Seconds between sessions while a closed node keeps a pod waiting. The node's opening starts no session."""


class DeviceShare(plugin.Predicate, plugin.NodeOrder, plugin.NodeLocal):
    """Filters and scores nodes by their cards. It does nothing without deviceshare.VGPUEnable."""

    def __init__(self, option: PluginOption, session: plugin.SessionView) -> None:
        super().__init__(option, session)
        companion = session.nodes.profile.plugins.get(Allocator.name)
        self._allocator = companion if isinstance(companion, Allocator) else None
        self._weight = max(option.arguments.get_int("deviceshare.ScheduleWeight", 0), 0)
        self._closed: list[Rejection] = []
        """The nodes whose device plugin could not tell which pod it serves."""
        if isinstance(companion, LockingAllocator) and companion.locks is not None:
            self._close(companion.locks.stuck_rows(), STUCK)
        if self._allocator is not None and self._allocator.withdrawals is not None:
            rows = session.nodes.table.rows
            self._close([rows[name] for name in self._allocator.withdrawals.blocked_nodes() if name in rows], BLOCKED)

    @classmethod
    def companion(cls, conf: VolcanoConf, handle: Handle, former: interface.Plugin | None) -> Allocator | None:
        """Return the allocator, which keeps the ledger and the locks of the former one."""
        option = conf.plugin(Allocator.name)
        if option is None or not option.arguments.get_bool("deviceshare.VGPUEnable", default=False):
            return None
        arguments = option.arguments
        name = arguments.get_str("deviceshare.KnownGeometriesCMName") or "volcano-vgpu-device-config"
        namespace = arguments.get_str("deviceshare.KnownGeometriesCMNamespace") or "kube-system"
        config = DeviceConfig(handle.state.objects, namespace, name)
        ledger = former.ledger if isinstance(former, Allocator) else Ledger(handle.state)
        config.names, policy = ledger.names, arguments.get_str("deviceshare.SchedulePolicy")
        one_container = arguments.get_bool(ONE_CONTAINER, default=False)
        if not arguments.get_bool("deviceshare.NodeLockEnable", default=False):
            return Allocator(handle, ledger, config, policy, one_container=one_container)
        locks = former.locks if isinstance(former, LockingAllocator) else NodeLocks(handle)
        return LockingAllocator(handle, ledger, config, policy, locks or NodeLocks(handle), one_container=one_container)

    def predicate(self, task: Task, cycle: Cycle) -> list[Rejection]:
        """Reject the nodes whose cards have no room for the pod, and those that are closed."""
        del task
        if self._allocator is None:
            return []
        rejections = self._allocator.rejections(cycle.pod)
        if not (self._closed and any(ask.handed_over for ask in self._allocator.asks(cycle.pod))):
            return rejections
        return [*self._closed, *rejections]

    def node_order(self, task: Task, cycle: Cycle) -> Scores | None:
        """Under the binpack policy, score how full the pod's cards would be."""
        del task
        if self._allocator is None or not self._weight or not self._allocator.asks(cycle.pod):
            return None
        assert cycle.feasible is not None
        return self._allocator.scores(cycle.pod, cycle.feasible) * self._weight

    def is_node_local(self, cycle: Cycle) -> bool:
        """Return True unless annotations restrict the pod's cards."""
        return not cycle.pod.vgpu_options

    def usage_score(self, cycle: Cycle, row: int) -> float:
        """Return the node's whole score."""
        if self._allocator is None or not self._weight or not self._allocator.asks(cycle.pod):
            return 0
        return self._allocator.score(cycle.pod, row) * self._weight

    def close(self) -> None:
        """Ask for another session while a node is closed and pods wait."""
        result = self.session.result
        if self._closed and any(job.waiting for job in result.jobs.values()):
            result.wake_at = min(self.session.now + _CLOSED_PERIOD, result.wake_at or math.inf)

    def _close(self, rows: list[int], reason: str) -> None:
        if rows:
            mask = np.zeros(self.session.nodes.table.size, np.bool_)
            mask[rows] = True
            self._closed.append(Rejection(unresolvable(f"node(s) {reason}").by(Allocator.name), mask))
