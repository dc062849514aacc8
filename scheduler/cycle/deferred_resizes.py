"""Tells pods with a deferred in-place resize that Berth does not preempt for it.

With the gate InPlacePodVerticalScalingSchedulerPreemption, the default from 1.38, kube-scheduler does (its plugin
DeferredPodScheduling), and the kubelet no longer does.
"""

from __future__ import annotations

import logging
import time
from typing import TYPE_CHECKING, Final

from scheduler.api.conditions import is_resize_deferred

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.api.objects import Pod
    from scheduler.cache.pods import PodInfo

log = logging.getLogger(__name__)

GATE: Final = "InPlacePodVerticalScalingSchedulerPreemption"
REASON: Final = "ResizePreemptionUnsupported"
NOTE: Final = "its resize is deferred, and Berth does not preempt for resizes; free room on its node, or recreate it"

_LOG_INTERVAL: Final = 60.0


class DeferredResizes:
    """The bound pods whose resize waits for room, by UID.

    `warn` records an event (pod, reason, note). `logs` says whether to log too.
    """

    def __init__(self, warn: Callable[[PodInfo, str, str], None], logs: Callable[[], bool]) -> None:
        self.pods: dict[str, PodInfo] = {}
        self._warn, self._logs = warn, logs
        self._logged_at = -float("inf")

    def set(self, pod: Pod, record: PodInfo) -> None:
        """Follow a bound pod, and warn when its resize becomes deferred, unless it may not preempt anyway."""
        if not is_resize_deferred(pod) or record.preemption_policy == "Never":
            self.remove(record.uid)
            return
        is_new = record.uid not in self.pods
        self.pods[record.uid] = record
        if is_new:
            self._warn(record, REASON, NOTE)
            self._log(record)

    def remove(self, uid: str) -> None:
        """Forget a pod, if it is known."""
        self.pods.pop(uid, None)

    def repeat_events(self) -> None:
        """Record each pod's event again."""
        for record in self.pods.values():
            self._warn(record, REASON, NOTE)

    def _log(self, record: PodInfo) -> None:
        now = time.monotonic()
        if now - self._logged_at >= _LOG_INTERVAL and self._logs():
            self._logged_at = now
            log.warning("Pod %s: %s. Such pods get the event %s", record.key, NOTE, REASON)
