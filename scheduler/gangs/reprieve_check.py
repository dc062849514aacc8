"""Decides whether a group keeps its placement when possible victims stay.

kube-scheduler filters all members again for each victim (reprieveVictim in
pkg/scheduler/framework/preemption/podgrouppreemption.go). The members fitted before the victim was put back, so only
the results that it can change are computed here.
"""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Final

from scheduler.framework import names
from scheduler.framework.interface import ReservePlugin
from scheduler.framework.preemption_guards import guards_of
from scheduler.framework.runtime.batch_filter import PodDependence, pod_dependence
from scheduler.gangs.domain_checks import AntiAffinityCheck, SpreadCheck, founders
from scheduler.plugins.interpodaffinity.terms import all_match
from scheduler.plugins.podtopologyspread.plugin import PodTopologySpread

if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Iterator, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.framework.group_points import Assignment
    from scheduler.framework.interface import FilterPlugin
    from scheduler.framework.runtime.profile import Profile

    _Check = Callable[[Sequence[PodInfo]], bool]

_BY_OWN_NODE: Final = frozenset({names.NODE_VOLUME_LIMITS, names.VOLUME_RESTRICTIONS})
"""Uncached filters that read only the pods of the filtered node, apart from ReadWriteOncePod claims."""
_OTHERWISE_KNOWN: Final = frozenset(
    {
        names.INTER_POD_AFFINITY,
        names.POD_TOPOLOGY_SPREAD,
        names.VOLUME_BINDING,
        names.VOLUME_ZONE,
        names.DYNAMIC_RESOURCES,
    }
)
"""Uncached filters that have a check of their own, or that read no assigned pod."""


class ReprieveCheck:
    """Checks a placement that passes the filters in the current state, in which its members are not placed.

    `fits` runs the filters of a profile for some members in turn. A filter that declares nothing about what it reads
    still runs for all members, but only for the victims that pass every other check.
    """

    def __init__(
        self, profile: Profile, assignments: Sequence[Assignment], fits: Callable[[Profile, Sequence[Assignment]], bool]
    ) -> None:
        first = assignments[0].cycle
        self._state, self._fits, self._assignments = first.state, fits, assignments
        self._by_node: dict[str, list[Assignment]] = {}
        for assignment in assignments:
            self._by_node.setdefault(assignment.node, []).append(assignment)
        self._local = _narrowed(profile, [plugin.name for plugin in profile.filter if _is_local(plugin)])
        self._checks: list[_Check] = [self._fits_on_their_nodes, *self._across_nodes(profile)]
        members = [cycle.pod for cycle, _ in assignments]
        self._guards = [guard.group_check(first, members) for guard in guards_of(first)]
        active = {plugin for cycle, _ in assignments for plugin in cycle.filters}
        if any(map(_is_opaque, active)):
            self._checks.append(lambda _pods: fits(profile, assignments))

    def __call__(self, pods: Sequence[PodInfo]) -> bool:
        """Return whether the members fit after these pods were put back. If not, the caller must remove them again."""
        return all(admits() for admits in self._guards) and all(check(pods) for check in self._checks)

    def _fits_on_their_nodes(self, pods: Sequence[PodInfo]) -> bool:
        shared = dict.fromkeys(pod.node_name for pod in pods if pod.node_name in self._by_node)
        return all(self._fits(self._local, self._by_node[node]) for node in shared)

    def _across_nodes(self, profile: Profile) -> Iterator[_Check]:
        state, assignments = self._state, self._assignments
        for plugin in profile.filter:
            if isinstance(plugin, PodTopologySpread):
                if spread := SpreadCheck(state, plugin, assignments):
                    yield spread
            elif plugin.name == names.INTER_POD_AFFINITY:
                yield AntiAffinityCheck(state, assignments)
                if any(cycle.shape.terms.required for cycle, _ in assignments):
                    yield self._affinity_check(_narrowed(profile, [plugin.name]))
            elif plugin.name == names.VOLUME_RESTRICTIONS and (claims := self._exclusive_claims()):
                yield partial(_use_none_of, claims)

    def _affinity_check(self, profile: Profile) -> _Check:
        """A pod that stays can only satisfy a member's affinity, unless that member was free to go anywhere."""
        firsts = founders(self._state, self._assignments)

        def check(pods: Sequence[PodInfo]) -> bool:
            return all(
                self._fits(profile, [assignment])
                for terms, assignment in firsts
                if any(all_match(terms, pod.namespace, pod.shape.labels) for pod in pods)
            )

        return check

    def _exclusive_claims(self) -> set[tuple[str, str]]:
        """Return the namespaces and names of the members' ReadWriteOncePod claims."""
        keys = {key for cycle, _ in self._assignments for key in _claims_of(cycle.pod)}
        claims = {key: self._state.objects.get("PersistentVolumeClaim", *key) for key in keys}
        return {key for key, claim in claims.items() if claim and "ReadWriteOncePod" in claim.spec.access_modes}


def _claims_of(pod: PodInfo) -> list[tuple[str, str]]:
    return [] if pod.shape.volumes is None else [(pod.namespace, name) for name in pod.shape.volumes.claims]


def _use_none_of(claims: set[tuple[str, str]], pods: Sequence[PodInfo]) -> bool:
    return all(claims.isdisjoint(_claims_of(pod)) for pod in pods)


def _is_local(plugin: FilterPlugin) -> bool:
    """Return whether pods may affect a filter, and only on their own node."""
    if plugin.per_cycle or plugin.feasible_only:
        return not plugin.out_of_tree and plugin.name in _BY_OWN_NODE
    return plugin.out_of_tree or isinstance(plugin, ReservePlugin) or pod_dependence(plugin) is not PodDependence.NONE


def _is_opaque(plugin: FilterPlugin) -> bool:
    """Return whether any pod may affect a filter on any node."""
    is_known = not plugin.out_of_tree and plugin.name in _BY_OWN_NODE | _OTHERWISE_KNOWN
    return (plugin.per_cycle or plugin.feasible_only) and not is_known


def _narrowed(profile: Profile, plugins: Collection[str]) -> Profile:
    """Return a profile in which only these plugins filter and reserve."""
    copy = profile.aside()
    copy.pre_filter = [plugin for plugin in profile.pre_filter if plugin.name in plugins]
    copy.filter = [plugin for plugin in profile.filter if plugin.name in plugins]
    copy.reserve = [plugin for plugin in profile.reserve if plugin.name in plugins]
    return copy
