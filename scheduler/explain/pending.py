"""Groups pending pods by cause and shape."""

from __future__ import annotations

import hashlib
from collections import Counter
from typing import TYPE_CHECKING, Final

from scheduler.api.owners import controller_of
from scheduler.api.selectors import EVERYTHING, Selector
from scheduler.api.times import format_time
from scheduler.explain.places import next_try, place_of, queue_counts
from scheduler.explain.text.pending import with_groups
from scheduler.explain.views import Pending, PendingGroup

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.queue.entry import QueuedPod

NOT_TRIED: Final = "not tried yet"
MAX_NAMES: Final = 100
"""The default maximum number of pods that a group lists by name."""


def pending_view(
    scheduler: Scheduler, now: float, *, names: int = MAX_NAMES, selector: Selector = EVERYTHING
) -> Pending:
    """Return pending pods grouped by profile, shape and rejecting plugins, largest group first.

    Each group has the message of its latest rejection and lists at most `names` pods. Only pods that match
    `selector` are listed and counted.
    """
    members: dict[tuple[str, int, frozenset[str], str, str], list[QueuedPod]] = {}
    for entries in scheduler.queue.pending().values():
        for entry in entries:
            pod = entry.pod
            key = (pod.scheduler_name, id(pod.shape.shared), entry.rejectors, entry.gating_plugin, pod.group)
            if selector.matches(pod.shape.pod.metadata.labels):
                members.setdefault(key, []).append(entry)
    groups = [_group(scheduler, entries, names) for entries in members.values()]
    counts = queue_counts(scheduler)
    view = Pending(
        time=format_time(now),
        total=len(scheduler.queue),
        queues=counts,
        groups=largest_first(groups),
    )
    return view if selector.empty else with_groups(view, view.groups)


def shape_id(pod: PodInfo) -> str:
    """Return a short identifier of a pod's shape."""
    return hashlib.sha256(pod.shape.key).hexdigest()[:12]


def largest_first(groups: Iterable[PendingGroup]) -> tuple[PendingGroup, ...]:
    """Sort groups by size, and then by age."""
    return tuple(sorted(groups, key=lambda group: (-group.count, group.oldest, group.example)))


def _group(scheduler: Scheduler, entries: list[QueuedPod], names: int) -> PendingGroup:
    entries.sort(key=lambda entry: (entry.added, entry.name))
    oldest = entries[0]
    newest = max(entries, key=lambda entry: entry.timestamp)
    retry_times = [at for entry in entries if (at := next_try(scheduler, entry)) is not None]
    pod = oldest.pod
    owner = controller_of(pod.shape.pod.metadata)
    plugins = (oldest.gating_plugin,) if oldest.gated else tuple(sorted(oldest.rejectors))
    return PendingGroup(
        shape=shape_id(pod),
        profile=pod.scheduler_name,
        cause=newest.last_message or NOT_TRIED,
        plugins=plugins,
        count=len(entries),
        queues=dict(Counter(place_of(scheduler, entry) for entry in entries)),
        example=pod.key,
        owner=f"{owner.kind}/{owner.name}" if owner is not None else "",
        pods=tuple(entry.pod.key for entry in entries[:names]),
        oldest=format_time(oldest.added),
        attempts=max(entry.attempts for entry in entries),
        next_try=format_time(min(retry_times)) if retry_times else "",
    )
