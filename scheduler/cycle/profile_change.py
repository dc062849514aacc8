"""Passes work in progress from a replaced profile to its successor."""

from __future__ import annotations

import logging
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from scheduler.framework.runtime.profile import Profile
    from scheduler.framework.waiting import WaitingPods
    from scheduler.metrics.scheduler_metrics import SchedulerMetrics

log = logging.getLogger(__name__)


def hand_over(previous: Profile, profile: Profile, waiting_pods: WaitingPods, metrics: SchedulerMetrics) -> None:
    """Let recreated plugins take over, and allow waiting pods on behalf of removed Permit plugins."""
    for known, plugin in profile.plugins.items():
        old = previous.plugins.get(known)
        if old is not None and old is not plugin:
            try:
                plugin.take_over(old)
            except Exception:
                log.exception("Plugin %s failed to take over from its previous instance", known)
                metrics.plugin_errors.labels(known, "TakeOver").inc()
    removed = {plugin.name for plugin in previous.permit} - {plugin.name for plugin in profile.permit}
    for waiting in waiting_pods:
        if waiting.pod.scheduler_name == profile.name:
            for plugin_name in removed.intersection(waiting.pending_plugins):
                waiting.allow(plugin_name)
