"""Checks a planned placement against the current cluster state."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from scheduler.framework.runtime.filtering import active_filters, competing_nominations, filter_row, try_row
from scheduler.framework.runtime.pre_filter import run_pre_filters

if TYPE_CHECKING:
    from scheduler.cache.pods import PodInfo
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.runtime.profile import Profile


def verify(profile: Profile, cycle: Cycle, node: str, *, refilter: bool, skip: frozenset[str] = frozenset()) -> str:
    """Return why the cycle's pod cannot be placed on the node, or "" if it can.

    Resources are always checked, whichever filters the profile has. `refilter` also runs those, and needs a new cycle.
    The filters named in `skip` are left out.
    """
    state = cycle.state
    row = state.nodes.rows.get(node)
    if row is None:
        return "the node was deleted"
    nominated = [pod for pod in competing_nominations(cycle, node) if pod.scheduler_name != profile.name]
    if (shortage := _shortage(cycle, row, nominated)) or not refilter:
        return shortage
    return _filter(profile, cycle, node, nominated, skip)


def filter_node(profile: Profile, cycle: Cycle, node: str) -> str:
    """Run PreFilter and Filter in a new cycle on one node, with all nominated pods. Return the rejection, or ""."""
    if node not in cycle.state.nodes:
        return "the node was deleted"
    return _filter(profile, cycle, node, competing_nominations(cycle, node), frozenset())


def _filter(profile: Profile, cycle: Cycle, node: str, nominated: list[PodInfo], skip: frozenset[str]) -> str:
    state, row = cycle.state, cycle.state.nodes.rows[node]
    result = run_pre_filters(profile.pre_filter, cycle, profile.caches.of(cycle.shape))
    if result.status is not None:
        return result.status.message
    if result.names is not None and node not in result.names:
        return f"the node does not satisfy {', '.join(sorted(result.restricted_by))}"
    run_filters = partial(filter_row, cycle, active_filters(profile, result.skipped | skip), row)
    with state.what_if() as trial:
        status = try_row(cycle, trial, nominated, row, run_filters)
    return "" if status is None else status.message or f"rejected by {status.plugin}"


def _shortage(cycle: Cycle, row: int, nominated: list[PodInfo]) -> str:
    nodes = cycle.state.nodes
    if nodes.pod_count.item(row) + len(nominated) >= nodes.allowed_pods.item(row):
        return "Too many pods"
    for name, amount in cycle.pod.usage.requests.items():
        index = nodes.lookup(name)
        held = sum(pod.usage.requests.get(name, 0) for pod in nominated)
        if amount and amount + held > nodes.allocatable.item(index, row) - nodes.requested.item(index, row):
            return f"Insufficient {name}"
    return ""
