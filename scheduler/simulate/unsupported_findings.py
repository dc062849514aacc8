"""Findings about the pending pods that an unsupported field of their own or of their PodGroup stops."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING

from scheduler.framework.pod_groups import PodGroups
from scheduler.simulate.findings import Finding, FindingKind, abbreviated

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.cycle.scheduler import Scheduler


def unsupported_findings(scheduler: Scheduler) -> Iterator[Finding]:
    """Yield a finding for each set of unsupported pod fields, and for each PodGroup that has some."""
    stopped: dict[str, list[str]] = {}
    for pod in scheduler.state.pending:
        if message := pod.shape.body.unsupported:
            stopped.setdefault(message, []).append(pod.key)
    for message, names in stopped.items():
        yield Finding(FindingKind.NOT_SIMULATED, f"Pod {abbreviated(names)}", message, len(names))
    groups = PodGroups(scheduler.state)
    for key, members in Counter(pod.group_key for pod in scheduler.unscheduled if pod.group).items():
        if (group := groups.last_known(key)) is not None and group.unsupported:
            subject = f"PodGroup {'/'.join(key)}"
            yield Finding(FindingKind.NOT_SIMULATED, subject, group.unsupported.replace(subject, "it", 1), members)
