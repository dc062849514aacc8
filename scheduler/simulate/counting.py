"""Counts the copies of a pod that fit without scheduling them, where the order of placement cannot matter.

If only a node's own resources, pod slots and host ports limit its copies, a copy never changes what fits on another
node. Scheduling copies until one fails then fills every node, whichever nodes the scores prefer.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import numpy as np
from msgspec.structs import replace

from scheduler.cache.counters import REQUIRED_ANTI
from scheduler.framework import names

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.algorithm import Decision
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.runtime.profile import Profile
    from scheduler.queue.entry import QueuedPod

_NODE_LOCAL_FILTERS: Final = frozenset(
    {
        names.NODE_NAME,
        names.NODE_UNSCHEDULABLE,
        names.TAINT_TOLERATION,
        names.NODE_AFFINITY,
        names.NODE_PORTS,
        names.NODE_RESOURCES_FIT,
        names.NODE_DECLARED_FEATURES,
    }
)
"""Filters that read only the node, and whose result a placed copy changes only through its requests and ports."""
_SKIPPING_PLUGINS: Final = frozenset(
    {
        names.SCHEDULING_GATES,
        names.VOLUME_RESTRICTIONS,
        names.NODE_VOLUME_LIMITS,
        names.VOLUME_BINDING,
        names.VOLUME_ZONE,
        names.POD_TOPOLOGY_SPREAD,
        names.INTER_POD_AFFINITY,
        names.DYNAMIC_RESOURCES,
        names.GANG_SCHEDULING,
        names.DEFAULT_PREEMPTION,
    }
)
"""Plugins that accept a pod if it has no gates and no group, and their filters skip it."""


def is_countable(scheduler: Scheduler, probe: Decision, *, same_labels: bool) -> bool:
    """Return whether only per-node limits apply to copies of the probed pod, which may differ in their labels."""
    cycle = probe.cycle
    pod, profile = cycle.pod, scheduler.profiles[cycle.pod.scheduler_name]
    if not probe.filtered or scheduler.state.nominations or not _has_only_known_plugins(profile):
        return False
    if pod.gates or pod.group or pod.shape.volumes is not None or pod.shape.pod.spec.resource_claims:
        return False
    if not _has_only_local_filters(cycle):
        return False
    if not same_labels and _labels_can_matter(profile, cycle):
        return False
    return not any(_may_follow(entry, pod) for entries in scheduler.queue.pending().values() for entry in entries)


def _has_only_known_plugins(profile: Profile) -> bool:
    """Return whether every plugin that can reject a pod is one whose rules this module knows."""
    if profile.extenders or any(plugin.out_of_tree for plugin in profile.plugins.values()):
        return False
    rejecting = (*profile.pre_enqueue, *profile.pre_filter, *profile.reserve, *profile.permit, *profile.pre_bind)
    return {plugin.name for plugin in rejecting} <= _NODE_LOCAL_FILTERS | _SKIPPING_PLUGINS


def _has_only_local_filters(cycle: Cycle) -> bool:
    """Return whether the pod's filters are node-local, and check its requests against allocatable amounts."""
    filters, fit = {plugin.name for plugin in cycle.filters}, cycle.data.get(names.NODE_RESOURCES_FIT)
    if fit is None or names.NODE_RESOURCES_FIT not in filters:
        return False
    return filters <= _NODE_LOCAL_FILTERS and not any(need.elsewhere for need in fit.needs)


def _labels_can_matter(profile: Profile, cycle: Cycle) -> bool:
    """Return whether other pods' anti-affinity or default spreading could reject a copy with other labels."""
    spread = (plugin for plugin in profile.pre_filter if plugin.name == names.POD_TOPOLOGY_SPREAD)
    return bool(cycle.state.counters.held[REQUIRED_ANTI]) or not all(p.pre_filter_is_constant(cycle) for p in spread)


def _may_follow(pending: QueuedPod, copy: PodInfo) -> bool:
    """Return whether placing copies could make a pending pod schedulable, so that it takes some of their room."""
    if names.POD_TOPOLOGY_SPREAD in pending.unschedulable_plugins and pending.pod.namespace == copy.namespace:
        return True
    affinity = pending.pod.shape.pod.spec.affinity
    has_affinity = affinity is not None and affinity.pod_affinity is not None
    return has_affinity and names.INTER_POD_AFFINITY in pending.unschedulable_plugins


def copies_by_row(probe: Decision) -> dict[int, int]:
    """Return the number of copies that fit on each feasible node. `is_countable` must hold."""
    cycle, rows = probe.cycle, np.sort(probe.feasible)
    table = cycle.state.nodes
    counts = table.allowed_pods[rows] - table.pod_count[rows]
    for need in cycle.data[names.NODE_RESOURCES_FIT].needs:  # omits the resources that the profile ignores
        free = table.allocatable[need.index, rows] - table.requested[need.index, rows]
        counts = np.minimum(counts, free // need.amount)
    if any(plugin.name == names.NODE_PORTS for plugin in cycle.filters):
        counts = np.minimum(counts, 1)
    return dict(zip(rows.tolist(), counts.tolist(), strict=True))


def proportional_share(counts: Mapping[int, int], total: int) -> dict[int, int]:
    """Divide `total` among the rows in proportion to `counts`, whose sum must be positive and at least `total`."""
    capacity = sum(counts.values())
    shares, seen, given = {}, 0, 0
    for row, count in counts.items():
        seen += count
        shares[row] = seen * total // capacity - given
        given += shares[row]
    return shares


def occupy(probe: Decision, row: int, count: int) -> None:
    """Charge a node for `count` copies of the probed pod.

    One record in the scheduler's cache stands for them all, so afterwards the cache can only filter nodes.
    """
    pod, state = probe.cycle.pod, probe.cycle.state
    usage = replace(
        pod.usage,
        requests={name: amount * count for name, amount in pod.usage.requests.items()},
        nonzero_cpu=pod.usage.nonzero_cpu * count,
        nonzero_memory=pod.usage.nonzero_memory * count,
    )
    node = state.nodes.name(row)
    state.nodes.pod_count[row] += count - 1
    state.set_pod(replace(pod, uid=f"{pod.uid}/{node}", name=f"{pod.name}-on-{node}", node_name=node, usage=usage))
